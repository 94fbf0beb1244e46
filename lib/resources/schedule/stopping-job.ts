import type { Script } from '../../script/sh.ts';
import { type StopOptions, stopOnFailure } from '../../script/stop-on-failure.ts';
import { extendBatchable } from '../batched-write.ts';
import type { Combined } from '../combine.ts';
import type { PriorChanges } from '../contract.ts';
import { queryOf } from '../query.ts';

/**
 * Builds a job whose script stops at its first failure. For handlers, the job is the one with the script as written: that
 * gives the digest, and replacing that job's files by these is no change.
 */
export function stoppingJob(
  title: string,
  options: StopOptions & { readonly run: Script },
  build: (run: Script) => Combined,
): Combined {
  const asWritten = build(options.run);
  const run = stopOnFailure(title, options.run, options);
  if (run === options.run) return asWritten;

  const job = build(run);
  const ids = listPartIds(job);
  const positions = listPartIds(asWritten).map((id, i) => (id === ids[i] ? i : ids.indexOf(id, 1)));
  const notifies = (states: readonly unknown[], prior: PriorChanges): boolean =>
    asWritten.diff(
      positions.map((position) => states[position]),
      prior,
    ).length > 0;
  return extendBatchable(job, {
    ...(asWritten.evidence && { evidence: asWritten.evidence }),
    probe: { ...job.probe, notifies },
  });
}

/** The order of a cron job's files depends on the length of its script. */
function listPartIds({ probe }: Combined): readonly string[] {
  const query = queryOf(probe.script);
  return query?.kind === 'parts' ? query.parts.map(({ id }) => id) : [];
}
