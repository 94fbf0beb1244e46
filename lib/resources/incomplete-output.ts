// Messages about output that a command's result does not contain.

import { commandFailed, type KonvergeError } from '../core/errors.ts';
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

/** @param leftover - see `CommandResult` */
export const leftoverNote = (what: string, leftover: string): string =>
  `${what} left ${leftover} running, whose output is discarded; redirect it (\`PROGRAM >LOG 2>&1 &\`), or run it as a systemd unit`;
