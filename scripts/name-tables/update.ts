import { existsIn, type KnownName, type NameTable, nameTable } from '../../kube/kubeadm/name-table.ts';
import { groupBy } from '../../lib/core/objects.ts';
import type { Names } from './parse.ts';

/** Names by type, in the notation of `nameTable`. */
export type NameList = Readonly<Record<string, string>>;

/**
 * Returns the entries of `table` that a minor version adds or ends. `isGone` decides about a name that `present` lacks,
 * because no source lists every name.
 */
export function findChanges(
  table: NameTable<string>,
  present: Names,
  minor: number,
  isGone: (name: string) => boolean = () => true,
): NameTable<string> {
  const has = (known?: KnownName<string>): boolean => known !== undefined && existsIn(known, `1.${minor}.0`);
  const added = [...present]
    .filter(([name]) => !has(table.get(name)))
    .map(([name, type]) => [name, { type, since: minor, removed: Infinity }] as const);
  const removed = [...table]
    .filter(([name, known]) => has(known) && !present.has(name) && isGone(name))
    .map(([name, known]) => [name, { ...known, removed: minor }] as const);
  return new Map([...added, ...removed]);
}

/** Returns the list with these entries. In a component's own list, they take precedence over the shared lists. */
export function withChanges(list: NameList, changes: NameTable<string>): NameList {
  const entries = [...new Map([...nameTable<string>(list)(), ...changes])].toSorted(([a], [b]) => (a < b ? -1 : 1));
  const format = ([name, { since, removed }]: readonly [string, KnownName<string>]): string =>
    `${name}${since === 0 ? '' : `>=${since}`}${removed === Infinity ? '' : `<${removed}`}`;
  const byType = [...groupBy(entries, ([, { type }]) => type)].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(byType.map(([type, group]) => [type, group.map(format).join(' ')]));
}

const wrap = (names: string): string => (names.match(/\S.{0,110}(?= |$)/g) ?? []).join('\n      ');

/** Returns the text of upstream-names.ts. */
export function formatNameLists(lists: Readonly<Record<string, NameList>>, newestMinor: number): string {
  const formatList = ([title, list]: readonly [string, NameList]): string => {
    const rows = Object.entries(withChanges(list, new Map())).map(([type, all]) => `    ${type}: \`${wrap(all)}\`,\n`);
    return `  ${title}: {\n${rows.join('')}  },\n`;
  };
  return `// The flags, feature gates, admission plugins and configuration fields of Kubernetes since 1.29, in the notation of
// name-table.ts. scripts/name-tables.ts rewrites this file for each minor version.

export const newestMinor = ${newestMinor};

export const nameLists = {
${Object.entries(lists).map(formatList).join('')}};
`;
}
