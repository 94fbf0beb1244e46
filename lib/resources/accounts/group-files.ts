// What stays behind when a group is removed.

import { type Script, sh } from '../../script/sh.ts';
import type { UserTable } from './account-findings.ts';

const systemDirs = ['/proc', '/sys', '/dev', '/run', '/usr/include', '/usr/lib', '/usr/share', '/usr/src'];

/** Starts a find(1) whose tests follow. It searches only the top levels, because a whole host can take hours. */
const search: Script = sh`timeout 10 find / -maxdepth 4 ${systemDirs.flatMap((dir) => ['-path', dir, '-prune', '-o'])}`;

/**
 * Prints up to three paths of a group. `gid` is a shell word, and `skipped` a test of find(1) for paths that are left out
 * with their contents.
 */
export const findFilesOf = (gid: Script, skipped?: Script): Script =>
  sh`${search} ${skipped === undefined ? sh`` : sh`${skipped} -prune -o`} -group ${gid} -print -prune 2>/dev/null | head -n 3`;

/** The text of the note `group-files-kept`. */
export const describeKeptFiles = (group: string, gid: number, paths: readonly string[]): string =>
  `the files of ${group}, such as ${paths.join(', ')}, keep gid ${gid}, and the next group with that gid will own them; give them another group with attributes(), or remove them with absent()`;

/** Prints `NAME UID GID` for each of these users whose primary group userdel(8) would also remove. */
const listOwnGroups = (names: readonly string[]): Script =>
  sh`! grep -qiE '^[[:space:]]*USERGROUPS_ENAB[[:space:]]+"?yes' /etc/login.defs || printf '%s\n' ${names} | awk -F : '
  FILENAME == "/etc/passwd" { uid[$1] = $3; gid[$1] = $4; users[$4]++; next }
  FILENAME == "/etc/group" { if ($3 == gid[$1] && users[$3] == 1 && ($4 == "" || $4 == $1)) has_own[$1]; next }
  $1 in has_own { print $1, uid[$1], gid[$1] }' /etc/passwd /etc/group -`;

/** Finds `own-group GID` if userdel(8) would also remove the user's primary group. */
export const printOwnGroups: UserTable = (names) =>
  sh`{ ${listOwnGroups(names)}; } | while read -r name _ gid; do echo "$name:own-group $gid"; done`;

/**
 * Finds `group-file PATH` if that group has a file that is neither the user's nor in a directory of the user. find(1)
 * lists a directory right before its contents, so `last_own` is the only one that a path can be in.
 */
export const printGroupFiles: UserTable = (names) => sh`owners=$(${listOwnGroups(names)}) && [ "$owners" ] || exit 0
tests=$(printf '%s\n' "$owners" | while read -r _ uid gid; do echo "-user $uid -o -group $gid -o"; done)
# shellcheck disable=SC2086 # The tests are split into their words.
{ printf '%s\n\n' "$owners"; ${search} '(' \${tests%-o} ')' -exec stat -c '%u %g %n' {} +; } | awk '
  function is_in_own(uid) { return (uid in last_own) && index(path "/", last_own[uid]) == 1 }
  !is_searching { if (NF) { user_of[$3] = $1; uid_of[$3] = $2 } else is_searching = 1; next }
  { path = substr($0, length($1 $2) + 3) }
  !is_in_own($1) { last_own[$1] = path "/" }
  ($2 in user_of) && !is_in_own(uid_of[$2]) { print user_of[$2] ":group-file " path; delete user_of[$2] }'`;
