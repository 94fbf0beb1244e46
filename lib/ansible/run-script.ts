import { spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { errorCode } from '../core/errors.ts';
import { maxInputMebibytes } from '../core/input-file.ts';
import type { TextProblem } from '../core/text.ts';

const timeoutMinutes = 5;

/** Tests the content too, because every file is executable on some file systems. */
export const isScript = (path: string, content: Buffer): boolean =>
  /^(?:2321|7f454c46)/.test(content.toString('hex', 0, 4)) && (statSync(path).mode & 0o111) !== 0;

/** Runs an inventory or password script, and returns its stdout. It may prompt on the terminal. */
export function runScript(path: string, args: readonly string[], cwd: string): Buffer | TextProblem {
  const { error, status, signal, stdout } = spawnSync(path, args, {
    cwd,
    stdio: ['inherit', 'pipe', 'inherit'],
    timeout: timeoutMinutes * 60_000,
    killSignal: 'SIGKILL',
    maxBuffer: maxInputMebibytes * 2 ** 20,
  });
  const fix = `run it by hand${args.length === 0 ? '' : ` with ${args.join(' ')}`}, and correct it`;
  if (error === undefined)
    return status === 0 ? stdout : { problem: `failed with ${signal ?? `exit code ${status}`}`, fix };
  const code = errorCode(error);
  if (code === 'ENOBUFS') return { problem: `printed more than the limit of ${maxInputMebibytes} MiB`, fix };
  if (code === 'ETIMEDOUT') return { problem: `did not finish in ${timeoutMinutes} minutes`, fix };
  return { problem: `cannot be started (${code})`, fix: 'check the interpreter in its first line' };
}
