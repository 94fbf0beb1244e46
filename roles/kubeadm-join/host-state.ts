// Interprets the state of the host that joins.

import { type ClusterSettings, etcdTopology, formatEndpoint } from '../../kube/kubeadm/settings.ts';
import { classifyKubeadmFiles, type HostRole, type KubeadmState } from '../../kube/kubeadm/state.ts';
import { kubeletConf } from '../../kube/paths.ts';

export const isInterrupted = (local: KubeadmState): boolean => local.resetUnfinished || local.initUnfinished;

/** Whether the host has all of kubeadm's files for its role, and no reset or init was interrupted. */
export const isComplete = (local: KubeadmState, role: HostRole, vars: ClusterSettings): boolean =>
  classifyKubeadmFiles(local.files, role, etcdTopology(vars)) === 'all' && !isInterrupted(local);

/** A worker whose kubelet can read its Node through this cluster's endpoint needs no query on a control-plane node. */
export function isJoinedWorker(local: KubeadmState, vars: ClusterSettings): boolean {
  return (
    isComplete(local, 'worker', vars) &&
    !local.joinUnfinished &&
    local.kubelet !== 'stopped' &&
    local.node !== undefined &&
    local.node.lease === undefined &&
    local.server === `https://${formatEndpoint(vars)}`
  );
}

/** Whether the kubelet has credentials for a cluster, and no reset or init was interrupted. */
export const hasCredentials = (local: KubeadmState): boolean => local.files.has(kubeletConf) && !isInterrupted(local);
