// Messages about output that a command's result does not contain.

import { commandFailed, connectionLost, type KonvergeError } from '../core/errors.ts';
import type { Script } from '../script/sh.ts';
import type { CommandResult } from './contract.ts';

/** Makes reading a truncated stdout an error, because an apply would take its end for the whole. */
export function guardTruncatedStdout(result: CommandResult, what: string, script: Script): CommandResult {
  if (result.truncated !== true) return result;
  return {
    ...result,
    get stdout(): Buffer {
      throw truncatedOutputError(what, script);
    },
  };
}

const truncatedOutputError = (what: string, script: Script): KonvergeError =>
  commandFailed(`${what} ran to its end, but printed more than 64 MiB, which is too much to return`, {
    ran: script.text,
    fix: 'send the output to a file on the host, or filter it there',
    touched: true,
  });

/** Makes reading an output that was lost with the connection an error, because an apply would take it for empty. */
export const guardLostStdout = (result: CommandResult, what: string): CommandResult => ({
  ...result,
  get stdout(): Buffer {
    throw connectionLost(`${what} may have run (exit ${result.code}), but its output was lost with the connection`, {
      fix: lostCommandFix,
    });
  },
});

export const lostCommandFix = 'check its effect on the host, then run again';

export const lostFailure = (what: string, code: number): KonvergeError =>
  commandFailed(`${what} failed (exit ${code}) and may have run in part; its output was lost with the connection`, {
    fix: lostCommandFix,
    touched: true,
  });

/** For output that an apply can do without. */
export const stdoutUnlessLost = (result: CommandResult): string =>
  'isOutputLost' in result ? '' : result.stdout.toString();

/** @param leftover - see `CommandResult` */
export const leftoverNote = (what: string, leftover: string): string =>
  `${what} left ${leftover} running, whose output is discarded; redirect it (\`PROGRAM >LOG 2>&1 &\`), or run it as a systemd unit`;
