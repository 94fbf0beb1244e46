// Accounts that the shadow tools cannot change, and users who cannot work although their entry is as declared.

import { type KonvergeError, refused } from '../../core/errors.ts';
import { fault } from '../../core/faults.ts';
import { type Script, sh } from '../../script/sh.ts';
import { findingsAfter } from '../findings.ts';
import type { Remark } from '../note-ids.ts';
import { getent, type UserEntry } from './entries.ts';
import { firstRegularUid, type UserOptions } from './user-plan.ts';

/** Prints `DATABASE NAME` for each of these accounts that comes from another NSS source than /etc, such as LDAP. */
export const printExternal = (database: 'passwd' | 'group', keys: readonly string[]): Script =>
  sh`{ ${getent(database, keys)}; } | while IFS=: read -r name _; do
  cut -d : -f 1 /etc/${database} | grep -qxF -- "$name" || printf '%s %s\n' ${database} "$name"
done`;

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

/** Prints `no-shell`, `home-of-root` and `expired`, as far as they hold. */
export const printObstacles = (name: string): Script => sh`
entry=$(${getent('passwd', [name])}) && [ "$entry" ] || exit 0
shell=\${entry##*:} home=\${entry%:*}; home=\${home##*:}
[ -x "\${shell:-/bin/sh}" ] || echo no-shell
[ "$(stat -L -c %u "$home")" != 0 ] || echo home-of-root
expiry=$({ ${getent('shadow', [name])}; } | cut -d : -f 8)
[ "\${expiry:-0}" -le 0 ] || [ $((expiry * 86400)) -gt "$(date +%s)" ] || echo expired`;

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
