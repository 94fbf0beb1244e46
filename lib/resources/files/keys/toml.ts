// Edits TOML. One library gives the positions, and the other one the data against which each edit is checked.

import { parse, TomlError } from 'smol-toml';
import { type AST, parseTOML } from 'toml-eslint-parser';
import {
  type Data,
  type Format,
  formatPath,
  isList,
  isMap,
  type KeyPath,
  quoteString,
  startsWith,
  toData,
  UneditableText,
} from './data.ts';
import {
  addEntry,
  appendLines,
  type Braces,
  cut,
  indentAt,
  insert,
  lineEnd,
  lineStart,
  removeEntry,
  replace,
  type Span,
} from './splice.ts';

export const toml: Format = {
  name: 'TOML',
  read(text) {
    try {
      return toData(parse(text, { integersAsBigInt: 'asNeeded' }));
    } catch (error) {
      if (!(error instanceof TomlError)) throw error;
      // The further lines of the message quote the file.
      const reason = error.message.split('\n', 1).join('').replace('Invalid TOML document: ', '');
      throw new UneditableText(`is not valid TOML: ${reason} in line ${error.line}`);
    }
  },
  set(text, path, value, eol) {
    const entries = listTables(text).flatMap((table) => table.entries);
    const old = entries.find((entry) => entry.path.length === path.length && startsWith(entry.path, path))?.node.value;
    if (old === undefined) return add(removeAll(text, path), path, value, eol);
    // Programs with types reject an integer where they expect a float.
    const formatted = formatValue(value);
    const isFloat = old.type === 'TOMLValue' && old.kind === 'float' && /^-?\d+$/.test(formatted);
    return replace(text, spanOf(old), isFloat ? `${formatted}.0` : formatted);
  },
  remove: removeAll,
};

/** A number is a position in an array of tables. */
type TablePath = readonly (string | number)[];

interface Entry {
  readonly path: TablePath;
  readonly node: AST.TOMLKeyValue;
}

interface Table {
  readonly path: TablePath;
  readonly node: AST.TOMLTopLevelTable | AST.TOMLTable | AST.TOMLInlineTable;
  readonly entries: readonly Entry[];
}

/** Lists the top level, the tables with a header and the inline tables outside of arrays, in the order of the text. */
function listTables(text: string): readonly Table[] {
  const list = (node: Table['node'], path: TablePath): readonly Table[] => {
    const body: readonly AST.TOMLNode[] = node.body;
    const entries = body
      .filter((item) => item.type === 'TOMLKeyValue')
      .map((item) => ({
        node: item,
        path: [...path, ...item.key.keys.map((key) => (key.type === 'TOMLBare' ? key.name : key.value))],
      }));
    const inline = entries.flatMap((entry) =>
      entry.node.value.type === 'TOMLInlineTable' ? list(entry.node.value, entry.path) : [],
    );
    const headed = body.flatMap((item) => (item.type === 'TOMLTable' ? list(item, item.resolvedKey) : []));
    return [{ path, node, entries }, ...inline, ...headed];
  };
  return list(parseTOML(text, { tomlVersion: '1.1' }).body[0], []);
}

const spanOf = ({ range: [start, end] }: AST.TOMLNode): Span => ({ start, end });

const bracesOf = ({ node, entries }: Table): Braces => ({
  ...spanOf(node),
  entries: entries.map((entry) => spanOf(entry.node)),
});

/** Removes a key, which may be a table whose parts are in several places. */
function removeAll(text: string, path: KeyPath): string {
  for (const table of listTables(text)) {
    if (table.node.type === 'TOMLTable' && startsWith(table.path, path))
      return removeAll(cut(text, spanOf(table.node)), path);
    const entry = table.entries.find((candidate) => startsWith(candidate.path, path));
    if (entry === undefined) continue;
    const isInline = table.node.type === 'TOMLInlineTable';
    const index = table.entries.indexOf(entry);
    return removeAll(isInline ? removeEntry(text, bracesOf(table), index) : cut(text, spanOf(entry.node)), path);
  }
  return text;
}

/** Adds a key to the innermost table above it. It gets a new table unless that table is inline or has dotted keys for it. */
function add(text: string, path: KeyPath, value: Data, eol: string): string {
  const tables = listTables(text);
  const table = tables
    .filter((candidate) => startsWith(path, candidate.path))
    .reduce((outer, inner) => (inner.path.length > outer.path.length ? inner : outer));
  const line = `${formatPath(path.slice(table.path.length))} = ${formatValue(value)}`;
  if (table.node.type === 'TOMLInlineTable') return addEntry(text, bracesOf(table), () => line, eol);
  const header = isMap(value) ? path : path.slice(0, -1);
  const isDotted = table.entries.some((entry) => startsWith(entry.path, path.slice(0, table.path.length + 1)));
  if (header.length > table.path.length && !isDotted) {
    const rows = isMap(value) ? [] : [`${formatPath(path.slice(-1))} = ${formatValue(value)}`];
    const gap = /(^|\n)\s*\n$|^$/.test(text.slice(-4)) ? [] : [''];
    return appendLines(text, [...gap, `[${formatPath(header)}]`, ...rows], eol);
  }
  const last = table.entries.at(-1)?.node ?? (table.node.type === 'TOMLTable' ? table.node : undefined);
  if (last !== undefined) return insert(text, lineEnd(text, last.range[1]), eol + indentAt(text, last.range[0]) + line);
  const [, firstTable] = tables;
  if (firstTable === undefined) return appendLines(text, [line], eol);
  return insert(text, startOfComments(text, lineStart(text, firstTable.node.range[0])), line + eol + eol);
}

/** Returns the start of the comment lines directly above a line. */
function startOfComments(text: string, line: number): number {
  let start = line;
  while (start > 0 && /^[ \t]*#/.test(text.slice(lineStart(text, start - 1), start)))
    start = lineStart(text, start - 1);
  return start;
}

function formatValue(value: Data): string {
  if (isList(value)) return `[${value.map(formatValue).join(', ')}]`;
  if (!isMap(value)) return typeof value === 'string' ? quoteString(value) : String(value);
  const entries = [...value].map(([key, child]) => `${formatPath([key])} = ${formatValue(child)}`);
  return entries.length === 0 ? '{}' : `{ ${entries.join(', ')} }`;
}
