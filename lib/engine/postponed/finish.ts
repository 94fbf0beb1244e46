// Ensures a resource again after the last play, because a later step may have allowed the rest of its change.

import { abortable } from '../../core/async.ts';
import { asKonvergeError } from '../../core/errors.ts';
import { inFaultScope } from '../../core/faults.ts';
import { groupBy, omitUndefined } from '../../core/objects.ts';
import { currentRun } from '../../core/run.ts';
import { createLiveContext } from '../context.ts';
import type { CheckedRun } from '../final-checks.ts';
import { resourceTitle } from '../results.ts';
import { getPostponedChanges, type PostponedChange } from './changes.ts';

/** It never rejects, but fails the hosts on which a change fails. */
export async function finishPostponedChanges(run: CheckedRun): Promise<void> {
  const all = getPostponedChanges().splice(0);
  if (run.check) return;

  // A role may have run twice, first with cached probes.
  const distinct = new Map(all.map((each) => [`${each.target} ${resourceTitle(each.resource)}`, each]));
  const byTarget = groupBy([...distinct.values()], ({ target }) => target);
  await Promise.all(
    [...byTarget.values()].map(async (changes) => {
      for (const change of changes) await finish(run, change);
    }),
  );
}

async function finish(run: CheckedRun, { target, scope, resource, watches }: PostponedChange): Promise<void> {
  const { host = target, role = '' } = scope;
  if (run.failedHosts.has(host) || currentRun().stop.signal.aborted) return;

  const ensureAgain = async (): Promise<void> => {
    const step = { role, dir: undefined, ...omitUndefined({ watches }) };
    const { context } = createLiveContext(run, await run.pool.open(host), step);
    await (target === host ? context : await context.on(target)).ensure(resource);
  };
  try {
    await abortable(inFaultScope({ host, role }, ensureAgain), run.abandoned);
  } catch (error) {
    run.fail(host, undefined, asKonvergeError(error).at({ host, role }));
  }
}
