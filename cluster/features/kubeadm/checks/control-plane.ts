import { posix } from 'node:path';
import { parseDuration } from '../../../../kube/api/component-config.ts';
import { filesMountPath } from '../../../../kube/kubeadm/component-files.ts';
import type { Component } from '../../../../kube/kubeadm/component-flags.ts';
import type { Problem } from '../../../../lib/index.ts';
import { isAtLeast } from '../../../../lib/internal.ts';
import { at, error, hasError, note } from '../../../core/problems.ts';
import {
  between,
  cloudProvider,
  logFormat,
  oneOf,
  parseBoolean,
  type Rules,
  tlsCiphers,
  tlsVersion,
} from '../../../core/rules.ts';
import { etcdClientFiles } from '../../../core/topology.ts';
import type { ClusterVars } from '../../../vars.ts';
import { effectiveKubeadm, getComponentFiles } from '../../security/components.ts';
import { apiServerRules, checkAdmission, checkApiServerConflicts } from './api-server.ts';
import { checkFlags, checkGatesFlag, type FlagSet, flagsOf } from './flags.ts';
import { builtInVolume, checkFileFlags, checkVolumes, type Volume } from './volumes.ts';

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
