import { posix } from 'node:path';
import { parseDuration } from '../../../../kube/api/component-config.ts';
import { pluginsWithConfiguration } from '../../../../kube/kubeadm/admission-plugins.ts';
import { filesMountPath } from '../../../../kube/kubeadm/component-files.ts';
import type { Component } from '../../../../kube/kubeadm/component-flags.ts';
import { nameTable } from '../../../../kube/kubeadm/name-table.ts';
import { nameLists, newestMinor } from '../../../../kube/kubeadm/upstream-names.ts';
import type { Problem } from '../../../../lib/index.ts';
import { isAtLeast } from '../../../../lib/internal.ts';
import { at, error, hasError, note } from '../../../core/problems.ts';
import {
  asNote,
  between,
  cloudProvider,
  durationBetween,
  each,
  listOf,
  logFormat,
  matching,
  oneOf,
  type Rules,
  satisfying,
  tlsCiphers,
  tlsVersion,
} from '../../../core/rules.ts';
import { etcdClientFiles } from '../../../core/topology.ts';
import { parseBoolean, parsePortRange, toList, toText } from '../../../core/values.ts';
import type { ClusterVars } from '../../../vars.ts';
import { effectiveKubeadm, getComponentFiles } from '../../security/components.ts';
import { checkName } from './fields.ts';
import { checkFlags, checkGatesFlag, type FlagSet, flagsOf } from './flags.ts';
import { checkRepeatedFlags } from './repeated-flags.ts';
import { builtInVolume, checkFileFlags, checkVolumes, type Volume } from './volumes.ts';

// The API server's rules: pkg/kubeapiserver/options and k8s.io/apiserver/pkg/server/options.

const apiServerRules: Rules = {
  ...each('audit-log-maxage audit-log-maxbackup audit-log-maxsize', between(0)),
  ...each('max-requests-inflight max-mutating-requests-inflight min-request-timeout', between(0)),
  ...each('audit-log-mode audit-webhook-mode', oneOf('batch blocking blocking-strict')),
  'audit-log-format': oneOf('json legacy'),
  'authorization-mode': listOf(oneOf('AlwaysAllow AlwaysDeny ABAC Webhook RBAC Node', 'an authorization mode')),
  'endpoint-reconciler-type': oneOf('lease master-count none'),
  'goaway-chance': between(0, 0.02),
  'kubelet-preferred-address-types': asNote(listOf(oneOf('Hostname InternalDNS InternalIP ExternalDNS ExternalIP'))),
  'oidc-issuer-url': matching(
    /^https:\/\/[^\s@?#]+$/,
    'an https URL without a query',
    'use the issuer of the provider',
  ),
  'oidc-signing-algs': listOf(oneOf('RS256 RS384 RS512 ES256 ES384 ES512 PS256 PS384 PS512')),
  'service-account-max-token-expiration': durationBetween('1h'),
  'service-node-port-range': satisfying(
    (text) => {
      const [first, last] = parsePortRange(text) ?? [1, 0];
      return text.trim() === '' || (first <= last && last <= 65_535);
    },
    'a valid port range',
    "give the first and last port, such as '30000-32767'",
  ),
  'storage-backend': oneOf('etcd3'),
};

/** Checks the flags of the API server that depend on each other. */
const checkApiServerConflicts = (set: FlagSet): readonly Problem[] =>
  [checkAuthentication, checkAuthorization, checkAudit, checkEncryption].flatMap((check) => check(set));

function checkAuthentication({ path, flags }: FlagSet): readonly Problem[] {
  const first = Object.keys(flags).find((flag) => flag.startsWith('oidc-'));
  if (first === undefined) return [];
  if (flags['authentication-config'] !== undefined) {
    return at([...path, first], error('conflicts with authentication-config', 'move the oidc flags into that file'));
  }
  const missing = ['oidc-issuer-url', 'oidc-client-id'].filter((flag) => flags[flag] === undefined).join(' and ');
  return at([...path, first], missing !== '' && error(`needs ${missing}`, `set ${missing} too`));
}

const authorizerFiles = [
  ['Webhook', 'authorization-webhook-config-file'],
  ['ABAC', 'authorization-policy-file'],
] as const;

function checkAuthorization({ path, flags }: FlagSet): readonly Problem[] {
  if (flags['authorization-config'] !== undefined) {
    return Object.keys(flags)
      .filter((flag) => /^authorization-(?:mode|webhook-)/.test(flag))
      .flatMap((flag) => at([...path, flag], error('conflicts with authorization-config', 'move it into that file')));
  }
  const modes = toList(flags['authorization-mode']);
  return authorizerFiles.flatMap(([mode, file]) =>
    flags[file] === undefined
      ? at([...path, 'authorization-mode'], modes.includes(mode) && error(`${mode} needs ${file}`, `set ${file}`))
      : at(
          [...path, file],
          !modes.includes(mode) && error(`needs the mode ${mode}`, `set authorization-mode: Node,RBAC,${mode}`),
        ),
  );
}

function checkAudit({ path, flags }: FlagSet): readonly Problem[] {
  const policy = 'audit-policy-file';
  const hasBackend = flags['audit-log-path'] !== undefined || flags['audit-webhook-config-file'] !== undefined;
  const first = Object.keys(flags).find((flag) => flag.startsWith('audit-'));
  if (first === undefined || (hasBackend && flags[policy] !== undefined)) return [];
  const missing = flags[policy] === undefined ? policy : 'audit-log-path or audit-webhook-config-file';
  return at([...path, first], note(`no audit events are recorded without ${missing}`, `set ${missing}`));
}

function checkEncryption({ path, flags }: FlagSet): readonly Problem[] {
  const config = 'encryption-provider-config';
  const reload = `${config}-automatic-reload`;
  const isAlone = parseBoolean(flags[reload] ?? '') === true && flags[config] === undefined;
  return at([...path, reload], isAlone && error(`needs ${config}`, `set ${config} too`));
}

const plugins = {
  what: 'an admission plugin',
  newest: newestMinor,
  names: nameTable<'plugin'>(nameLists.admissionPlugins),
};

const [enable, disable, config] = [
  'enable-admission-plugins',
  'disable-admission-plugins',
  'admission-control-config-file',
];

/** Checks the admission plugins of the API server. */
function checkAdmission({ path, flags, version }: FlagSet): readonly Problem[] {
  // kubeadm enables NodeRestriction unless the flag is overridden.
  const enabled = toList(flags[enable] ?? 'NodeRestriction').map(toText);
  const disabled = toList(flags[disable]).map(toText);
  const checkEnabled = (name: string) => {
    if (name === 'AlwaysDeny') return error('AlwaysDeny rejects every request', 'remove it');
    const needsConfig = pluginsWithConfiguration.includes(name) && flags[config] === undefined;
    return needsConfig ? error(`${name} needs a configuration`, `set ${config}`) : checkName(plugins, name, version);
  };
  const checkDisabled = (name: string) =>
    enabled.includes(name)
      ? error(`${name} is also enabled`, `remove it here, or set ${enable} without it`)
      : checkName(plugins, name, version);
  return [
    ...(flags[enable] === undefined ? [] : enabled.flatMap((name) => at([...path, enable], checkEnabled(name)))),
    ...disabled.flatMap((name) => at([...path, disable], checkDisabled(name))),
    ...at(
      [...path, 'admission-control'],
      flags['admission-control'] !== undefined &&
        error(`conflicts with ${enable}, which kubeadm sets`, `use ${enable}`),
    ),
  ];
}

const commonRules: Rules = {
  'tls-min-version': tlsVersion,
  'tls-cipher-suites': tlsCiphers,
  'logging-format': logFormat,
  'leader-elect-resource-lock': oneOf('leases'),
  v: between(0),
};

const controllerManagerRules: Rules = {
  // A kubelet renews its lease every 10 s.
  'node-monitor-grace-period': (value) =>
    Number(parseDuration(value)) <= 10_000
      ? note('healthy Nodes become NotReady between two heartbeats', 'use 20s or more')
      : undefined,
};

interface StaticPod {
  readonly component: Component;
  readonly name: 'apiServer' | 'controllerManager' | 'scheduler';
  readonly rules: Rules;
  readonly conflicts: readonly ((flags: FlagSet) => readonly Problem[])[];
  /** From cmd/kubeadm/app/phases/controlplane/volumes.go. */
  readonly volumes: readonly Volume[];
}

const certificates = [builtInVolume('k8s-certs', '/etc/kubernetes/pki'), builtInVolume('ca-certs', '/etc/ssl/certs')];

const pods: readonly StaticPod[] = [
  {
    component: 'kube-apiserver',
    name: 'apiServer',
    rules: apiServerRules,
    conflicts: [checkAdmission, checkApiServerConflicts],
    volumes: certificates,
  },
  {
    component: 'kube-controller-manager',
    name: 'controllerManager',
    rules: controllerManagerRules,
    conflicts: [checkLeaderElection],
    volumes: [...certificates, builtInVolume('kubeconfig', '/etc/kubernetes/controller-manager.conf')],
  },
  {
    component: 'kube-scheduler',
    name: 'scheduler',
    rules: {},
    conflicts: [checkLeaderElection],
    volumes: [builtInVolume('kubeconfig', '/etc/kubernetes/scheduler.conf')],
  },
];

/** Checks the flags and volumes of the API server, the controller manager and the scheduler. */
export const checkControlPlane = (vars: ClusterVars): readonly Problem[] => pods.flatMap((pod) => checkPod(pod, vars));

function checkPod(pod: StaticPod, vars: ClusterVars): readonly Problem[] {
  const [flagsVar, volumesVar] = [`${pod.name}ExtraArgs`, `${pod.name}ExtraVolumes`] as const;
  const set = { path: ['kubeadm', flagsVar], flags: vars.kubeadm[flagsVar], version: vars.versions.kubernetes };
  const volumes = {
    path: ['kubeadm', volumesVar],
    extra: vars.kubeadm[volumesVar],
    builtIn: pod.volumes,
    optional: listOptionalMounts(pod, vars),
  };

  const basic = [
    ...checkFlags(flagsOf(pod.component), set, {
      ...commonRules,
      'cloud-provider': cloudProvider(set.version),
      ...pod.rules,
    }),
    ...checkRepeatedFlags(set),
    ...checkVolumes(volumes),
  ];
  if (hasError(basic)) return basic;

  // The operator's flags must also fit those that `security` and `componentFiles` add.
  const kubeadm = effectiveKubeadm(vars);
  const files = Object.keys(getComponentFiles(vars)?.[pod.name] ?? {}).map(
    (name) => `${filesMountPath(pod.name)}/${name}`,
  );
  return [
    ...basic,
    ...checkGatesFlag(set),
    ...checkFileFlags(set, { ...volumes, extra: kubeadm[volumesVar], optional: [...volumes.optional, ...files] }),
    ...pod.conflicts.flatMap((check) => check({ ...set, flags: kubeadm[flagsVar] })),
  ];
}

function listOptionalMounts({ name }: StaticPod, { cluster, versions }: ClusterVars): readonly string[] {
  if (name === 'scheduler') return [];
  return [
    '/etc/ca-certificates',
    '/usr/share/ca-certificates',
    '/usr/local/share/ca-certificates',
    ...(isAtLeast(versions.kubernetes, '1.31') ? ['/etc/pki/ca-trust', '/etc/pki/tls/certs'] : ['/etc/pki']),
    ...(name === 'apiServer' && cluster.etcd === 'external' ? [posix.dirname(etcdClientFiles.caFile)] : []),
  ];
}

/** k8s.io/client-go/tools/leaderelection, NewLeaderElector. */
function checkLeaderElection({ path, flags }: FlagSet): readonly Problem[] {
  const names = ['leader-elect-lease-duration', 'leader-elect-renew-deadline', 'leader-elect-retry-period'];
  const [lease = 15_000, renew = 10_000, retry = 2_000] = names.map((name) => parseDuration(flags[name]));
  const first = names.find((name) => flags[name] !== undefined);
  const isValid = lease > renew && renew > 1.2 * retry && retry > 0;
  if (first === undefined || isValid || parseBoolean(flags['leader-elect'] ?? '') === false) return [];
  const message = `a lease of ${lease / 1000}s, a renew deadline of ${renew / 1000}s and a retry period of ${retry / 1000}s do not fit`;
  return at(
    [...path, first],
    error(message, 'make the lease longer than the deadline, and that longer than 1.2 retry periods'),
  );
}
