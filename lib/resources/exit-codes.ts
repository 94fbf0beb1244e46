import { commandFailed } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import type { Script } from '../script/sh.ts';
import type { CommandResult, WriteOptions, Writer } from './contract.ts';
import { suggestFix } from './suggest-fix.ts';

/** What it means that a script ended with a certain exit code. */
export interface ExitCodeError {
  readonly message: string;
  readonly ran?: string;
  readonly fix?: string;
  /** default: not known */
  readonly touched?: boolean;
}

/** Exit codes of the script's own making: 64–99, clear of those of the tools it calls and of shells. */
export type ExitCodeErrors = Readonly<Record<number, ExitCodeError>>;

/**
 * Runs a script that says by its exit code how far it came.
 * @throws CommandFailed with the stage's message, what was said, and a mend where one is known
 */
export async function runWithExitCodes(
  host: Pick<Writer, 'run'>,
  script: Script,
  stages: ExitCodeErrors,
  options: WriteOptions,
): Promise<CommandResult> {
  const okCodes = [0, ...Object.keys(stages).map(Number)];
  const result = await host.run(script, { ...options, okCodes });
  const stage = stages[result.code];
  if (stage === undefined) return result;
  const said = redact(result.stderr.toString('utf8').trim());
  const fix = stage.fix ?? suggestFix(said);
  throw commandFailed(stage.message, {
    ...(said === '' ? {} : { said }),
    ...(stage.ran === undefined ? {} : { ran: stage.ran }),
    ...(fix === undefined ? {} : { fix }),
    ...(stage.touched === undefined ? {} : { touched: stage.touched }),
  });
}
