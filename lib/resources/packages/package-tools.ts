import { commandFailed, KonvergeError, refused, timedOut } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { CommandResult, WriteOptions, Writer } from '../contract.ts';
import { suggestFix } from '../suggest-fix.ts';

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

/** Builds the error for a failed package tool. `title` is a line such as `dpkg --configure -a failed (exit 1)`. */
export function packageToolError(title: string, output: string): KonvergeError {
  const missing = /^No match for argument: (\S+)/m.exec(output)?.[1];
  if (missing !== undefined && !title.startsWith('sshd ')) return packageMissing(missing, undefined, [], output);
  const command = title.replace(/ failed \(exit \d+\)$/, '');
  return commandFailed(title, {
    ran: command,
    said: output,
    fix: suggestPackageFix(output) ?? `run \`${command}\` on the host, correct what it reports, then run again`,
  });
}

function suggestPackageFix(output: string): string | undefined {
  for (const [pattern, fix] of packageFixes) {
    const match = pattern.exec(output)?.[0];
    if (match !== undefined) return match.replace(pattern, fix);
  }
  return suggestFix(output);
}

/**
 * Since apt 3 (Debian 13), signature algorithms have cut-off dates: 2026-02-01 for SHA-1 and OpenPGP v3. pkgs.k8s.io
 * still has v3 signatures for minor versions without a recent release:
 * https://github.com/kubernetes/release/issues/3869
 */
export const outdatedSignature = 'not considered secure since';
export const outdatedSignatureFix =
  'use a newer version, whose repository has a current signature; or copy /usr/share/apt/default-sequoia.config to /etc/crypto-policies/back-ends/apt-sequoia.config and set a later cut-off date in it';

/** Fixes for known errors of apt, dpkg, dnf 4 and dnf5. `$1` and `$2` refer to capture groups. */
const packageFixes: readonly (readonly [RegExp, string])[] = [
  [
    /OpenSSL version mismatch/,
    'this host accepts no new SSH login: from an open session or the console, run `dnf upgrade openssh-server` with a repository that has it, or `dnf history undo last`',
  ],
  [
    /filtered out by exclude filtering for argument: (\S+)|Argument '([^']*)' matches only excluded packages/,
    'remove the exclude for $1$2 from dnf.conf, its repository or dnf versionlock',
  ],
  [
    /Malformed [^\n]*?(\/\S+)|Parsing file "?([^"\s]+)/,
    'correct $1$2; no package can be installed on this host until then',
  ],
  [
    /list of sources could not be read|contains no section headers/,
    'correct the repository file named in the output; no package can be installed on this host until then',
  ],
  [
    /error processing package (\S+)|scriptlet failed|Error in \S+ scriptlet/,
    'correct the error from the package script ($1), then run again',
  ],
  [
    /unmet dependencies|nothing provides|conflicting requests|held broken packages/,
    'choose compatible versions, or release the held or excluded packages',
  ],
  [new RegExp(outdatedSignature), outdatedSignatureFix],
  [
    /EXPKEYSIG|Expired on \d{4}-/,
    "a repository's key has expired: install the extended key from its publisher (`npx konverge site` renews the Kubernetes key)",
  ],
  [
    /Failed to fetch|Cannot download|Could not resolve|Failed to download|Cannot prepare internal mirrorlist/,
    'check that the host can reach its package repositories (DNS, proxy, firewall), then run again',
  ],
  [/NO_PUBKEY|is not signed|GPG check FAILED/, 'import the signing key, or use a repository whose key the host trusts'],
];

export const ambiguousPackage = (name: string, providers: readonly string[]): KonvergeError =>
  refused(`${name} is a virtual package with several providers: ${providers.toSorted().join(', ')}`, {
    touched: false,
    fix: 'install one of them by its own name',
  });

/** @param output the output of the metadata refresh, which often shows an unreachable repository as the cause */
export function packageMissing(
  name: string,
  pin: string | undefined,
  available: readonly string[],
  output = '',
): KonvergeError {
  const isUnknown = available.length === 0;
  const desired = pin === undefined ? name : `${name} ${pin}`;
  const detail = isUnknown ? 'unknown package' : `available versions are ${available.slice(0, 8).join(', ')}`;
  return new KonvergeError('PackageMissing', `no repository on this host provides ${desired}: ${detail}`, {
    touched: false,
    ...(output === '' ? {} : { said: output }),
    fix: isUnknown
      ? `configure the repository that provides ${name} (packageRepo), and check that the host can reach it`
      : `use one of these versions, or configure the repository that provides ${desired}`,
  });
}
