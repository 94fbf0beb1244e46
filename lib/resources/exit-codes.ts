import { commandFailed } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import type { Script } from '../script/sh.ts';
import type { CommandResult, WriteOptions, Writer } from './contract.ts';
import { suggestFix } from './suggest-fix.ts';

/** The error to throw for one exit code of a script. */
export interface ExitCodeError {
  readonly message: string;
  readonly ran?: string;
  readonly fix?: string;
  /** Whether the host may have changed. Omit it if that is unknown. */
  readonly touched?: boolean;
}

/** Errors by exit code. Use 64–99, which avoids the codes of shells and of the tools that the script calls. */
export type ExitCodeErrors = Readonly<Record<number, ExitCodeError>>;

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
  const fix = error.fix ?? suggestFix(output);
  throw commandFailed(error.message, {
    ...(output === '' ? {} : { said: output }),
    ...(error.ran === undefined ? {} : { ran: error.ran }),
    ...(fix === undefined ? {} : { fix }),
    ...(error.touched === undefined ? {} : { touched: error.touched }),
  });
}
