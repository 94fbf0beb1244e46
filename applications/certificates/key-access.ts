// Asks the kernel whether the declared owner or group can read a key. Its mode is not enough: a directory may be closed.

import { posix } from 'node:path';
import { type Fault, fault, type Script, sh } from '../../lib/index.ts';

export interface KeyReaders {
  readonly owner?: string | undefined;
  readonly group?: string | undefined;
}

const listParents = (path: string): readonly string[] =>
  posix.dirname(path) === path ? [] : [...listParents(posix.dirname(path)), posix.dirname(path)];

/** An id without an account, as for a container, has no users that could be asked. */
const printOwner = (owner: string): Script => sh`getent passwd ${owner} | cut -d : -f 1`;

const printMembers = (group: string): Script => sh`getent group ${group} | while IFS=: read -r _ _ gid members; do
  printf '%s\n' "$members" | tr , '\n'
  getent passwd | awk -F : -v gid="$gid" '$4 == gid { print $1 }'
done`;

/** Prints `owner` or `group`, and the first directory that keeps all such users out. Without root, it prints nothing. */
export function printClosedDirectories(key: string, { owner = 'root', group = 'root' }: KeyReaders): Script {
  if (owner === 'root' && group === 'root') return sh`:`;

  return sh`[ -f ${key} ] || exit 0
as_user() { setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups "$@" </dev/null 2>/dev/null; }
has_group_in_unit() {
  grep -rlxsF "User=$user" /etc/systemd/system /usr/lib/systemd/system | while IFS= read -r path; do
    unit=\${path%.d/*.conf}
    systemctl cat "\${unit##*/}" 2>/dev/null | grep -E '^(Group|SupplementaryGroups)='
  done | grep -qwF "$(stat -L -c %G "$1")"
}
print_closed() {
  closed=
  while IFS= read -r user; do
    [ -n "$user" ] || continue
    as_user true || return 0
    first=
    for dir in ${listParents(key)}; do as_user test -x "$dir" || { first=$dir; break; }; done
    if [ -z "$first" ] || has_group_in_unit "$first"; then return 0; fi
    closed=$first
  done
  [ -z "$closed" ] || printf '%s %s:%s\n' "$1" "$(stat -L -c '%a %G' "$closed")" "$closed"
}
${owner === 'root' ? sh`:` : sh`${printOwner(owner)} | print_closed owner`}
${group === 'root' ? sh`:` : sh`${printMembers(group)} | print_closed group`}`;
}

/** Describes the output of `printClosedDirectories`. */
export function describeClosedDirectories(output: string, key: string, { owner, group }: KeyReaders): readonly Fault[] {
  return [...output.matchAll(/^(owner|group) (\d+) ([^:\n]*):(.+)$/gm)].map(([, reader, mode = '', opener, dir]) => {
    const who = reader === 'owner' ? owner : `the members of ${group}`;
    const hasOpener = (Number.parseInt(mode, 8) & 0o010) !== 0 && opener !== 'root';
    return fault('key-unreadable', {
      message: `${who} cannot read ${key}, because ${dir} has the mode ${mode.padStart(4, '0')} and the group ${opener}`,
      fix: `${hasOpener ? `add ${who} to the group ${opener}` : `open ${dir} to ${who}`}, or put the key in another directory`,
    });
  });
}
