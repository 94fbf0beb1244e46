// Keeps the background processes of a script away from the shell's own output. See "Connections" in docs/internals.md.

import { hash } from 'node:crypto';
import type { StreamName } from '../session.ts';

/**
 * How the output of a frame's first script is forwarded. The others are always buffered.
 * - `live`: as it arrives, through pipes of its own.
 * - `transfer`: like `live`, but stdout is data of any size, which a relay must not read line by line. It ends only
 *   when every process has closed it.
 * - `buffered`: in blocks, through pipes that it shares with the others, which costs no process per script.
 */
export type Isolation = 'live' | 'transfer' | 'buffered';

/** Returns the number of groups that `isolate` makes of a frame's scripts. */
export const countGroups = (isolation: Isolation, scripts: number): number =>
  isolation !== 'buffered' && scripts > 1 ? 2 : 1;

/**
 * Runs the commands in groups, each with new pipes as its output, which relays forward to the shell's output. A group
 * ends early if a command leaves a process that holds the pipes. Besides the markers that `printResult` prints for the
 * exit code in `$konverge_code`, the output of a group contains these:
 * - `MARKER:cut;` follows the last result. Further bytes are from background processes.
 * - `MARKER:held PID NAME;` names a process that still holds the pipes.
 * - `MARKER:end;` follows once the relays have exited.
 */
export function isolate(
  marker: string,
  commands: readonly string[],
  printResult: string,
  isolation: Isolation,
): string {
  // A relay has this in its arguments, which every user can read, so it must not reveal the marker.
  const stopWord = hash('sha256', marker).slice(0, 32);
  const stopPattern = `${stopWord}[;]`;
  const runGroup = (group: readonly string[], relays: Relays, stopSuffix: string): readonly string[] => {
    if (group.length === 0) return [];
    const body = [
      `konverge_suffix='${stopSuffix}'; konverge_read_newest`,
      ...group.map((command) => `${command}\nkonverge_next`),
      'konverge_end_group',
    ];
    return [withRelays(body.join('\n'), relays), printToBoth(`${marker}:end;`)];
  };
  const liveCount = isolation === 'buffered' ? 0 : 1;
  const live = liveRelay(stopPattern);
  const buffered = `exec sed '/${stopPattern}/q'`;
  return [
    defineFindHolder,
    // Empty quotes keep the marker out of the output of a script that lists the shell's functions.
    defineGroupSteps(marker, stopWord, printResult).replaceAll(marker, `${marker.slice(0, 1)}''${marker.slice(1)}`),
    ...runGroup(
      commands.slice(0, liveCount),
      { stdout: isolation === 'transfer' ? 'exec cat' : live, stderr: live },
      ';\n',
    ),
    // The sed of BusyBox reads one line ahead.
    ...runGroup(commands.slice(liveCount), { stdout: buffered, stderr: buffered }, ';\n\n'),
  ].join('\n');
}

/**
 * Defines `konverge_next`, which follows each command, and `konverge_end_group`. A process that has just been started
 * may not have made its redirections yet, so it is reported only if it keeps the pipes for a moment. SIGPIPE from one
 * relay that has exited must not keep the stop word from the other.
 */
const defineGroupSteps = (marker: string, stopWord: string, printResult: string): string => `konverge_next() {
  konverge_code=$? konverge_first=$konverge_newest
  konverge_find_holder || konverge_holder=
  ${printResult}
  [ -z "$konverge_holder" ] || konverge_end_group
}
konverge_end_group() {
  trap '' PIPE; ${printToBoth(`${marker}:cut;`)}
  for konverge_pause in 0.01 0.04 0.15; do
    [ "$konverge_holder" ] || break
    sleep $konverge_pause; konverge_newest=$konverge_first
    konverge_find_holder || konverge_holder=
  done
  if [ "$konverge_holder" ] && read -r konverge_name <"$konverge_holder/comm"; then
    printf '${marker}:held %s %s;' "\${konverge_holder#/proc/}" "$konverge_name"
  fi
  printf ${stopWord}%s "$konverge_suffix"; printf ${stopWord}%s "$konverge_suffix" >&2
  exit
}`;

/** The command that forwards each stream. */
type Relays = Readonly<Record<StreamName, string>>;

const printToBoth = (format: string): string => `printf '${format}'; printf '${format}' >&2`;

/**
 * Only the shell of `body` has the new pipes as its descriptors 1 and 2. `exec` keeps no copy of a descriptor, so a
 * background process inherits neither the shell's output nor the host lock (descriptor 9).
 */
const withRelays = (body: string, relays: Relays): string => `{ exec 9>&- 5>&1 >/dev/null
{ exec 2>&1 >&5 5>&-
${body}
} | { exec 5>&- >&2; ${relays.stderr}; }
} | { exec 9>&-; ${relays.stdout}; }`;

/**
 * Forwards its input at once, until a line matches. tee writes to stdout first, so by then that line has been
 * forwarded. Later input is discarded, which saves a background process from SIGPIPE. If the connection is lost, tee
 * exits without a match, and the script gets SIGPIPE as it would without a relay.
 */
const liveRelay = (stopPattern: string): string => `exec 6<&0 7>&1 >/dev/null 2>&1
  { read -r pid _ </proc/self/stat; echo "$pid"; exec tee /proc/self/fd/8 8>&1 >&7; } |
  { exec 7>&-; read -r pid && grep -q '${stopPattern}' && kill -9 "$pid" && { { read -r _ && exec cat; } <&6 & }; }`;

/** Above this number of new process ids, it is faster to list /proc. */
const maxNewPids = 500;

/**
 * Defines `konverge_find_holder`, which succeeds if another process has this shell's stdout or stderr, and sets
 * `$konverge_holder` to its directory in /proc. It starts no process, and looks only at those that were started since
 * the last `konverge_read_newest`. The fifth field of /proc/loadavg is the newest process id; see proc(5). Every script
 * is a new process, so an id that has not grown has wrapped around or is simulated.
 */
const defineFindHolder = `konverge_read_newest() { read -r _ _ _ _ konverge_newest </proc/loadavg || konverge_newest=0; } 2>/dev/null
konverge_holds() {
  konverge_holder=$1
  [ -d "$1" ] && ! [ "$1" -ef /proc/self ] || return
  [ "$1/fd/1" -ef /proc/self/fd/1 ] || [ "$1/fd/2" -ef /proc/self/fd/2 ] ||
    [ "$1/fd/1" -ef /proc/self/fd/2 ] || [ "$1/fd/2" -ef /proc/self/fd/1 ]
}
konverge_find_holder() {
  konverge_pid=$konverge_newest
  konverge_read_newest
  while [ "$konverge_newest" -gt "$konverge_pid" ] && [ "$konverge_newest" -le $((konverge_pid + ${maxNewPids})) ]; do
    while [ "$konverge_pid" -lt "$konverge_newest" ]; do
      konverge_pid=$((konverge_pid + 1))
      ! konverge_holds "/proc/$konverge_pid" || return 0
    done
    konverge_read_newest
    [ "$konverge_newest" != "$konverge_pid" ] || return 1
  done
  for konverge_pid in /proc/[0-9]*; do ! konverge_holds "$konverge_pid" || return 0; done
  return 1
}`;
