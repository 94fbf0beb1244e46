// How `command`, `output` and `onChange` judge and repeat their scripts.

import { z } from 'zod';
import { badInput, KonvergeError } from '../core/errors.ts';
import { omitUndefined } from '../core/objects.ts';
import { type Script, sh } from '../script/sh.ts';
import type { CommandResult, WriteOptions, Writer } from './contract.ts';
import type { ExecOptions } from './exec-options.ts';

export interface AttemptOptions extends ExecOptions {
  /** Timeout of each attempt in seconds. Default: 300. */
  readonly timeout?: number;
  /** The exit codes of `run` that count as success. Default: [0]. */
  readonly okCodes?: readonly number[];
  /** How often `run` is repeated after another exit code. Default: 0. */
  readonly retries?: number;
  /** The seconds before each retry. Default: 5. */
  readonly delay?: number;
}

export const okCodesSchema = z.array(z.int().min(0).max(255)).min(1).optional();

const limitsSchema = z.object({
  okCodes: okCodesSchema,
  retries: z.int().min(0),
  delay: z.number().min(0).max(86_400),
});

/** Validates the options, and returns the function that runs a script with them. @throws BadInput */
export function withAttempts(
  title: string,
  { timeout, okCodes, retries = 0, delay = 5 }: AttemptOptions,
): (host: Writer, script: Script, options: WriteOptions) => Promise<CommandResult> {
  if (!limitsSchema.safeParse({ okCodes, retries, delay }).success) {
    throw badInput(`${title}: okCodes, retries or delay is not valid`, {
      fix: 'give okCodes as a list of exit codes from 0 to 255, retries as a whole number, and delay as 0 to 86400 seconds',
    });
  }

  return async (host, script, options) => {
    for (let retry = 1; ; retry++) {
      try {
        return await host.run(script, { ...options, ...omitUndefined({ timeout, okCodes }) });
      } catch (error) {
        if (!isCommandFailure(error) || retry > retries) throw error;
      }

      // The host waits, so that an interrupt ends the delay like any command.
      const { stdin: _input, ...withoutInput } = options;
      await host.run(sh`echo ${`failed; retry ${retry} of ${retries} in ${delay} s`}; sleep ${delay}`, {
        ...withoutInput,
        timeout: delay + 60,
      });
    }
  };
}

export const isCommandFailure = (error: unknown): error is KonvergeError =>
  error instanceof KonvergeError && error.code === 'CommandFailed';
