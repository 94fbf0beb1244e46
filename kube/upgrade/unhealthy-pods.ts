// The kube-system pods of other parties that were unhealthy when a run began. No wait of the run depends on them.

import { runState } from '../../lib/internal.ts';

interface UnhealthyPod {
  readonly name: string;
  readonly node: string;
  /** For example `DaemonSet/agent`. */
  readonly owner?: string;
}

/** A container that keeps crashing can be Ready for a moment after each restart. */
export const settledMs = 60_000;

const getRecorded = runState((): { pods: readonly UnhealthyPod[] } => ({ pods: [] }));

export function recordUnhealthyPods(pods: readonly UnhealthyPod[]): void {
  getRecorded().pods = pods;
}

/**
 * Returns the names that those pods can have on a Node. A ReplicaSet or Job may recreate its pod anywhere, so that name
 * is given without its five random characters.
 */
export function listUnhealthyNames(node: string): readonly string[] {
  const names = getRecorded().pods.flatMap((pod) => {
    const [kind] = pod.owner?.split('/') ?? [];
    if (kind === 'ReplicaSet' || kind === 'Job') return [pod.name.slice(0, -5)];
    return pod.node === node || kind === 'StatefulSet' ? [pod.name] : [];
  });
  return [...new Set(names)];
}
