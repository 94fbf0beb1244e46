import { groupBy } from './markdown.ts';
import { formatVarRows, type Row } from './vars-table.ts';

// Many roles take the same vars. One page describes those, and the page of a role only names them.

/** A top-level var, with its own row and those of its children. */
export interface TopLevelVar {
  readonly name: string;
  readonly rows: readonly Row[];
}

/** A var is shared if at least this many roles have the same rows for it. */
const minimumRoles = 3;

const topLevelName = ({ names: [name = ''] }: Row): string => /^(?:\{.*?\}|[^.[]*)/.exec(name)?.[0] ?? name;

const toTopLevelVars = (rows: readonly Row[]): readonly TopLevelVar[] =>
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

/** Returns a table of the role's own vars, and a sentence that names its shared ones and links to `page`. */
export function formatRoleVars(rows: readonly Row[], shared: readonly TopLevelVar[], page: string): string {
  const sharedTexts = new Set(shared.map((item) => JSON.stringify(item)));
  const isShared = (item: TopLevelVar): boolean => sharedTexts.has(JSON.stringify(item));
  const vars = toTopLevelVars(rows);
  const ownRows = vars.flatMap((item) => (isShared(item) ? [] : item.rows));
  const names = vars.filter(isShared).map(formatName);
  if (names.length === 0) return formatVarRows(ownRows);
  const sentence = `[Shared vars](${page}): ${names.join(', ')}.`;
  return ownRows.length === 0 ? sentence : `${formatVarRows(ownRows)}\n\n${sentence}`;
}

function formatName({ name, rows: [first] }: TopLevelVar): string {
  const isRequired = first?.names[0] === name && first.defaultValue === 'required';
  return `\`${name}\`${isRequired ? ' (required)' : ''}`;
}
