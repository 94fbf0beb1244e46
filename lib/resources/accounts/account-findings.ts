// Accounts that the shadow tools cannot change, and users who cannot work although their entry is as declared.

import { type KonvergeError, refused } from '../../core/errors.ts';
import { fault } from '../../core/faults.ts';
import { type Script, sh } from '../../script/sh.ts';
import { findingsAfter } from '../findings.ts';
import type { Remark } from '../note-ids.ts';
import { getent, type UserEntry } from './entries.ts';
import { firstRegularUid, type UserOptions } from './user-plan.ts';

/** Prints findings for any number of users at once, each on a line `NAME:FINDING`. It runs in a subshell. */
export type UserTable = (names: readonly string[]) => Script;

/** Prints `DATABASE NAME` for each entry on stdin that comes from another NSS source than /etc, such as LDAP. */
export const selectExternal = (database: 'passwd' | 'group'): Script =>
  sh`awk -F : -v database=${database} 'BEGIN { while ((getline <("/etc/" database)) > 0) is_local[$1] }
  NF && !($1 in is_local) { print database, $1 }'`;

/** Like `selectExternal`, for the accounts with these names or ids. */
export const printExternal = (database: 'passwd' | 'group', keys: readonly string[]): Script =>
  keys.length === 0 ? sh`` : sh`{ ${getent(database, keys)}; } | ${selectExternal(database)}`;

/** Refuses a change to the first of `names` that `printExternal` has found. */
export function externalError(
  database: 'passwd' | 'group',
  names: readonly string[],
  findings: readonly string[],
): KonvergeError | undefined {
  const name = findingsAfter(database, findings).find((each) => names.includes(each));
  if (name === undefined) return undefined;
  return refused(`the ${database === 'passwd' ? 'user' : 'group'} ${name} is not in /etc/${database}`, {
    fix: 'make this change where the account comes from, such as LDAP; /etc/nsswitch.conf lists the sources',
  });
}

/** Defines `belongs_to_root PATH`, which follows links. For root, it starts no process. */
export const defineBelongsToRoot: Script = sh`belongs_to_root() {
  if [ -O / ]; then [ -O "$1" ]; else [ "$(stat -L -c %u "$1")" = 0 ]; fi
}`;

/** Finds `no-shell`, `home-of-root` and `expired`, as far as they hold. */
export const printObstacles: UserTable = (names) => sh`entries=$(${getent('passwd', names)}) && [ "$entries" ] || exit 0
${defineBelongsToRoot}
printf '%s\n' "$entries" | while IFS=: read -r name _ _ _ _ home shell; do
  [ -x "\${shell:-/bin/sh}" ] || printf '%s:no-shell\n' "$name"
  ! belongs_to_root "$home" || printf '%s:home-of-root\n' "$name"
done
{ ${getent('shadow', names)}; } | awk -F : -v now="$(date +%s)" '$8 > 0 && $8 * 86400 <= now { print $1 ":expired" }'`;

export const deniesLogin = (shell: string): boolean => /\/(nologin|false)$/.test(shell);

/** `findings` is the output of `printObstacles`. */
export function describeObstacles(
  entry: UserEntry | undefined,
  { createHome, locked, shell: declaredShell }: UserOptions,
  findings: readonly string[],
): readonly Remark[] {
  if (entry === undefined || deniesLogin(entry.shell)) return [];
  const { name, uid, shell, home } = entry;
  const notes: Remark[] = [];
  if (findings.includes('no-shell') && shell !== '/nonexistent') {
    const [message, fix] = [
      `${name} cannot log in, because the shell ${shell} is not installed`,
      'install it with pkg()',
    ];
    notes.push(
      shell === declaredShell
        ? fault('user-shell-missing', { message, fix })
        : { id: 'user-shell-missing', text: `${message}; ${fix}` },
    );
  }
  if (findings.includes('expired') && locked !== true)
    notes.push({
      id: 'user-expired',
      text: `${name} cannot log in, because the account has expired; run chage -E -1 ${name}, or set locked: true`,
    });
  if (findings.includes('home-of-root') && uid >= firstRegularUid && createHome !== false)
    notes.push({
      id: 'home-owned-by-root',
      text: `the home of ${name}, ${home}, belongs to root; set its owner with directory(), or set createHome: false`,
    });
  return notes;
}
