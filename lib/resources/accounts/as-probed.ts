// The checks with which a batch of writes confirms the state of an account. They are never shown.

import { hash } from 'node:crypto';
import { type Script, sh } from '../../script/sh.ts';
import { type GroupInfo, getent, readEntry, type UserEntry } from './entries.ts';
import { findGroup, type UserState } from './user-plan.ts';

/** Exits 0 if the user has this entry, or none. It sets `$entry`. */
export function hasEntry(user: string, entry: UserEntry | undefined): Script {
  const { name = '', uid, gid, comment, home, shell } = entry ?? {};
  const fields = entry === undefined ? '' : [uid, gid, comment, home, shell].join(':');
  return sh`${readEntry(user)}
[ "\${entry%%:*}" = ${name} ] && [ "\${entry#*:*:}" = ${fields} ]`;
}

/** Exits 0 if the group has this gid, or does not exist. */
export const hasGid = (name: string, group: GroupInfo | undefined): Script =>
  sh`entry=$(${getent('group', [name])}) || exit
entry=\${entry#*:*:}; [ "\${entry%%:*}" = ${group?.gid ?? ''} ]`;

/** Exits 0 if each of the groups, given by name or id, is as in the state: its name, its gid, and whether the user is in it. */
export function hasGroups(user: string, keys: readonly string[], state: UserState): Script {
  const expected = keys
    .flatMap((key) => findGroup(state, key) ?? [])
    .map(({ name, gid, members }) => `${name}:${gid}:${members.includes(user)};`);
  return sh`found=$(${getent('group', keys)}) || exit
actual=
while IFS=: read -r group _ gid members; do
  case ,$members, in *,${user},*) is_member=true ;; *) is_member=false ;; esac
  [ -z "$group" ] || actual="$actual$group:$gid:$is_member;"
done <<END
$found
END
[ "$actual" = ${expected.join('')} ]`;
}

/** Exits 0 if the user is a member of as many local groups as in the state. */
export function hasGroupCount(user: string, { groups }: UserState): Script {
  const names = new Set(groups.filter(({ members }) => members.includes(user)).map(({ name }) => name));
  return sh`[ "$(awk -F : -v user=${user} 'index("," $4 ",", "," user ",") { n++ } END { print n + 0 }' /etc/group)" = ${names.size} ]`;
}

/** Exits 0 if the password and its ageing are as in the state. The script contains only their checksum. */
export function hasShadow(user: string, { password, ageing: { min, max, warn, inactive } }: UserState): Script {
  const sum = hash('sha256', `${[password, min, max, warn, inactive].join(':')}\n`);
  return sh`case $({ ${getent('shadow', [user])}; } | cut -d : -f 2,4-7 | sha256sum) in ${sum}*) ;; *) false ;; esac`;
}
