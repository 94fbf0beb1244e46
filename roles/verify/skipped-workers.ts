// A worker that `--limit` leaves out does not decide the result. What it still needs is a note.

import type { HostView } from '../../lib/index.ts';
import type { ClusterState } from './cluster-state.ts';
import type { VerifyVars } from './vars.ts';

export interface SkippedWorker {
  readonly name: string;
  /** If it is, its pods are still checked, because the run may have replaced them. */
  readonly isReady: boolean;
  readonly note: string;
}

/** Lists the workers outside the run whose Node is missing, not Ready or at another version. */
export function findSkippedWorkers(
  { nodes }: ClusterState,
  hosts: readonly HostView[],
  { skippedHosts, controlPlaneGroup, version }: VerifyVars,
): readonly SkippedWorker[] {
  const skipped = new Set(skippedHosts);
  return hosts
    .filter(({ name, groups }) => skipped.has(name) && !groups.includes(controlPlaneGroup))
    .flatMap(({ name }) => {
      const node = nodes.find((candidate) => candidate.name === name);
      const isReady = node?.ready === true;
      const isOutdated = node !== undefined && node.version !== version;
      if (isReady && !isOutdated) return [];
      const states = [
        ...(isReady ? [] : [node === undefined ? 'has not joined' : 'is not Ready']),
        ...(isOutdated ? [`runs ${node.version}, not ${version}`] : []),
      ];
      const command = `npx konverge ${isOutdated ? 'upgrade' : 'site'}`;
      const note = `--limit leaves out ${name}, which ${states.join(' and ')}: run ${command} when it is available`;
      return [{ name, isReady, note }];
    });
}
