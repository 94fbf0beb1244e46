// Reads an account. The probes of one round trip are answered from tables, so a further user starts no process.

import { groupBy } from '../../core/objects.ts';
import { batchable } from '../../script/batch.ts';
import { sections } from '../../script/sections.ts';
import { lines, type ProbeBatch, type Script, sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import { formatFindings, withFindings } from '../findings.ts';
import type { Remark } from '../note-ids.ts';
import { nonEmptyLines } from '../parse.ts';
import { withQuery } from '../query.ts';
import { printExternal, selectExternal, type UserTable } from './account-findings.ts';
import { parseAgeing } from './ageing.ts';
import { type GroupInfo, getent, parseGroupEntries, parseUserEntry, readEntry } from './entries.ts';
import { parseLogin, printLogin } from './login.ts';
import { indexEntries, nameOf } from './lookup.ts';
import type { UserState } from './user-plan.ts';

export interface UserQuery {
  readonly name: string;
  /** The names or ids of groups. */
  readonly groups?: readonly string[];
  readonly readsShadow?: boolean;
  /** Their findings count only if the user exists. */
  readonly tables?: readonly UserTable[];
  /** Prints further findings. It shares its shell with the scripts of other users, so it must not exit. */
  readonly own?: Script;
}

/** The findings are those of the query, and those of `printExternal` for the user and the groups. */
export function userProbe(
  query: UserQuery,
  describe?: (findings: readonly string[], state: UserState) => readonly Remark[],
): Probe<UserState> {
  const { name, groups = [], tables = [], own = sh`` } = query;
  const findings = lines(
    printExternal('passwd', [name]),
    printExternal('group', groups),
    own,
    ...tables.map((table) => sh`( ${table([name])} ) | cut -d : -f 2-`),
  );
  const probe = withFindings({ script: printUser(query), parse: parseUserState }, findings, describe);
  return withQuery({ kind: 'account', name }, { ...probe, script: batched({ query, probe }) });
}

/** Prints a line each for the login, the passwd entry, the home and the shadow entry, followed by group entries. */
const printUser = ({ name, groups = [], readsShadow = false }: UserQuery): Script => sh`
${printLogin}
${readEntry(name)}
printf '%s\n' "$entry"
${printHome}
${readsShadow ? sh`shadow=$(${getent('shadow', [name])}); printf '%s\n' "$shadow"` : sh`echo`}
${groups.length === 0 ? sh`` : getent('group', groups)}
cat /etc/group`;

/** Prints `home` if anything exists at the home of `$entry`, and otherwise an empty line. */
export const printHome: Script = sh`home=\${entry%:*}; home=\${home##*:}
if [ -e "$home" ] || [ -h "$home" ]; then echo home; else echo; fi`;

function parseUserState(out: Buffer): UserState {
  const [login, entry = '', home, shadow = '', ...groups] = out.toString().split('\n');
  return {
    login: parseLogin(login),
    entry: entry === '' ? undefined : parseUserEntry(entry),
    hasHome: home === 'home',
    password: shadow.split(':')[1] ?? '!',
    ageing: parseAgeing(shadow),
    groups: parseGroupEntries(groups),
  };
}

const batched = batchable<{ readonly query: UserQuery; readonly probe: Probe<UserState> }>(
  ({ probe }) => probe.script,
  (items) => buildBatch(items.map(({ query }) => query)),
);

function buildBatch(queries: readonly UserQuery[]): ProbeBatch {
  const names = listNames(queries);
  const groups = [...new Set(queries.flatMap((query) => query.groups ?? []))];
  const withShadow = listNames(queries.filter(({ readsShadow }) => readsShadow));
  const tables = groupBy(
    queries.flatMap(({ name, tables: own = [] }) => own.map((table) => ({ name, table }))),
    ({ table }) => table,
  );
  const tableSections = new Map([...tables.keys()].map((table, i) => [table, `table-${i}`]));

  const scripts: Readonly<Record<string, Script>> = {
    login: printLogin,
    passwd: sh`users=$(${getent('passwd', names)}) || exit; printf '%s\n' "$users"`,
    homes: sh`printf '%s\n' "$users" | while IFS= read -r entry; do printf %s: "\${entry%%:*}"; ${printHome}; done`,
    shadow: withShadow.length === 0 ? sh`` : getent('shadow', withShadow),
    group: sh`groups=$(${groups.length === 0 ? sh`:` : getent('group', groups)}) || exit; printf '%s\n' "$groups"`,
    external: sh`printf '%s\n' "$users" | ${selectExternal('passwd')}
printf '%s\n' "$groups" | ${selectExternal('group')}`,
    ...Object.fromEntries(
      [...tables].map(([table, users]) => [tableSections.get(table), sh`( ${table(listNames(users))} ) 2>/dev/null`]),
    ),
    ...Object.fromEntries(queries.map(({ own = sh`` }, i) => [`own-${i}`, sh`{ :; ${lines(own, sh`}`)} 2>/dev/null`])),
    local: sh`cat /etc/group`,
  };
  const { script, parse } = sections('accounts', scripts, (output) => {
    const rows = (section: string): readonly string[] => nonEmptyLines(output(section));
    const answer = prepareAnswers(rows, { names, groups, withShadow }, tableSections);
    return queries.map((query, i) => answer(query, rows(`own-${i}`)));
  });
  return { script, answers: parse };
}

const listNames = (users: readonly Pick<UserQuery, 'name'>[]): readonly string[] => [
  ...new Set(users.map(({ name }) => name)),
];

/** Returns a function that gives the output of a query's own script, or undefined if the tables do not tell. */
function prepareAnswers(
  rows: (section: string) => readonly string[],
  keys: Readonly<Record<'names' | 'groups' | 'withShadow', readonly string[]>>,
  tableSections: ReadonlyMap<UserTable, string>,
): (query: UserQuery, ownFindings: readonly string[]) => Buffer | undefined {
  const [login = ''] = rows('login');
  const users = indexEntries(keys.names, rows('passwd'));
  const shadows = indexEntries(keys.withShadow, rows('shadow'));
  const groups = indexEntries(keys.groups, rows('group'));
  const homes = new Set(rows('homes'));
  const external = new Set(rows('external'));
  const tables = new Map([...tableSections].map(([table, section]) => [table, groupBy(rows(section), nameOf)]));
  const listGroups = indexGroups(rows('group'), rows('local'));

  return (query, ownFindings) => {
    const entry = users.get(query.name);
    const shadow = query.readsShadow === true ? shadows.get(query.name) : '';
    const asked = (query.groups ?? []).map((key) => groups.get(key));
    if (entry === undefined || shadow === undefined || !asked.every((line) => line !== undefined)) return undefined;

    const name = nameOf(entry);
    const findings = [
      ...[`passwd ${name}`, ...asked.map((line) => `group ${nameOf(line)}`)].filter((line) => external.has(line)),
      ...ownFindings,
      ...(query.tables ?? []).flatMap((table) =>
        (tables.get(table)?.get(name) ?? []).map((row) => row.slice(name.length + 1)),
      ),
    ];
    const home = homes.has(`${name}:home`) ? 'home' : '';
    const state = [login, entry, home, shadow, ...listGroups(name || query.name, entry.split(':')[3], asked)];
    return Buffer.from(`${formatFindings(findings)}${state.join('\n')}\n`);
  };
}

/**
 * Returns a function that lists the entries of group(5) for a user: those that were asked for, and the local ones that
 * have the same gid, the user's gid or name, or the user as a member. Each lists no other member.
 */
function indexGroups(
  askedLines: readonly string[],
  localLines: readonly string[],
): (user: string, gid: string | undefined, asked: readonly string[]) => readonly string[] {
  const withMemberSet = (group: GroupInfo, position = 0) => ({ ...group, position, members: new Set(group.members) });
  const askedByLine = new Map(askedLines.map((line) => [line, parseGroupEntries([line]).map(withMemberSet)]));
  const local = parseGroupEntries(localLines).map(withMemberSet);
  const byGid = groupBy(local, ({ gid }) => String(gid));
  const byUser = groupBy(
    local.flatMap((group) => [group.name, ...group.members].map((user) => ({ user, group }))),
    ({ user }) => user,
  );

  return (user, ownGid, entries) => {
    const asked = entries.flatMap((line) => askedByLine.get(line) ?? []);
    const related = new Set([
      ...[ownGid, ...asked.map(({ gid }) => gid)].flatMap((gid) => byGid.get(String(gid)) ?? []),
      ...(byUser.get(user) ?? []).map(({ group }) => group),
    ]);
    return [...asked, ...[...related].toSorted((a, b) => a.position - b.position)].map(
      ({ name, gid, members }) => `${name}:x:${gid}:${members.has(user) ? user : ''}`,
    );
  };
}
