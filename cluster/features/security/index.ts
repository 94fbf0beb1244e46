import {
  componentFilePath,
  type FileComponent,
  fileComponent,
  filesMountPath,
  filesVolumeName,
  mountsFiles,
} from '../../../kube/kubeadm/component-files.ts';
import { type Play, type Problem, play, type Step } from '../../../lib/index.ts';
import { getOwn } from '../../../lib/internal.ts';
import { podSecurityPreflight } from '../../../roles/pod-security-preflight/index.ts';
import { secretsEncryption } from '../../../roles/secrets-encryption/index.ts';
import {
  type Feature,
  nodes,
  onEachHost,
  perNode,
  sameOnControlPlanes,
  unless,
  wholeVars,
} from '../../core/feature.ts';
import { at, error, note } from '../../core/problems.ts';
import {
  type ClusterHost,
  externalEtcd,
  type GroupLookup,
  isControlPlane,
  usesExternalEtcd,
} from '../../core/topology.ts';
import { isSameValue } from '../../core/values.ts';
import type { ClusterVars } from '../../vars.ts';
import { getComponentFiles, listSources, type SecurityVars, type Source } from './components.ts';
import { resolvePodSecurity } from './pod-security.ts';
import { getSecuritySetting } from './schema.ts';

/** Checks each feature of `security`, and that no flag, file or volume is set in two places. */
export function checkSecurity(vars: ClusterVars): readonly Problem[] {
  if (vars.security === undefined && vars.componentFiles === undefined) return [];
  const sources = listSources(vars);
  return [
    ...sources.flatMap(({ path, check }) => at(path, check())),
    ...fileComponent.options.flatMap((component) => [
      ...checkFlags(component, sources, vars),
      ...checkFileNames(component, sources),
      ...checkVolumes(component, sources, vars),
    ]),
  ];
}

/** A flag that must have this value, and the var that needs it. */
interface Claim {
  readonly flag: string;
  readonly value: string;
  readonly path: readonly string[];
}

function listClaims(component: FileComponent, { path, contribution }: Source, vars: SecurityVars): readonly Claim[] {
  const { requiredFlags = {}, files = {} } = contribution[component] ?? {};
  const contents = getComponentFiles(vars)?.[component] ?? {};
  const pathOf = (name: string) => (path.length === 1 ? [...path, component, name] : path);
  return [
    ...Object.entries(requiredFlags).map(([flag, value]) => ({ flag, value, path })),
    ...Object.entries(files).flatMap(([name, { flag }]) =>
      flag === undefined ? [] : { flag, value: componentFilePath(component, name, contents), path: pathOf(name) },
    ),
  ];
}

function suggestOneOf(path: readonly string[]): string {
  const isSwitch = path[0] === 'security' && path[1] !== 'profile' && path[1] !== 'oidc';
  return `remove it, or ${isSwitch ? `set ${path.join('.')}: false` : `remove ${path.join('.')}`}`;
}

function checkFlags(component: FileComponent, sources: readonly Source[], vars: SecurityVars): readonly Problem[] {
  const ownVar = `${component}ExtraArgs` as const;
  const claims = [
    ...sources.flatMap((source) => listClaims(component, source, vars)),
    ...Object.entries(vars.kubeadm[ownVar]).map(([flag, value]) => ({ flag, value, path: ['kubeadm', ownVar, flag] })),
  ];
  return claims.flatMap(({ flag, value, path }) => {
    const first = claims.find((claim) => claim.flag === flag);
    if (first === undefined || isSameValue(first.value, value)) return [];
    return at(path, error(`${first.path.join('.')} already sets --${flag}`, suggestOneOf(first.path)));
  });
}

function checkFileNames(component: FileComponent, sources: readonly Source[]): readonly Problem[] {
  const filesOf = ({ contribution }: Source) => contribution[component]?.files ?? {};
  const own = sources.at(-1);
  return Object.entries(own === undefined ? {} : filesOf(own)).flatMap(([name, { flag }]) => {
    const feature = sources.find((source) => source !== own && getOwn(filesOf(source), name) !== undefined);
    const isUnreachable = flag === undefined && !mountsFiles(component);
    return at(
      ['componentFiles', component, name],
      feature === undefined
        ? isUnreachable && error('needs flag, because its path changes with its content', 'set flag')
        : error(`${feature.path.join('.')} writes a file of this name`, 'choose another name'),
    );
  });
}

function checkVolumes(component: FileComponent, sources: readonly Source[], vars: SecurityVars): readonly Problem[] {
  if (!mountsFiles(component)) return [];
  const ownVar = `${component}ExtraVolumes` as const;
  const added = sources.flatMap(({ path, contribution }) =>
    (contribution[component]?.volumes ?? []).map((volume) => ({ ...volume, path })),
  );
  const hasFiles = getComponentFiles(vars)?.[component] !== undefined;
  return vars.kubeadm[ownVar].flatMap(({ name, mountPath, readOnly }, index) => {
    const report = (key: string, message: string, fix: string) =>
      at(['kubeadm', ownVar, index, key], error(message, fix));
    if (hasFiles && (name === filesVolumeName || `${mountPath}/`.startsWith(`${filesMountPath(component)}/`))) {
      const key = name === filesVolumeName ? 'name' : 'mountPath';
      return report(key, "is used by the volume of the component's files", 'choose another one');
    }
    const replaced = added.find((volume) => volume.mountPath === mountPath);
    if (readOnly && replaced?.readOnly === false) {
      return report('readOnly', `${replaced.path.join('.')} writes to ${mountPath}`, 'remove this volume');
    }
    const namesake = added.find((volume) => volume.name === name && volume !== replaced);
    return namesake === undefined
      ? []
      : report('name', `${namesake.path.join('.')} adds a volume of this name`, 'remove it, or choose another name');
  });
}

const titles = {
  prepare: 'Prepare the encryption of Secrets',
  finish: 'Complete the encryption of Secrets',
  rotate: 'Rotate the key that encrypts Secrets',
} as const;

/**
 * Returns a play that applies `security.encryption`: `prepare` belongs before nodes join, and `finish` after the role
 * control-plane-config. Neither has a step if the var is still unset after the playbook's guard, as for a cluster in plain text.
 */
export function encryptionPlay(
  step: keyof typeof titles,
  { group, isSelected }: { readonly group: GroupLookup; readonly isSelected?: (name: string) => boolean },
): Play<ClusterVars> {
  const controlPlanes = group('controlPlane');
  const role = secretsEncryption
    .for(({ vars }: ClusterHost) => ({
      step,
      enabled: getSecuritySetting(vars, 'encryption') === true,
      excluded: controlPlanes.hosts.map(({ name }) => name).filter((name) => isSelected?.(name) === false),
      apiPort: vars.cluster.apiPort,
      externalEtcd: externalEtcd(vars, group('etcd')),
    }))
    .when(({ vars }) => step === 'rotate' || getSecuritySetting(vars, 'encryption') !== undefined);
  return play(titles[step], controlPlanes, [role], { anyErrorsFatal: true });
}

/** Under `--check`, lists the running pods that `security.podSecurity` would refuse. */
export const podSecurityStep: Step<ClusterVars> = podSecurityPreflight
  .for(({ vars }: ClusterHost) => {
    const { enforce, version, exemptions } = resolvePodSecurity(getSecuritySetting(vars, 'podSecurity') || true, vars);
    const exempt = { exemptNamespaces: exemptions.namespaces, exemptRuntimeClasses: exemptions.runtimeClasses };
    return { enforce, version, ...exempt, apiPort: vars.cluster.apiPort };
  })
  .when((host) => isControlPlane(host) && Boolean(getSecuritySetting(host.vars, 'podSecurity')));

export const securityFeature: Feature = {
  effects: {
    ...wholeVars('componentFiles', 'apiServer controllerManager scheduler', sameOnControlPlanes),
    ...wholeVars('componentFiles', 'etcd', {
      ...sameOnControlPlanes,
      unused: unless((vars) => !usesExternalEtcd({ vars }), 'with an external etcd', 'remove it'),
    }),
    ...wholeVars('componentFiles', 'kubelet', perNode),
    ...wholeVars('security', 'encryption audit podSecurity oidc', sameOnControlPlanes),
    'security.profile': { scope: nodes, ifDifferent: () => note('only some nodes are hardened', 'set it in all.yaml') },
  },
  checks: [onEachHost(checkSecurity)],
};
