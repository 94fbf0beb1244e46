import { commandFailed, type ErrorDetails } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import type { Script } from '../script/sh.ts';
import type { CommandResult, WriteOptions, Writer } from './contract.ts';
import { suggestFix } from './suggest-fix.ts';

/** The error for each exit code. Use 64–99, which avoids the codes of shells and of the tools that a script calls. */
export type ExitCodeErrors = Readonly<Record<number, ErrorDetails & { readonly message: string }>>;

/** The error of a step that has changed nothing. */
export const untouched = (message: string, fix: string): ExitCodeErrors[number] => ({ message, fix, touched: false });

/**
 * Runs a script whose exit code identifies the step that failed.
 * @throws CommandFailed with the message for that code, the script's stderr, and a fix if one is known
 */
export async function runWithExitCodes(
  host: Pick<Writer, 'run'>,
  script: Script,
  errors: ExitCodeErrors,
  options: WriteOptions,
): Promise<CommandResult> {
  const okCodes = [0, ...Object.keys(errors).map(Number)];
  const result = await host.run(script, { ...options, okCodes });
  const error = errors[result.code];
  if (error === undefined) return result;
  const output = redact(result.stderr.toString('utf8').trim());
  const { message, fix = suggestFix(output), ...details } = error;
  throw commandFailed(message, { ...details, ...(output && { said: output }), ...(fix && { fix }) });
}
