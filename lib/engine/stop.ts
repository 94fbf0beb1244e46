// Decides whether failures stop a run, and words the reason.

import type { HostView } from '../inventory/types.ts';
import type { PlayOptions } from '../play/play.ts';
import type { Stop } from '../report/events.ts';
import { formatHostList } from '../report/host-names.ts';
import { exceedsFailureLimit } from '../select/batches.ts';

export interface FinishedBatch {
  readonly hosts: readonly HostView[];
  /** Whether it is one of the `oneByOne` hosts. */
  readonly isSequential: boolean;
  /** Hosts of the other lane that count towards the batch size, so that a lone failed worker does not stop the play. */
  readonly extraHosts: number;
}

/** Returns why no further batch may start, if that is so. `playHosts` had not failed when the play started. */
export function findStopReason(
  { anyErrorsFatal = false, maxFailPercent = 100 }: PlayOptions,
  playHosts: readonly HostView[],
  batch: FinishedBatch,
  failedHosts: ReadonlySet<string>,
): Stop | undefined {
  const listFailed = (hosts: readonly HostView[]): readonly string[] =>
    hosts.map(({ name }) => name).filter((name) => failedHosts.has(name));

  const fatal = anyErrorsFatal ? listFailed(playHosts) : [];
  if (fatal.length > 0)
    return { cause: 'any-errors-fatal', reason: `${formatHostList(fatal)} failed, and the play has anyErrorsFatal` };

  const failed = listFailed(batch.hosts);
  const size = batch.hosts.length + batch.extraHosts;
  if (!exceedsFailureLimit(failed.length, size, maxFailPercent)) return undefined;

  const names = formatHostList(failed);
  if (batch.isSequential)
    return { cause: 'one-by-one', reason: `${names} failed, and it is one of the oneByOne hosts` };
  if (failed.length * 100 <= maxFailPercent * size)
    return {
      cause: 'batch-failed',
      reason: `${names} failed, and a run never continues after a whole batch has failed`,
    };
  return {
    cause: 'max-fail-percent',
    reason: `${names} failed, which is ${failed.length} of ${size} in the batch and more than maxFailPercent: ${maxFailPercent}`,
  };
}
