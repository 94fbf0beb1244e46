import { timedOut } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { CommandResult, WriteOptions, Writer } from '../contract.ts';
import { packageToolError } from './package-errors.ts';

/** The total time in seconds that a script waits for other package managers, such as unattended-upgrades. */
const lockTimeout = 600;
/** The command timeout in seconds. It allows for a slow mirror but ends a hung one. */
const commandTimeout = 1800;

/** The exit codes of `tools`. They must not overlap with those of the calling scripts. */
const failedCode = 64;
const busyCode = 65;

/**
 * Defines `tool TITLE COMMAND…`, which must wrap every command that takes an apt, dpkg, dnf or rpm lock. It waits until
 * no other process holds a lock, retries if it loses the race, and returns the command's exit code, with its stderr in
 * $stderr. `fail` then exits the script and reports that command.
 */
const tools: Script = sh`
buffer=$(mktemp) && exec 4>"$buffer" 5<"$buffer" && rm "$buffer" || exit
waited=0 failed=
holder() {
  while read -r _ kind _ access pid _; do
    if [ "$kind $access" != 'POSIX WRITE' ]; then continue; fi
    for lock in /var/lib/dpkg/lock-frontend /var/lib/dpkg/lock /var/lib/apt/lists/lock /var/cache/apt/archives/lock \
      /var/lib/rpm/.rpm.lock /usr/lib/sysimage/rpm/.rpm.lock; do
      [ -e "$lock" ] || continue
      for fd in /proc/"$pid"/fd/*; do if [ "$fd" -ef "$lock" ]; then describe_holder "$pid" "$lock"; return; fi; done
    done
  done </proc/locks
  for lock in /var/cache/dnf/*_lock.pid /var/lib/dnf/*_lock.pid; do
    if read -r pid <"$lock" || [ "$pid" ]; then if [ -d "/proc/$pid" ]; then describe_holder "$pid" "$lock"; return; fi; fi
  done 2>/dev/null
}
describe_holder() { read -r program <"/proc/$1/comm"; echo "process $1 ($program) holds $2"; }
tool() {
  title=$1; shift
  while :; do
    held=$(holder)
    if [ -z "$held" ]; then
      "$@" 2>&4 4>&- 5<&-
      code=$? stderr=$(cat <&5)
      if [ "$stderr" ]; then printf '%s\n' "$stderr" >&2; fi
      case "$code $stderr" in
        '0 '*) return 0 ;;
        '200 '* | *'Could not get lock'* | *'locked by another process'*) held='another process holds a lock' ;;
        *) failed="$title failed (exit $code)"; return "$code" ;;
      esac
    fi
    if [ "$waited" -ge ${lockTimeout} ]; then printf '%s\n' "$title: $held" >&2; exit ${busyCode}; fi
    sleep 2; waited=$((waited + 2))
  done
}
fail() { printf '%s\n' "$failed" >&2; exit ${failedCode}; }`;

/**
 * Runs a script that can use `tool` and `fail`.
 * @throws TimedOut with the lock holder; PackageMissing; CommandFailed for the command that failed
 */
export async function runTools(host: Writer, script: Script, options: WriteOptions): Promise<CommandResult> {
  const okCodes = [...(options.okCodes ?? [0]), failedCode, busyCode];
  const result = await host.run(lines(tools, script), { timeout: commandTimeout + lockTimeout, ...options, okCodes });
  if (result.code !== failedCode && result.code !== busyCode) return result;
  const stderr = result.stderr.toString().trim();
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
