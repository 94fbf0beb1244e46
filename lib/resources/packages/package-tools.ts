import { timedOut } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import type { CommandResult, Reader, WriteOptions, Writer } from '../contract.ts';
import { defineRetry, withoutProgress } from '../transfers/retry.ts';
import { packageToolError } from './package-errors.ts';
import { useProxyExceptions } from './proxy-exceptions.ts';

/** The total time in seconds that a script waits for other package managers, such as unattended-upgrades. */
const lockTimeout = 600;
/** The command timeout in seconds. It allows for a slow mirror but ends a hung one. */
const commandTimeout = 1800;

/** The exit codes of package-tools.sh. They must not overlap with those of the calling scripts. */
const failedCode = 64;
const busyCode = 65;

/**
 * Defines `tool TITLE COMMAND…`, which must wrap every command that takes an apt, dpkg, dnf or rpm lock. It waits until
 * no other process holds a lock, retries if it loses the race or a download fails, and returns the command's exit code,
 * with its stderr in $stderr. `fail` then exits the script and reports that command.
 */
const defineTools = shellFile(new URL('./package-tools.sh', import.meta.url));

/**
 * Runs a script that can use `tool` and `fail`.
 * @throws TimedOut with the lock holder; PackageMissing; CommandFailed for the command that failed
 */
export async function runTools(host: Reader, script: Script, options: WriteOptions): Promise<CommandResult> {
  const okCodes = [...(options.okCodes ?? [0]), failedCode, busyCode];
  const withTools = lines(defineRetry(), defineTools(), sh`begin_tools ${lockTimeout}`, useProxyExceptions, script);
  const result = await host.run(withTools, { timeout: commandTimeout + lockTimeout, ...options, okCodes });
  if (result.code !== failedCode && result.code !== busyCode) return result;
  const stderr = withoutProgress(result.stderr.toString()).trim();
  const lastLine = stderr.lastIndexOf('\n') + 1;
  const summary = stderr.slice(lastLine);
  if (result.code === busyCode) {
    throw timedOut(`timed out after ${lockTimeout / 60} minutes waiting to run ${summary}`, {
      fix: 'wait for that process to finish, or stop it if it is hung, then run again',
    });
  }
  throw packageToolError(summary, redact(`${stderr.slice(0, lastLine)}${result.stdout.toString()}`.trim()));
}

/** Wraps a Writer so that all its scripts can use `tool` and `fail`. */
export const withPackageTools = (host: Writer): Pick<Writer, 'run'> => ({
  run: (script, options = {}) => runTools(host, script, options),
});
