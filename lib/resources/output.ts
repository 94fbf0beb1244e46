import { commandFailed, type ErrorDetails, type KonvergeError } from '../core/errors.ts';
import { secret as hide } from '../core/secret.ts';
import { type Script, sh } from '../script/sh.ts';
import type { Resource } from './contract.ts';
import { parseOrThrow } from './parse.ts';
import { type ConditionState, conditionProbe } from './question.ts';

export interface OutputOptions<Out> {
  readonly run: Script;
  /** read-only; exit 0 = nothing is to be run. Without it `run` is run each time. */
  readonly unless?: Script;
  /** makes the outcome's `out` of what was printed; of a secret one it should return a Secret */
  readonly parse: (stdout: string) => Out;
  /** seconds; default 300 */
  readonly timeout?: number;
  /** what `run` prints is not shown live, and each line of it is masked wherever it turns up later */
  readonly secret?: boolean;
}

/**
 * `run` has been run, and the outcome's `out` is what it printed, parsed: a value that is made on the host.
 * Its `apply` throws CommandFailed when `parse` throws: what a program prints is its own affair.
 */
export function output<Out>(id: string, options: OutputOptions<Out>): Resource<ConditionState, Out> {
  const { run, unless, parse, timeout, secret = false } = options;
  const self: Resource<ConditionState, Out> = {
    kind: 'output',
    id,
    probe: conditionProbe(unless ?? sh`false`),
    // Without `unless` only the run itself tells that it was run.
    diff: (state, seen) => (state.yes || seen.changed(self) ? [] : [{ path: 'output', to: id }]),
    async apply(host) {
      const { stdout } = await host.run(run, {
        what: id,
        ...(timeout === undefined ? {} : { timeout }),
        ...(secret ? { secret } : {}),
      });
      const text = stdout.toString('utf8');
      if (secret) hide(text);
      return parseOrThrow(
        () => parse(text),
        // A parser may quote in its complaint what it was given.
        (cause) => notUnderstood(id, run, secret ? {} : { cause }),
      );
    },
  };
  return self;
}

const notUnderstood = (id: string, run: Script, details: ErrorDetails): KonvergeError =>
  commandFailed(`${id}: it was run, but nobody here understands what it printed`, {
    ...details,
    ran: run.text,
    fix: 'run that on the host and see what it prints: another version, a wrapper or a warning may be the reason',
    touched: true,
  });
