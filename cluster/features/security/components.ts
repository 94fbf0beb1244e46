// The settings of each component: the operator's own in `kubeadm`, with what `security` and `componentFiles` add.

import { encryptionFlags } from '../../../kube/encryption/config.ts';
import {
  type ComponentFiles,
  componentFilePath,
  type FileComponent,
  type FileContents,
  fileComponent,
  type MountingComponent,
} from '../../../kube/kubeadm/component-files.ts';
import type { Problem } from '../../../lib/index.ts';
import { isPlainMap } from '../../../lib/internal.ts';
import type { Flags } from '../../core/values.ts';
import { kubeletFields } from '../addons/entries.ts';
import type { AddonVars, ConfigFields } from '../addons/preset.ts';
import { audit } from './audit.ts';
import type { Additions, Contribution, SecurityFeature, Volume } from './feature.ts';
import { oidc } from './oidc.ts';
import { podSecurity } from './pod-security.ts';
import { profile } from './profile.ts';
import { type ComponentFilesVar, getSecuritySetting, type Security } from './schema.ts';

export interface SecurityVars extends AddonVars {
  readonly security?: Security | undefined;
  readonly componentFiles?: ComponentFilesVar;
}

/** A var that adds to the components. */
export interface Source {
  readonly path: readonly string[];
  readonly contribution: Contribution;
  readonly check: () => readonly Problem[];
}

/** Lists the features that are set, followed by the operator's own files. */
export function listSources(vars: SecurityVars): readonly Source[] {
  const context = { vars, profile: vars.security?.profile };
  function source<Setting>(
    name: string,
    feature: SecurityFeature<Setting>,
    setting: Setting | true | undefined,
  ): Source[] {
    if (setting === undefined) return [];
    const contribution = feature.contribute(setting, context);
    return [{ path: ['security', name], contribution, check: () => feature.check?.(setting, context) ?? [] }];
  }
  const own = Object.entries(vars.componentFiles ?? {}).map(([component, files]) => [component, { files }]);
  return [
    ...source('profile', profile, vars.security?.profile),
    ...source('encryption', encryption, getSecuritySetting(vars, 'encryption')),
    ...source('audit', audit, getSecuritySetting(vars, 'audit')),
    ...source('podSecurity', podSecurity, getSecuritySetting(vars, 'podSecurity')),
    ...source('oidc', oidc, vars.security?.oidc),
    { path: ['componentFiles'], contribution: Object.fromEntries(own), check: () => [] },
  ];
}

interface Components {
  readonly kubeadm: SecurityVars['kubeadm'];
  /** Undefined if no component has a file. */
  readonly files: ComponentFiles | undefined;
}

/** Hosts that share their vars also share the result, which lets callers compare by identity. */
const componentsByVars = new WeakMap<SecurityVars, Components>();

function getComponents(vars: SecurityVars): Components {
  const components = componentsByVars.get(vars) ?? buildComponents(vars);
  componentsByVars.set(vars, components);
  return components;
}

const addsNothing = (vars: SecurityVars): boolean => vars.security === undefined && vars.componentFiles === undefined;

/** Returns the var `kubeadm` with the added flags, volumes and kubelet fields, including those of add-ons. */
export const effectiveKubeadm = (vars: SecurityVars): Components['kubeadm'] => getComponents(vars).kubeadm;

/** Returns the files of the components, or undefined if there are none. */
export const getComponentFiles = (vars: SecurityVars): ComponentFiles | undefined => getComponents(vars).files;

function buildComponents(vars: SecurityVars): Components {
  if (addsNothing(vars)) return { kubeadm: { ...vars.kubeadm, kubelet: kubeletFields(vars) }, files: undefined };
  const contributions = listSources(vars).map(({ contribution }) => contribution);
  const additionsTo = (component: FileComponent): readonly Additions[] =>
    component === 'etcd' && vars.cluster.etcd === 'external' ? [] : contributions.flatMap((c) => c[component] ?? []);
  const flags = (name: FileComponent): Flags => mergeFlags(name, additionsTo(name), vars.kubeadm[`${name}ExtraArgs`]);
  const volumes = (name: MountingComponent): Volume[] =>
    mergeVolumes(name, contributions, vars.kubeadm[`${name}ExtraVolumes`]);
  const kubeadm = {
    ...vars.kubeadm,
    apiServerExtraArgs: flags('apiServer'),
    controllerManagerExtraArgs: flags('controllerManager'),
    schedulerExtraArgs: flags('scheduler'),
    etcdExtraArgs: flags('etcd'),
    kubeletExtraArgs: flags('kubelet'),
    apiServerExtraVolumes: volumes('apiServer'),
    controllerManagerExtraVolumes: volumes('controllerManager'),
    schedulerExtraVolumes: volumes('scheduler'),
    kubelet: contributions.reduce((own, { kubelet }) => withDefaults(own, kubelet?.fields), vars.kubeadm.kubelet),
  };
  const files = fileComponent.options
    .map((name) => [name, collectFiles(additionsTo(name))] as const)
    .filter(([, contents]) => Object.keys(contents).length > 0);
  return {
    kubeadm: { ...kubeadm, kubelet: kubeletFields({ ...vars, kubeadm }) },
    files: files.length === 0 ? undefined : Object.fromEntries(files),
  };
}

const listFiles = (additions: readonly Additions[]) => additions.flatMap(({ files = {} }) => Object.entries(files));

const collectFiles = (additions: readonly Additions[]): FileContents =>
  Object.fromEntries(listFiles(additions).map(([name, { content }]) => [name, content]));

function mergeFlags(component: FileComponent, additions: readonly Additions[], own: Flags): Flags {
  const contents = collectFiles(additions);
  const flags = new Map([
    ...additions.flatMap((added) => Object.entries(added.flags ?? {})),
    ...Object.entries(own),
    ...additions.flatMap(({ requiredFlags = {} }) => Object.entries(requiredFlags)),
  ]);
  for (const [name, { flag }] of listFiles(additions)) {
    if (flag !== undefined) flags.set(flag, componentFilePath(component, name, contents));
  }
  for (const [flag, entries] of additions.flatMap(({ listFlags = {} }) => Object.entries(listFlags))) {
    const present = (flags.get(flag) ?? '').split(',').filter((entry) => entry !== '');
    flags.set(flag, [...new Set([...present, ...entries])].join(','));
  }
  return Object.fromEntries(flags);
}

/** The operator's own volume replaces an added one at the same path in the pod. */
const mergeVolumes = (name: MountingComponent, all: readonly Contribution[], own: readonly Volume[]): Volume[] => [
  ...all
    .flatMap((contribution) => contribution[name]?.volumes ?? [])
    .filter((added) => !own.some(({ mountPath }) => mountPath === added.mountPath)),
  ...own,
];

/** Adds the fields that the operator did not set, down to the fields of a section such as `featureGates`. */
function withDefaults(own: ConfigFields, defaults: ConfigFields = {}): ConfigFields {
  const fields = { ...defaults, ...own };
  for (const [name, value] of Object.entries(own)) {
    const section = defaults[name];
    if (isPlainMap(value) && isPlainMap(section)) fields[name] = Object.assign({}, section, value);
  }
  return fields;
}

const encryption: SecurityFeature<boolean> = {
  contribute: (isEnabled) => (isEnabled ? { apiServer: { requiredFlags: encryptionFlags } } : {}),
};
