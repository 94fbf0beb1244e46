// Finds the checks that passed before a change, and fail although it has been rolled back.

import { asKonvergeError } from '../../core/errors.ts';
import { effectOf } from '../../resources/contract.ts';
import { loginOf } from '../../resources/rollback/login-check.ts';
import { type EnsureCall, type Item, resourcesOf, startWait } from '../ensure-steps/call.ts';
import { reprobe } from '../ensure-steps/probe.ts';
import { during } from '../waiting.ts';
import { createWriter } from '../writer.ts';

const unchanged = { changed: () => false };

/** Call it before the first change. Any other check may describe the new version. */
export const selectPassingChecks = (members: readonly Item[]): readonly Item[] =>
  members.filter(
    ({ resource, state }) =>
      effectOf(resource) === 'wait' && loginOf(resource) === undefined && resource.diff(state, unchanged).length === 0,
  );

/** Returns the id of the first check that fails within its own time. A check whose result is unknown does not count. */
export async function findFailingCheck({ context }: EnsureCall, checks: readonly Item[]): Promise<string | undefined> {
  if (checks.length === 0) return undefined;
  const resources = resourcesOf(checks);
  const states = await reprobe(context, resources).catch(() => undefined);
  if (states === undefined) return undefined;

  for (const [i, check] of resources.entries()) {
    if (check.diff(states[i], unchanged).length === 0) continue;
    try {
      context.throwIfInterrupted();
      const writer = createWriter(context.session, [], () => {});
      await during(startWait(context, check), () => check.apply(writer, states[i], unchanged));
    } catch (error) {
      return ['TimedOut', 'CommandFailed', 'Refused'].includes(asKonvergeError(error).code) ? check.id : undefined;
    }
  }
  return undefined;
}
