import type { ZodObject, z } from 'zod';
import type { Values } from '../../../kube/addons/types.ts';
import type { kubeadmSettings } from '../../../kube/kubeadm/settings.ts';
import type { KubeObject } from '../../../kube/manifests/kube-object.ts';
import type { Port } from '../../../kube/ports.ts';
import type { HostView, Problem } from '../../../lib/index.ts';
import { compareVersions, isAtLeast, type RemoteChart } from '../../../lib/internal.ts';
import type { CorednsSettings } from '../../../roles/coredns/internal.ts';
import type { SourceVars } from '../../core/sources.ts';
import type { cluster } from '../topology/schema.ts';
import type { AddonSettings, AddonStage } from './settings.ts';

/** The cluster vars that the presets of the var `addons` may read. */
export interface AddonVars extends SourceVars {
  readonly cluster: z.output<typeof cluster>;
  readonly kubeadm: z.output<typeof kubeadmSettings>;
  readonly network: {
    readonly plugin: string;
    readonly kubeProxy?: boolean | undefined;
    readonly cilium?: { readonly version?: string | undefined; readonly values?: Values | undefined } | undefined;
    readonly chart?: { readonly namespace?: string | undefined } | undefined;
    readonly manifest?: { readonly file?: string | undefined } | undefined;
  };
  readonly componentFiles?:
    | { readonly kubelet?: Readonly<Record<string, { readonly flag?: string | undefined }>> | undefined }
    | undefined;
  readonly coredns?: CorednsSettings | undefined;
  readonly addons?: Readonly<Record<string, AddonSettings | boolean>> | undefined;
}

export interface PresetInput<V = AddonVars> {
  readonly vars: V;
  readonly version: string;
  /** What the operator wrote, including the preset's `options`. */
  readonly settings: AddonSettings;
  /** Some control-plane node is not tainted. It is known only when the add-on is installed. */
  readonly controlPlaneRunsPods?: boolean | undefined;
}

interface Checked {
  /** Omit it unless it is established (see docs/maintaining.md). The lock file then pins the source. */
  readonly sha256?: string | undefined;
}

export type PresetSource =
  { readonly chart: RemoteChart & Checked } | { readonly manifests: readonly ({ readonly url: string } & Checked)[] };

/** Fields of a KubeletConfiguration or a KubeProxyConfiguration. */
export type ConfigFields = AddonVars['kubeadm']['kubelet'];

/** Describes how to install another project's chart or manifest. See "A preset" in docs/maintaining.md. */
export interface Preset<V = AddonVars> {
  readonly name: string;
  /** The namespace of a chart. A manifest names its own. */
  readonly namespace?: string;
  /** Its pods need the Pod Security level `privileged`. */
  readonly privileged?: boolean;
  /** The default version, by the first Kubernetes minor version that gets it. */
  readonly versions: Readonly<Record<string, string>>;
  /** The defaults that `versions` has replaced. The bundles and lock files of earlier releases have these. */
  readonly formerVersions?: readonly string[];
  /** Replaces that default if another component needs a certain version. */
  readonly pairedVersion?: (vars: V) => string | undefined;
  readonly source: (input: PresetInput<V>) => PresetSource;
  /** The values of the chart. Those of the operator are merged over them. */
  readonly values?: (input: PresetInput<V>) => Values;
  /** Adapts the objects of the manifest. */
  readonly patch?: (objects: readonly KubeObject[], input: PresetInput<V>) => readonly unknown[];
  /** Objects to apply after the source. */
  readonly objects?: (input: PresetInput<V>) => readonly Values[];
}

/** A preset of the var `addons`, with what it requires of the rest of the cluster. */
export interface AddonPreset extends Preset {
  /** The fields that it adds to the settings of an add-on. */
  readonly options?: ZodObject;
  /** An entry that has only `objects` is the operator's own add-on of that name, and does not select this preset. */
  readonly yieldsToObjects?: true;
  /** An earlier stage, if another component needs it. */
  readonly stage?: (vars: AddonVars) => AddonStage | undefined;
  /** The kubelet fields that it needs on every node. It is also called with `state: absent`, to undo them. */
  readonly kubelet?: (input: PresetInput) => ConfigFields;
  readonly kubeProxy?: (input: PresetInput) => ConfigFields;
  /** The ports that it listens on at every node. */
  readonly ports?: (input: PresetInput) => readonly Port[];
  /** Returns the problems that can be found without connecting. Their paths start at the add-on. */
  readonly check?: (input: PresetInput, hosts: readonly HostView[]) => readonly Problem[];
  /** Checks the vars of one node. Problems are only notes unless the first control-plane node has them too. */
  readonly checkNode?: (input: PresetInput) => readonly Problem[];
}

/** Returns the version that the operator set, or else the preset's default for this version of Kubernetes. */
export function presetVersion(
  { versions }: Pick<Preset, 'versions'>,
  settings: AddonSettings,
  kubernetes: string,
): string {
  const entries = Object.entries(versions).toSorted(([a], [b]) => compareVersions(a, b));
  const [, version = ''] = entries.findLast(([minor]) => isAtLeast(kubernetes, minor)) ?? entries[0] ?? [];
  return settings.version?.replace(/^v/, '') ?? version;
}

/** Returns the version that is installed in a new cluster. */
export const resolveVersion = <V extends SourceVars>(preset: Preset<V>, settings: AddonSettings, vars: V): string =>
  (settings.version === undefined ? preset.pairedVersion?.(vars) : undefined) ??
  presetVersion(preset, settings, vars.versions.kubernetes);
