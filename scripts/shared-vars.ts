import { isDeepStrictEqual } from 'node:util';
import { groupBy } from './markdown.ts';
import { formatVarRows, type Row } from './vars-table.ts';

// Many vars of a role are also vars of other roles, or group vars. The role's page only names those, and links to their table.

/** A top-level var, with its own row and those of its children. */
export interface TopLevelVar {
  readonly name: string;
  readonly rows: readonly Row[];
}

/** A table on another page. */
export interface OtherTable {
  /** The Markdown that introduces the names of its vars. */
  readonly label: string;
  readonly vars: readonly TopLevelVar[];
}

/** A var is shared if at least this many roles have the same rows for it. */
const minimumRoles = 2;

const topLevelName = ({ names: [name = ''] }: Row): string => /^(?:\{.*?\}|[^.[]*)/.exec(name)?.[0] ?? name;

export const toTopLevelVars = (rows: readonly Row[]): readonly TopLevelVar[] =>
  groupBy(rows, topLevelName).map(([name, own]) => ({ name, rows: own }));

/** Takes the rows of each role. If a name has several meanings, only the most frequent one is shared. */
export function findSharedVars(roles: readonly (readonly Row[])[]): readonly TopLevelVar[] {
  return groupBy(roles.flatMap(toTopLevelVars), ({ name }) => name)
    .flatMap(([, uses]) => {
      const meanings = groupBy(uses, (use) => JSON.stringify(use)).map(([, same]) => same);
      const [mostFrequent = []] = meanings.toSorted((a, b) => b.length - a.length);
      return mostFrequent.length >= minimumRoles ? mostFrequent.slice(0, 1) : [];
    })
    .toSorted((a, b) => a.name.localeCompare(b.name, 'en'));
}

/** Returns a table of the vars that no other table has, and a sentence for each table that has the rest. */
export function formatRoleVars(rows: readonly Row[], tables: readonly OtherTable[]): string {
  const findTable = (item: TopLevelVar): OtherTable | undefined =>
    tables.find(({ vars }) => vars.some((other) => isDeepStrictEqual(other, item)));
  const vars = toTopLevelVars(rows);
  const ownRows = vars.flatMap((item) => (findTable(item) === undefined ? item.rows : []));
  const sentences = tables.flatMap((table) => {
    const names = vars.filter((item) => findTable(item) === table).map(formatName);
    return names.length === 0 ? [] : [`${table.label}: ${names.join(', ')}.`];
  });
  const hasOnlySentences = ownRows.length === 0 && sentences.length > 0;
  return (hasOnlySentences ? sentences : [formatVarRows(ownRows), ...sentences]).join('\n\n');
}

function formatName({ name, rows: [first] }: TopLevelVar): string {
  const isRequired = first?.names[0] === name && first.defaultValue === 'required';
  return `\`${name}\`${isRequired ? ' (required)' : ''}`;
}
