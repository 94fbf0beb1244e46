import { compareMembers, type EtcdComparison, type ReadHost } from '../../kube/etcd/comparison.ts';
import type { Problem } from '../../lib/index.ts';
import { isAtLeast, withoutLeavingHosts } from '../../lib/internal.ts';
import {
  type ClusterCheck,
  type Condition,
  type Effect,
  etcdAndControlPlanes,
  etcdMembers,
  type Feature,
  onEachHost,
  setOnce,
  unless,
  versionEffect,
} from '../core/feature.ts';
import { at, error, note } from '../core/problems.ts';
import { takeOverVars } from '../core/settings.ts';
import { artifactSources } from '../core/sources.ts';
import {
  type ClusterHost,
  etcdClientFiles,
  getClusterVars,
  isEtcdMember,
  isNode,
  listControlPlanes,
  usesExternalEtcd,
} from '../core/topology.ts';
import type { ClusterVars } from '../vars.ts';
import { buildModeVars } from './endpoint/modes.ts';
import type { KubeadmBuilder } from './kubeadm/index.ts';
import { noteWhileLeaving } from './topology/index.ts';

/** Checks that `cluster.etcd` and the group `etcd` agree. */
const checkEtcd: ClusterCheck = (hosts) => {
  const members = withoutLeavingHosts(hosts).filter(({ groups }) => groups.includes('etcd'));
  const vars = getClusterVars(hosts);
  if (vars === undefined) return [];
  return vars.cluster.etcd === 'external' ? checkExternalEtcd(members, hosts, vars) : checkStackedEtcd(members, hosts);
};

function checkExternalEtcd(
  members: readonly ClusterHost[],
  hosts: readonly ClusterHost[],
  vars: ClusterVars,
): readonly Problem[] {
  const count = members.length;
  const problems: Problem[] = [];
  if (count === 0) {
    const fix = 'add 1, 3 or 5 hosts to the group etcd (control-plane nodes are allowed), or set it to stacked';
    problems.push({ path: ['cluster', 'etcd'], message: 'is external, but the group etcd is empty', fix });
  } else if (count % 2 === 0) {
    const message = `${count} etcd members tolerate no more failures than ${count - 1}`;
    problems.push({ path: [], message, fix: `use ${count - 1} or ${count + 1}`, ...noteWhileLeaving(hosts) });
  }
  if (Object.keys(vars.kubeadm.etcdExtraArgs).length > 0) {
    const message = 'applies only to a stacked etcd, but cluster.etcd is external';
    problems.push({ path: ['kubeadm', 'etcdExtraArgs'], message, fix: 'move the flags to etcd.extraArgs' });
  }
  if (!isAtLeast(vars.versions.etcd, '3.4')) {
    const message = `etcd ${vars.versions.etcd} does not support learner members`;
    problems.push({ path: ['versions', 'etcd'], message, fix: 'use 3.4 or later' });
  }
  return problems;
}

/** Inventories written for other tools often have a group `etcd`. It is only a note if all its hosts are nodes. */
function checkStackedEtcd(members: readonly ClusterHost[], hosts: readonly ClusterHost[]): readonly Problem[] {
  const etcdOnly = members.filter((host) => !isNode(host));
  if (etcdOnly.length > 0) {
    return etcdOnly.map(({ name }) => ({
      path: [],
      host: name,
      message: 'is only in the group etcd, but cluster.etcd is stacked, so nothing would run on it',
      fix: 'set cluster.etcd: external to run etcd on separate hosts, or remove the host',
    }));
  }
  if (members.length === 0) return [];
  const names = listControlPlanes(hosts).map(({ name }) => name);
  const message = `etcd runs on every control-plane node (${names.join(', ')}); the group etcd is ignored unless cluster.etcd is external`;
  return [{ path: [], message, severity: 'note' }];
}

/** Compares the data of the etcd members among these hosts. Leaving hosts do not count. */
export function observeEtcd(hosts: readonly ClusterHost[], read: ReadHost): Promise<EtcdComparison> {
  const members = withoutLeavingHosts(hosts).filter(isEtcdMember);
  return compareMembers(members, members.some(usesExternalEtcd), read);
}

/** Returns the vars builders of the etcd roles. */
export const etcdRoleVars = (kubeadm: KubeadmBuilder) => ({
  etcd: ({ vars }: ClusterHost) => ({
    ...vars.etcd,
    ...takeOverVars(vars),
    version: vars.versions.etcd,
    source: artifactSources('etcd', vars),
    token: vars.cluster.name,
  }),
  etcdClient: ({ vars }: ClusterHost) => ({
    source: artifactSources('etcd', vars),
    ...takeOverVars(vars),
    ...etcdClientFiles,
    certificateDays: vars.etcd.certificateDays,
  }),
  etcdDefrag: (host: ClusterHost) => {
    const { apiPort, etcd } = kubeadm(host);
    return { apiPort, etcd, ...buildModeVars(host.vars.cluster) };
  },
});

const externalOnly = (fix: string): Condition =>
  unless((vars) => usesExternalEtcd({ vars }), 'with a stacked etcd', fix);
const etcdFlag = (flag: string): Effect => ({
  scope: etcdMembers,
  unused: externalOnly(`set kubeadm.etcdExtraArgs.${flag} instead`),
});

function checkDataDir({ etcd: { dataDir } }: ClusterVars): readonly Problem[] {
  const message = `${dataDir} must be used only by etcd: its owner and mode can be changed, and a manual kubeadm reset empties it`;
  const fix = 'keep no other files in it; use /var/lib/etcd for a new cluster';
  return at(['etcd', 'dataDir'], /^\/(usr\/|home\/[^/]+\/?$)/.test(dataDir) && note(message, fix));
}

export const etcdFeature: Feature = {
  effects: {
    ...versionEffect('etcd', {
      scope: etcdAndControlPlanes,
      unused: externalOnly('remove it; kubeadm selects the version, unless kubeadm.etcdImage.imageTag is set'),
    }),

    etcd: { scope: etcdMembers, unused: externalOnly('remove it') },
    'etcd.dataDir': {
      scope: etcdMembers,
      ifDifferent: (vars) =>
        usesExternalEtcd({ vars }) ? undefined : error('kubeadm uses one directory for all members', setOnce),
    },
    'etcd.heartbeatInterval': etcdFlag('heartbeat-interval'),
    'etcd.electionTimeout': etcdFlag('election-timeout'),
    'etcd.quota': etcdFlag('quota-backend-bytes'),
    'etcd.snapshotCount': etcdFlag('snapshot-count'),
    'etcd.extraArgs': { scope: etcdMembers, unused: externalOnly('move it to kubeadm.etcdExtraArgs') },
    'etcd.certificateDays': {
      scope: etcdAndControlPlanes,
      unused: externalOnly('remove it; kubeadm issues certificates for a year'),
    },
    'etcd.assumeNoCluster': { scope: etcdMembers, unused: externalOnly('set kubeadm.assumeNoCluster instead') },
  },
  checks: [checkEtcd, onEachHost(checkDataDir)],
};
