// Edits TOML. One library gives the positions, and the other one the data against which the result is checked.

import { parse, TomlError } from 'smol-toml';
import {
  compareLists,
  type Data,
  type DataMap,
  dataAt,
  type Format,
  formatPath,
  isList,
  isMap,
  type KeyChange,
  type KeyPath,
  type Patch,
  toData,
  UneditableText,
} from './data.ts';
import { type DesiredKey, listKeys } from './merge.ts';
import { cut, editBraces, indentAt, insert, lineStart, nextLine, replace, type Span, type Splice } from './splice.ts';
import { formatTableArray, formatValue, isTableArray, type Source } from './toml-format.ts';
import { idOf, listTables, spanOf, type Table, type TablePath } from './toml-tables.ts';

export const toml: Format = {
  name: 'TOML',
  parse(text) {
    const data = read(text);
    let tables: readonly Table[] | undefined;
    return {
      data,
      edit(patch, eol) {
        tables ??= listTables(text);
        const headed = tables.filter(({ node }) => node.type === 'TOMLTable');
        const following = new Map(headed.map((table, i) => [table, headed[i + 1]]));
        return editDocument({ text, eol, data, tables, following }, patch);
      },
    };
  },
};

function read(text: string): Data {
  try {
    return toData(parse(text, { integersAsBigInt: 'asNeeded' }));
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    // The further lines of the message quote the file.
    const reason = error.message.split('\n', 1).join('').replace('Invalid TOML document: ', '');
    throw new UneditableText(`is not valid TOML: ${reason} in line ${error.line}`);
  }
}

interface TomlDocument extends Source {
  readonly data: Data;
  readonly tables: readonly Table[];
  /** Maps each table with a header to the next one, in the order of the text. */
  readonly following: ReadonlyMap<Table, Table | undefined>;
}

/** A key that is set or removed. Its old value may be a table whose parts are in several places. */
interface Target {
  readonly path: KeyPath;
  readonly change: KeyChange;
}

const listTargets = (patch: Patch, above: KeyPath): readonly Target[] =>
  [...patch].flatMap(([key, change]) =>
    change.kind === 'edit' ? listTargets(change.patch, [...above, key]) : [{ path: [...above, key], change }],
  );

/** Finds the target at or above a path. */
function findTarget(patch: Patch, path: TablePath, depth = 0): Target | undefined {
  const key = path[depth];
  const change = typeof key === 'string' ? patch.get(key) : undefined;
  if (change?.kind === 'edit') return findTarget(change.patch, path, depth + 1);
  return change && { path: path.slice(0, depth + 1).map(String), change };
}

function editDocument(document: TomlDocument, patch: Patch): readonly Splice[] {
  const kept: Table[] = [];
  const oldTables = new Map<KeyChange, Table[]>();
  for (const table of document.tables) {
    const change = findTarget(patch, table.path)?.change;
    if (change === undefined) kept.push(table);
    else if (table.node.type === 'TOMLTable') append(oldTables, change, table);
  }
  const hasEntry = new Set(kept.flatMap(({ entries }) => entries.map(({ path }) => findValue(patch, path))));
  const missing: DesiredKey[] = [];
  const tableSplices = listTargets(patch, []).flatMap(({ path, change }) => {
    const old = oldTables.get(change) ?? [];
    if (change.kind !== 'set' || hasEntry.has(change)) return cutTables(document, old);
    const { value } = change;
    if (isTableArray(value) && typeof old[0]?.path[path.length] === 'number')
      return editTableArray(document, path, value, old);
    for (const key of listKeys(new Map([[path.at(-1) ?? '', value]]), path.slice(0, -1))) missing.push(key);
    return cutTables(document, old);
  });
  const { rows, newTables } = placeKeys(document, kept, missing);
  // Keys come first, because a new table at the same offset would take them.
  const entrySplices = kept.toReversed().flatMap((table) => editTable(document, table, patch, rows.get(table) ?? []));
  return [...entrySplices, ...tableSplices, insert(document.text.length, newTables)];
}

function append<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  if (lists.get(key)?.push(item) === undefined) lists.set(key, [item]);
}

/** Returns the change that sets exactly this path. */
function findValue(patch: Patch, path: TablePath): (KeyChange & { readonly kind: 'set' }) | undefined {
  const target = findTarget(patch, path);
  return target?.change.kind === 'set' && target.path.length === path.length ? target.change : undefined;
}

interface Placement {
  /** The new lines of existing tables. */
  readonly rows: ReadonlyMap<Table, readonly string[]>;
  readonly newTables: readonly string[];
}

/** A key goes to the innermost table above it. It gets a new table unless that one is inline or has dotted keys for it. */
function placeKeys(source: Source, tables: readonly Table[], keys: readonly DesiredKey[]): Placement {
  const byId = new Map(tables.map((table) => [idOf(table.path), table]));
  const dotted = new Set(
    tables.flatMap(({ path, entries }) => entries.map((entry) => idOf(entry.path.slice(0, path.length + 1)))),
  );
  const rows = new Map<Table, string[]>();
  const newTables = new Map<string, string[]>();
  for (const { path, value } of keys) {
    const table = path.map((_key, i) => byId.get(idOf(path.slice(0, i)))).findLast((found) => found !== undefined);
    if (table === undefined) continue;
    const depth = table.path.length;
    const formatEntry = (from: number): string => `${formatPath(path.slice(from))} = ${formatValue(source, value)}`;
    const header = isMap(value) || isTableArray(value) ? path : path.slice(0, -1);
    const id = idOf(header);
    if (table.node.type === 'TOMLInlineTable' || header.length === depth || dotted.has(idOf(path.slice(0, depth + 1))))
      append(rows, table, formatEntry(depth));
    else if (isTableArray(value)) newTables.set(id, [...formatTableArray(source, path, value)]);
    else {
      if (!newTables.has(id)) newTables.set(id, ['', `[${formatPath(header)}]`]);
      if (!isMap(value)) append(newTables, id, formatEntry(-1));
    }
  }
  return { rows, newTables: [...newTables.values()].flat() };
}

/** Replaces and removes the entries of a table, and adds `rows`. */
function editTable(document: TomlDocument, table: Table, patch: Patch, rows: readonly string[]): readonly Splice[] {
  const { text } = document;
  const { node, entries } = table;
  const removed = new Set<number>();
  const replaced = entries.flatMap(({ path, node: { value: old } }, i) => {
    const change = findValue(patch, path);
    if (change === undefined && findTarget(patch, path) !== undefined) removed.add(i);
    return change === undefined ? [] : [replace(spanOf(old), formatValue(document, change.value, old))];
  });
  if (removed.size === 0 && rows.length === 0) return replaced;
  const spans = entries.map((entry) => spanOf(entry.node));
  if (node.type === 'TOMLInlineTable')
    return [...replaced, ...editBraces(text, { ...spanOf(node), entries: spans }, removed, () => rows)];
  const cuts = spans.filter((_span, i) => removed.has(i)).map((span) => cut(text, span));
  const last = spans.at(-1) ?? (node.type === 'TOMLTable' ? spanOf(node) : undefined);
  if (last !== undefined) {
    const indented = rows.map((row) => indentAt(text, last.start) + row);
    return [...replaced, ...cuts, insert(nextLine(text, last.end), indented)];
  }
  const [first] = document.following.keys();
  return [insert(offsetAbove(text, first), first === undefined ? rows : [...rows, ''])];
}

/** Returns the start of the comment lines directly above a table, or the end of the text. */
function offsetAbove(text: string, table: Table | undefined): number {
  if (table === undefined) return text.length;
  let start = lineStart(text, table.node.range[0]);
  while (start > 0 && /^[ \t]*#/.test(text.slice(lineStart(text, start - 1), start)))
    start = lineStart(text, start - 1);
  return start;
}

/** Tables that follow each other are cut as one, with the lines between them. */
function cutTables({ text, following }: TomlDocument, tables: readonly Table[]): readonly Splice[] {
  const spans: Span[] = [];
  let next: Table | undefined;
  for (const table of tables) {
    const { start, end } = spanOf(table.node);
    spans.push({ start: (table === next ? spans.pop()?.start : undefined) ?? start, end });
    next = following.get(table);
  }
  return spans.map((span) => cut(text, span));
}

/** Replaces the items of `[[path]]` that differ. `old` has the tables of all items. */
function editTableArray(
  document: TomlDocument,
  path: KeyPath,
  value: readonly DataMap[],
  old: readonly Table[],
): readonly Splice[] {
  const before = dataAt(document.data, path);
  const { start, end, items } = compareLists(isList(before) ? before : [], value);
  const indexOf = (table: Table): number => Number(table.path[path.length]);
  const rows = formatTableArray(document, path, items.filter(isMap), old);
  const replaced = old.filter((table) => start <= indexOf(table) && indexOf(table) < end);
  const [first, ...cuts] = cutTables(document, replaced);
  if (first !== undefined) return [replace(first, rows.slice(1)), ...cuts];
  const previous = old.findLast((table) => indexOf(table) < start);
  const next = previous === undefined ? old[0] : document.following.get(previous);
  return [insert(offsetAbove(document.text, next), next === undefined ? rows : [...rows, ''])];
}
