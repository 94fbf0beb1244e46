import { isHealthyControlPlane } from '../../kube/control-plane/nodes.ts';
import type { EndpointState } from '../../kube/endpoint/readiness.ts';
import { diagnoseFix, lostDataFix } from '../../kube/etcd/repairs.ts';
import { restoreFilesFix } from '../../kube/kubeadm/drift.ts';
import { classifyKubeadmFiles, hasOnlyCaFiles, type KubeadmState } from '../../kube/kubeadm/state.ts';
import { kubeletConf } from '../../kube/paths.ts';

/** The observed state on which the decision to run `kubeadm init` is based. */
export interface InitState {
  readonly name: string;
  readonly local: KubeadmState;
  /** The other control-plane nodes. An unreachable node has no state. */
  readonly others: readonly { readonly name: string; readonly state: KubeadmState | undefined }[];
  readonly assumeNoCluster: readonly string[];
  readonly endpoint: string;
  readonly endpointState: EndpointState;
  /** Whether external etcd contains the keys of a cluster. Undefined with stacked etcd. */
  readonly externalEtcdHasCluster: boolean | undefined;
}

export type InitDecision =
  | { readonly action: 'nothing' | 'init' | 'reset-and-init' | 'resume' | 'wait'; readonly reason: string }
  | { readonly action: 'refuse'; readonly reason: string; readonly fix: string };

/**
 * Decides whether to initialize a cluster on this host. The host is reset only if etcd has never held a cluster.
 * Otherwise an interrupted init is resumed, which deletes nothing.
 */
export function decideInit(observed: InitState): InitDecision {
  return decideFromPeers(observed) ?? decideFromHost(observed);
}

function decideFromPeers(observed: InitState): InitDecision | undefined {
  const { name, local, others, assumeNoCluster, externalEtcdHasCluster } = observed;

  const all = [{ name, state: local }, ...others];
  const healthy = all.find(({ state }) => state !== undefined && isHealthyControlPlane(state));
  if (healthy !== undefined) return { action: 'nothing', reason: `the cluster is already running on ${healthy.name}` };

  const interrupted = others.find(({ state }) => state?.initUnfinished === true);
  if (interrupted !== undefined && !local.initUnfinished) {
    return { action: 'nothing', reason: `the interrupted init on ${interrupted.name} resumes there` };
  }

  const unreachable = others.filter((other) => other.state === undefined && !assumeNoCluster.includes(other.name));
  const names = unreachable.map((other) => other.name).join(', ');
  const stacked = externalEtcdHasCluster === undefined;
  // If only this host has a cluster and all others are known to have none, `decideFromHost` waits for it.
  const holder = (names === '' ? others : all).find(({ state }) => state && hadCluster(state, stacked));
  if (holder !== undefined) {
    return {
      action: 'refuse',
      reason: `${holder.name} belongs to a cluster that is down: no API server is ready${names && ` (unreachable: ${names})`}`,
      fix: diagnoseFix,
    };
  }

  if (names === '') return undefined;
  return {
    action: 'refuse',
    reason: `no reachable control-plane node has a cluster, but one may exist on unreachable ${names}`,
    fix: `make ${names} reachable; only if this cluster has never been installed, set kubeadm.assumeNoCluster: [${names}]`,
  };
}

const hadCluster = ({ etcdData, files, initUnfinished }: KubeadmState, stacked: boolean): boolean =>
  !initUnfinished && ((stacked && etcdData !== undefined) || isComplete(files, stacked));

const isComplete = (files: ReadonlySet<string>, stacked: boolean): boolean =>
  classifyKubeadmFiles(files, 'control-plane', stacked ? 'stacked' : 'external') === 'all';

const initInterrupted = 'a previous kubeadm init was interrupted';
const resumed = `${initInterrupted}; kubeadm's preflight checks are skipped, because they reject its files and ports`;
const resetInterrupted = 'a previous reset was interrupted';

/** Whether init or a join has finished on this host, but its etcd is empty, or has started again without the cluster. */
function hasLostData({ local, externalEtcdHasCluster }: InitState): boolean {
  if (local.initUnfinished || local.resetUnfinished) return false;
  if (!isComplete(local.files, externalEtcdHasCluster === undefined)) return false;
  // kubeadm-config is missing here. If someone has deleted only that, the Node still has its label.
  if (local.api === 'ready') return local.node?.controlPlane !== true;
  return !(externalEtcdHasCluster ?? local.etcdData !== undefined);
}

function decideFromHost(observed: InitState): InitDecision {
  const { name, local, endpoint, endpointState, externalEtcdHasCluster } = observed;

  if (hasLostData(observed))
    return {
      action: 'refuse',
      reason: `${name} is a control-plane node, but etcd does not have the data of its cluster`,
      fix: lostDataFix,
    };

  if (local.api === 'ready') return { action: 'resume', reason: resumed };
  if (externalEtcdHasCluster ?? local.etcdData !== undefined) return decideWithEtcdData(observed);

  if (!local.resetUnfinished && hasOnlyCaFiles(local.files)) {
    if (endpointState !== 'api') return { action: 'init', reason: 'no cluster exists yet' };
    return {
      action: 'refuse',
      reason: `an API server responds at ${endpoint}, but no control-plane node in the inventory runs one`,
      fix: 'choose another endpoint if a different cluster uses this one, or add the missing hosts to the inventory',
    };
  }

  return { action: 'reset-and-init', reason: local.resetUnfinished ? resetInterrupted : initInterrupted };
}

/** Decides for a host whose etcd holds a cluster while no API server is ready. */
function decideWithEtcdData({ name, local, externalEtcdHasCluster }: InitState): InitDecision {
  const stacked = externalEtcdHasCluster === undefined;

  if (local.initUnfinished) return { action: 'resume', reason: resumed };
  if (local.resetUnfinished && stacked) return { action: 'reset-and-init', reason: resetInterrupted };
  if (isComplete(local.files, stacked) && !local.resetUnfinished) {
    return { action: 'wait', reason: `the API server on ${name} is not responding` };
  }

  if (stacked) {
    return {
      action: 'refuse',
      reason: `${name} has etcd data from a cluster that is not running`,
      fix: local.files.has(kubeletConf)
        ? restoreFilesFix
        : 'restore that cluster, or back up and remove its etcd data directory, then run again',
    };
  }

  return {
    action: 'refuse',
    reason:
      'etcd already holds a cluster (keys under /registry), but no control-plane node in the inventory belongs to it',
    fix: 'restore a control-plane node of that cluster with its /etc/kubernetes/pki; if the cluster is no longer needed, take a snapshot and run `etcdctl del --prefix /registry` on an etcd host (see node_modules/konverge/roles/etcd/README.md)',
  };
}
