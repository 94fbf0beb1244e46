import type { FileContent } from '../../../kube/kubeadm/component-files.ts';
import type { Problem } from '../../../lib/index.ts';
import type { Flags } from '../../core/values.ts';
import type { AddonVars, ConfigFields } from '../addons/preset.ts';

export interface ComponentFile {
  /** A `Secret` is never shown. */
  readonly content: FileContent;
  /** The flag that is set to the path of the file. */
  readonly flag?: string | undefined;
}

/** What a feature adds to one component. */
export interface Additions {
  /** Defaults: the operator's own flag of the same name wins. */
  readonly flags?: Flags;
  /** The feature does not work with another value, so the operator's own is refused, as it is for the flag of a file. */
  readonly requiredFlags?: Flags;
  /** Entries that are added to a comma-separated flag, after the operator's own. */
  readonly listFlags?: Readonly<Record<string, readonly string[]>>;
  /** By file name. konverge writes and mounts them, and restarts the component when one changes. */
  readonly files?: Readonly<Record<string, ComponentFile>>;
}

export type Volume = AddonVars['kubeadm']['apiServerExtraVolumes'][number];

export interface PodAdditions extends Additions {
  /** Host directories that the feature manages itself, or that the component writes to. */
  readonly volumes?: readonly Volume[];
}

/** What a feature adds to the components. */
export interface Contribution {
  readonly apiServer?: PodAdditions;
  readonly controllerManager?: PodAdditions;
  readonly scheduler?: PodAdditions;
  /** Ignored with an external etcd. */
  readonly etcd?: Additions;
  /** `fields` are defaults for the KubeletConfiguration. */
  readonly kubelet?: Additions & { readonly fields?: ConfigFields };
}

export interface FeatureContext {
  /** The vars as the operator wrote them. */
  readonly vars: AddonVars;
  readonly profile: 'cis' | undefined;
}

/** A key of the var `security`. `setting` is its value, or true if it is unset and a profile is selected. */
export interface SecurityFeature<Setting> {
  readonly contribute: (setting: Setting | true, context: FeatureContext) => Contribution;
  /** Returns the problems that can be found without connecting. Their paths start below the feature's var. */
  readonly check?: (setting: Setting | true, context: FeatureContext) => readonly Problem[];
}
