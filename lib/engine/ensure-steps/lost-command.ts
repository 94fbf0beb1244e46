// Decides what follows an apply that has lost its connection. See "Connections" in docs/internals.md.

import { asKonvergeError, connectionLost, type KonvergeError } from '../../core/errors.ts';
import { failsNow, fault, toDetails } from '../../core/faults.ts';
import { type AnyResource, effectOf, type Outcome } from '../../resources/contract.ts';
import { lostFailure } from '../../resources/incomplete-output.ts';
import { traitsOf } from '../../resources/traits.ts';
import { forResource } from '../fault-scope.ts';
import type { LostCommand } from '../writer.ts';

/** The exit code of a script that SIGPIPE has ended, because it printed after the loss. */
const brokenPipeCode = 141;

/**
 * Fails for an exit code that another attempt would hide: the probe shows nothing to do, or a handler has failed and may
 * have rolled its files back. @throws CommandFailed
 */
export function assertNoFailure(resource: AnyResource, lost: LostCommand, differs: boolean): void {
  const { what, code = 0, isOkCode } = lost;
  if (code === 0 || code === brokenPipeCode || effectOf(resource) !== 'change') return;
  // A script that has its own code for a failed step also reports a broken pipe with it.
  if ((differs || isOkCode === true) && traitsOf(resource).isHandler !== true) return;
  throw lostFailure(what, code);
}

/** For a user's script whose check passes, but whose result was not seen. @throws `error`, unless the fault is lifted */
export function reportUnknownResult(resource: AnyResource, error: KonvergeError): void {
  // A handler's probe reads a record that only its success writes.
  if (traitsOf(resource).isHandler === true) return;

  const unknown = fault('result-unknown', {
    message: `the result of ${resource.id} was lost with the connection`,
    fix: 'its `unless` passes, so check its effect on the host; if it is meant to end the connection, accept result-unknown',
  });
  if (forResource(resource, () => failsNow(unknown))) throw error.with({ ...toDetails(unknown), touched: true });
}

/** The outcome of an apply that has converged but not returned. Only a role that needs the value fails. */
export function outcomeWithoutValue({ kind, id }: AnyResource): Outcome<unknown> {
  const get = (): never => {
    throw connectionLost(`the result of ${kind} ${id} was lost with the connection; its command may have run`, {
      fix: 'check its effect on the host; to get the result, undo that and run again',
      touched: true,
    });
  };
  return Object.defineProperty({ status: 'changed', out: undefined } as const, 'out', { get, enumerable: false });
}

/** For a value that a role can do without. A lost one is not enumerable. */
export const outUnlessLost = <Out>(outcome: Outcome<Out>): Out | undefined => ({ ...outcome }).out;

/** For work that is safe to repeat. */
export const repeatAfterLoss = <T>(work: () => Promise<T>): Promise<T> =>
  work().catch((error: unknown) => (asKonvergeError(error).code === 'ConnectionLost' ? work() : Promise.reject(error)));
