import { commandFailed, type ErrorDetails } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import type { Script } from '../script/sh.ts';
import type { CommandResult, WriteOptions, Writer } from './contract.ts';
import { suggestFix } from './suggest-fix.ts';
import { suggestTransferFix } from './transfers/failures.ts';
import { withoutProgress } from './transfers/retry.ts';

/** The error for each exit code. Use 64–99, which avoids the codes of shells and of the tools that a script calls. */
export type ExitCodeErrors = Readonly<Record<number, ExitCodeError>>;

interface ExitCodeError extends ErrorDetails {
  readonly message: string;
  /** The step downloads something. If the connection or the server failed, the fix for that replaces `fix`. */
  readonly isTransfer?: boolean;
}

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
  const output = redact(withoutProgress(result.stderr.toString('utf8')).trim());
  const { message, isTransfer = false, ...details } = error;
  const fix = (isTransfer ? suggestTransferFix(output) : undefined) ?? details.fix ?? suggestFix(output);
  throw commandFailed(message, { ...details, ...(output && { said: output }), ...(fix && { fix }) });
}
