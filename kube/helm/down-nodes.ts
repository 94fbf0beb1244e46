// Helm's --wait needs a new pod of each DaemonSet on every Node, which a Node that is down never provides.

import { accessThrough, continueDaemonSets, finishRolloutsOf, hasDownNodes } from '../api/stalled-rollout.ts';
import { isWorkload, type KubeObject } from '../manifests/kube-object.ts';
import type { Operation } from './operation.ts';

const clusterOf = ({ host, kubeconfig }: Operation) => accessThrough(host, kubeconfig);

const ownedBy = ({ namespace, timeout }: Operation, objects: readonly KubeObject[]) => ({
  objects,
  namespace,
  seconds: timeout,
});

/** Whether Helm's wait could depend on a Node that is down. Only a Deployment replaces its pods elsewhere. */
export const needsOwnWait = async (operation: Operation, objects: readonly KubeObject[]): Promise<boolean> =>
  objects.some((object) => isWorkload(object) && object.kind !== 'Deployment') && hasDownNodes(clusterOf(operation));

/** Replaces Helm's wait. @throws TimedOut */
export const finishReleaseRollouts = (operation: Operation, objects: readonly KubeObject[]): Promise<void> =>
  finishRolloutsOf(clusterOf(operation), ownedBy(operation, objects));

/** Follows a helm command that did not wait. */
export const continueReleaseRollouts = (operation: Operation, objects: readonly KubeObject[]): Promise<void> =>
  continueDaemonSets(clusterOf(operation), ownedBy(operation, objects));
