import { type KonvergeError, timedOut } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { CommandResult, WriteOptions, Writer } from '../contract.ts';
import { toolFailed } from './package-errors.ts';

/** Seconds that one script waits in all for the package managers of others (unattended-upgrades, a colleague's dnf). */
const patience = 600;
/** Seconds: a slow mirror is normal, a hung one is not. */
const longest = 1800;

/** What a script with `tools` exits with, clear of the stages' own codes. */
const failedCode = 64;
const busyCode = 65;

/**
 * Defines `tool TITLE COMMAND…`, by which every program that takes a lock of apt, dpkg, dnf or rpm is run: it begins when nobody
 * else holds one, begins anew when another one was quicker, and returns the program's exit code. `fail` then ends the
 * script in the name of that program.
 */
const tools: Script = sh`
words=$(mktemp) && exec 4>"$words" 5<"$words" && rm "$words" || exit
waited=0 failed=
holder() {
  while read -r _ kind _ way pid _; do
    if [ "$kind $way" != 'POSIX WRITE' ]; then continue; fi
    for lock in /var/lib/dpkg/lock-frontend /var/lib/dpkg/lock /var/lib/apt/lists/lock /var/cache/apt/archives/lock \
      /var/lib/rpm/.rpm.lock /usr/lib/sysimage/rpm/.rpm.lock; do
      [ -e "$lock" ] || continue
      for open in /proc/"$pid"/fd/*; do if [ "$open" -ef "$lock" ]; then named "$pid" "$lock"; return; fi; done
    done
  done </proc/locks
  for lock in /var/cache/dnf/*_lock.pid /var/lib/dnf/*_lock.pid; do
    if read -r pid <"$lock" || [ "$pid" ]; then if [ -d "/proc/$pid" ]; then named "$pid" "$lock"; return; fi; fi
  done 2>/dev/null
}
named() { read -r program <"/proc/$1/comm"; echo "process $1 ($program) holds $2"; }
tool() {
  title=$1; shift
  while :; do
    held=$(holder)
    if [ -z "$held" ]; then
      "$@" 2>&4 4>&- 5<&-
      code=$? said=$(cat <&5)
      if [ "$said" ]; then printf '%s\n' "$said" >&2; fi
      case "$code $said" in
        '0 '*) return 0 ;;
        '200 '* | *'Could not get lock'* | *'locked by another process'*) held='somebody else holds a lock' ;;
        *) failed="$title failed (exit $code)"; return "$code" ;;
      esac
    fi
    if [ "$waited" -ge ${patience} ]; then printf '%s\n' "$title: $held" >&2; exit ${busyCode}; fi
    sleep 2; waited=$((waited + 2))
  done
}
fail() { printf '%s\n' "$failed" >&2; exit ${failedCode}; }`;

/**
 * Runs a script that may say `tool` and `fail`.
 * @throws TimedOut naming who holds the lock; PackageMissing; CommandFailed in the name of the program that failed
 */
export async function runTools(host: Writer, script: Script, options: WriteOptions): Promise<CommandResult> {
  const okCodes = [...(options.okCodes ?? [0]), failedCode, busyCode];
  const result = await host.run(lines(tools, script), { timeout: longest + patience, ...options, okCodes });
  if (result.code !== failedCode && result.code !== busyCode) return result;
  const said = result.stderr.toString().trim();
  const last = said.lastIndexOf('\n') + 1;
  if (result.code === busyCode) throw busy(said.slice(last));
  throw toolFailed(said.slice(last), redact(`${said.slice(0, last)}${result.stdout.toString()}`.trim()));
}

const busy = (holding: string): KonvergeError =>
  timedOut(`waited ${patience / 60} minutes in vain to run ${holding}`, {
    fix: 'let that process end (or end it, when it hangs), then run again',
  });

/** The same host, every script of which may say `tool` and `fail`. */
export const toolsOf = (host: Writer): Pick<Writer, 'run'> => ({
  run: (script, options = {}) => runTools(host, script, options),
});
