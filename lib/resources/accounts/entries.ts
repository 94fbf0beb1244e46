import { type Script, sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import { nonEmptyLines } from '../parse.ts';
import { withQuery } from '../query.ts';
import { checkAccountName } from './names.ts';

/** A line of passwd(5). */
export interface UserEntry {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly comment: string;
  readonly home: string;
  readonly shell: string;
}

/** A line of group(5). */
export interface GroupInfo {
  readonly name: string;
  readonly gid: number;
  /** The users that have it as a supplementary group. */
  readonly members: readonly string[];
}

export interface UserInfo extends UserEntry {
  /** The names of all groups of the user, starting with the primary one. */
  readonly groups: readonly string[];
}

/**
 * Prints the entries for `keys` from any NSS source, or from /etc on a host without getent(1). getent exits 2 if one of
 * them is missing. That of musl would read `--` as a key.
 */
export const getent = (database: 'passwd' | 'group' | 'shadow', keys: readonly string[] | Script): Script =>
  sh`if command -v getent >/dev/null; then getent ${database} ${keys} || [ $? -eq 2 ] || exit
else printf '%s\n' ${keys} | while IFS= read -r key; do
  key=$key awk -F: '$1 == ENVIRON["key"] || $3 "" == ENVIRON["key"] { print; exit }' /etc/${database} || exit
done || exit; fi`;

/** Sets `$entry` to the user's line of passwd(5), which is empty if there is no such user. */
export const readEntry = (name: string): Script => sh`entry=$(${getent('passwd', [name])}) || exit`;

export function parseUserEntry(line: string): UserEntry {
  const [, name = '', uid, gid, comment = '', home = '', shell = ''] =
    /^([^:]+):[^:]*:(\d+):(\d+):([^:]*):([^:]*):(.*)$/s.exec(line) ?? [];
  if (uid === undefined) throw new TypeError('unexpected passwd entry');
  return { name, uid: Number(uid), gid: Number(gid), comment, home, shell };
}

/** Skips lines that are no entries, such as comments and the `+` of NIS. */
export const parseGroupEntries = (lines: readonly string[]): readonly GroupInfo[] =>
  lines.flatMap((line) => {
    const [, name = '', gid, members = ''] = /^([^:#+-][^:]*):[^:]*:(\d+):(.*)$/.exec(line) ?? [];
    return gid === undefined ? [] : [{ name, gid: Number(gid), members: members.split(',').filter(Boolean) }];
  });

/** Reads a user by name or uid. The result is undefined if there is no such user. */
export function userInfo(user: string | number): Probe<UserInfo | undefined> {
  const name = String(user);
  checkAccountName('userInfo', name);
  const script = sh`
entry=$(${getent('passwd', [name])}) || exit
[ "$entry" ] || exit 0
printf '%s\n' "$entry"
${getent('group', sh`$(id -G -- "\${entry%%:*}")`)}
exit 0`;
  return withQuery({ kind: 'user', name }, { script, parse: parseUserInfo, assumed: undefined });
}

function parseUserInfo(out: Buffer): UserInfo | undefined {
  const [entry, ...groups] = nonEmptyLines(out.toString());
  if (entry === undefined) return undefined;
  return { ...parseUserEntry(entry), groups: parseGroupEntries(groups).map(({ name }) => name) };
}

/** Reads a group by name or gid. The result is undefined if there is no such group. */
export function groupInfo(group: string | number): Probe<GroupInfo | undefined> {
  const name = String(group);
  checkAccountName('groupInfo', name);
  const parse = (out: Buffer): GroupInfo | undefined => parseGroupEntries(nonEmptyLines(out.toString()))[0];
  return withQuery({ kind: 'group', name }, { script: getent('group', [name]), parse, assumed: undefined });
}
