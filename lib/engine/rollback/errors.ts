// Adds the result of a rollback to the error that has caused it.

import { isUnreachable, KonvergeError } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { earlierChanges } from '../../report/event-lines.ts';
import { appendCause } from '../../report/failure.ts';
import { withoutRestoredFiles } from '../../resources/services/service-apply.ts';

/** The titles of resources. */
export interface RollbackScope {
  /** Empty if all changes were made by an interrupted run. */
  readonly restored: readonly string[];
  /** What a service of the group has loaded, although it is not in the group. */
  readonly kept: readonly string[];
  readonly hasEarlierChanges: boolean;
  /** The id of a check that passed before the change, and fails after the rollback. */
  readonly failingCheck?: string | undefined;
}

export function rolledBackError(error: KonvergeError, host: string, scope: RollbackScope): KonvergeError {
  const { restored, kept, hasEarlierChanges, failingCheck } = scope;
  const changes = [...restored, ...(hasEarlierChanges || restored.length === 0 ? [earlierChanges] : [])].join(', ');
  const exception = kept.length === 0 ? '' : `, but not ${kept.join(', ')}`;
  // The host has answered again.
  const code = isUnreachable(error, host) ? 'CommandFailed' : error.code;
  const damage =
    failingCheck === undefined ? '' : `; a check that passed before the change still fails: ${failingCheck}`;
  const cause = new KonvergeError(code, withoutRestoredFiles(error.message), error.details);
  return withOutcome(cause, `rolled back ${changes}${exception}${damage}`);
}

export const failedRollbackError = (error: KonvergeError, output: string): KonvergeError =>
  withOutcome(error, 'the rollback failed too', {
    said: [error.details.said, 'The rollback:', output].filter(Boolean).join('\n'),
  });

export const unreachedError = (error: KonvergeError, deadlineSeconds: number | undefined): KonvergeError =>
  withOutcome(
    error,
    deadlineSeconds === undefined
      ? 'not rolled back yet: the next run repeats the checks'
      : `the host rolls back by itself ${deadlineSeconds} s after the change`,
  );

function withOutcome(error: KonvergeError, outcome: string, { said }: { readonly said?: string } = {}): KonvergeError {
  // The first line is the headline.
  const [headline = '', ...rest] = error.message.split('\n');
  const message = [`${appendCause(headline, error.details)}; ${outcome}`, ...rest].join('\n');
  return new KonvergeError(error.code, message, {
    ...error.details,
    ...omitUndefined({ said }),
    touched: true,
    statesImpact: true,
  });
}
