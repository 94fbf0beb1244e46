import { type Probe, sh } from '../../lib/index.ts';
import {
  type ApiServer,
  atLeast,
  type ClusterVersions,
  compareReleases,
  configuredVersion,
  defineKubectl,
  type EtcdState,
  type Machine,
  skewHindrances,
} from '../../lib/kubernetes/internal.ts';
import type { Complaint } from '../preflight/complaint.ts';
import { droppedFlags } from './removed-flags.ts';
import type { UpgradePreflightVars } from './vars.ts';

/** An API that somebody has asked this API server for since it started. */
export interface AskedApi {
  /** `policy/v1beta1 podsecuritypolicies` */
  readonly name: string;
  /** minor version that no longer has it */
  readonly removedIn: string;
}

/** Source of the format: metric apiserver_requested_deprecated_apis of Kubernetes 1.19 and later. */
export function deprecatedApis(api: ApiServer): Probe<readonly AskedApi[]> {
  return {
    script: sh`${defineKubectl(api)}
metrics=$(k get --raw /metrics) || exit 1
printf '%s\n' "$metrics" | grep '^apiserver_requested_deprecated_apis{'
exit 0`,
    parse: (out) => out.toString('utf8').split('\n').flatMap(parseAsked),
  };
}

function parseAsked(line: string): readonly AskedApi[] {
  const label = (name: string): string => new RegExp(`[{,]${name}="([^"]*)"`).exec(line)?.[1] ?? '';
  const removedIn = label('removed_release');
  if (removedIn === '') return [];
  return [{ name: `${label('group') || 'core'}/${label('version')} ${label('resource')}`, removedIn }];
}

/** What stands in the way of the cluster as a whole. Pure. */
export function clusterComplaints(
  running: ClusterVersions,
  hosts: readonly Machine[],
  vars: UpgradePreflightVars,
): readonly Complaint[] {
  const { nodes, components } = running;
  const strangers = [...new Set(components.map(({ host }) => host))].filter(
    (each) => !hosts.some(({ name }) => name === each),
  );
  const down = hosts.filter(({ name }) => nodes.find((node) => node.name === name)?.ready !== true);
  return [
    ...skewHindrances(running, vars.version),
    ...(down.length === 0
      ? []
      : [
          {
            what: `not Ready: ${down.map(({ name }) => name).join(', ')}`,
            fix: 'a control plane is upgraded while the others carry the cluster: see `kubectl describe node` and bring it back first',
          },
        ]),
    ...(strangers.length === 0
      ? []
      : [
          {
            what: `the API lists pods of a control plane on ${strangers.join(', ')}, and the inventory has none there`,
            fix: "no kubelet, kube-proxy or CoreDNS is upgraded while they stay behind. One that is gone: `state: 'leaving'` in hosts.ts, and npx konverge remove; one that lives belongs into hosts.ts",
          },
        ]),
    ...flagComplaints(vars),
  ];
}

/** APIs that this API server is asked for and the wished version no longer has. */
export function apiComplaints(
  asked: readonly AskedApi[],
  running: ClusterVersions,
  version: string,
): readonly Complaint[] {
  // Not again for those that the cluster has lived without for long.
  const now = configuredVersion(running) ?? running.api;
  const lost = asked.filter(
    ({ removedIn }) => compareReleases(`${removedIn}.0`, version) <= 0 && compareReleases(`${removedIn}.0`, now) > 0,
  );
  if (lost.length === 0) return [];
  const names = [...new Set(lost.map(({ name }) => name))].join(', ');
  return [
    {
      what: `somebody uses what ${version} no longer has: ${names}`,
      fix: 'move these clients and objects to the API that follows (kubernetes.io: Deprecated API Migration Guide). What was asked for is counted since the API server started',
    },
  ];
}

/**
 * etcd 3.6 takes its members from another store than 3.5, which may still have there whom it had removed: they come back as voters that
 * nobody can reach. 3.5.26 sets that right. Source: https://etcd.io/blog/2025/zombie_members_upgrade/
 */
export function storeComplaints(
  { statuses }: Pick<EtcdState, 'statuses'>,
  vars: UpgradePreflightVars,
): readonly Complaint[] {
  const stays = vars.etcd.image.imageTag?.startsWith('3.5.') === true;
  const old = statuses.find(({ version }) => version.startsWith('3.5.') && compareReleases(version, '3.5.26') < 0);
  if (old === undefined || stays || !atLeast(vars.version, '1.34')) return [];
  return [
    {
      what: `Kubernetes ${vars.version} brings etcd 3.6, which may bring back members that etcd ${old.version} had removed`,
      fix: "come to etcd 3.5.26 or later first: by the newest patch of Kubernetes 1.33, or by kubeadm.etcdImage.imageTag: '3.5.26-0' and npx konverge site",
    },
  ];
}

function flagComplaints(vars: UpgradePreflightVars): readonly Complaint[] {
  const parts = [
    ['kube-apiserver', vars.apiServer],
    ['kube-controller-manager', vars.controllerManager],
    ['kube-scheduler', vars.scheduler],
  ] as const;
  return parts.flatMap(([program, { extraArgs }]) => {
    const gone = droppedFlags(program, Object.keys(extraArgs), vars.version);
    return gone.length === 0
      ? []
      : [
          {
            what: `${program} ${vars.version} would not start with ${gone.join(', ')}`,
            fix: 'take them out of kubeadm’s extra arguments in group_vars, and out of ConfigMap kubeadm-config',
          },
        ];
  });
}
