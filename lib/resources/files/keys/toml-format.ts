// Writes TOML values and tables, in the form of those that they replace.

import type { AST } from 'toml-eslint-parser';
import { type Data, type DataMap, formatPath, isList, isMap, isPrintable, type KeyPath, quoteString } from './data.ts';
import { formatBrackets, indentAt } from './splice.ts';
import { idOf, spanOf, type Table } from './toml-tables.ts';

export interface Source {
  readonly text: string;
  readonly eol: string;
}

export function formatValue(source: Source, value: Data, old?: AST.TOMLContentNode): string {
  if (isList(value)) {
    const array = old?.type === 'TOMLArray' ? old : undefined;
    const items = value.map((item, i) => formatValue(source, item, array?.elements[i] ?? array?.elements[0]));
    return formatBrackets(
      source.text,
      array && { ...spanOf(array), entries: array.elements.map(spanOf) },
      items,
      source.eol,
    );
  }
  if (isMap(value)) {
    const entries = [...value].map(([key, child]) => `${formatPath([key])} = ${formatValue(source, child)}`);
    return entries.length === 0 ? '{}' : `{ ${entries.join(', ')} }`;
  }
  const scalar = old?.type === 'TOMLValue' ? old : undefined;
  if (typeof value === 'string') return formatString(source, value, scalar?.kind === 'string' ? scalar : undefined);
  if (typeof value !== 'number' || !Number.isInteger(value)) return String(value);
  // Programs with types reject an integer where they expect a float.
  if (scalar?.kind === 'float') return `${value}.0`;
  const prefix =
    scalar?.kind === 'integer' && value >= 0 ? source.text.slice(scalar.range[0], scalar.range[0] + 2) : '';
  const radix = radixes.get(prefix);
  return radix === undefined ? String(value) : prefix + value.toString(radix);
}

const radixes = new Map(Object.entries({ '0x': 16, '0o': 8, '0b': 2 }));

function formatString({ eol }: Source, value: string, old: AST.TOMLStringValue | undefined): string {
  const lines = value.split('\n');
  const isLiteral = old?.style === 'literal' && lines.every(isPrintable);
  // Readers disagree on whether CRLF in a string is LF.
  if (old?.multiline === true && lines.length > 1 && eol === '\n') {
    if (isLiteral && !value.includes("''") && !value.endsWith("'")) return `'''\n${value}'''`;
    return `"""\n${lines.map((line) => quoteString(line).slice(1, -1)).join('\n')}"""`;
  }
  return isLiteral && lines.length === 1 && !value.includes("'") ? `'${value}'` : quoteString(value);
}

export const isTableArray = (value: Data): value is readonly DataMap[] =>
  isList(value) && value.length > 0 && value.every(isMap);

/** Returns the lines of `[[path]]` for each item, with a blank line above each. `old` has the array's former tables. */
export function formatTableArray(
  source: Source,
  arrayPath: KeyPath,
  items: readonly DataMap[],
  old: readonly Table[] = [],
): readonly string[] {
  const oldTables = new Map(old.map((table) => [idOf(table.path), table]));
  const oldValues = new Map(old.flatMap(({ entries }) => entries.map(({ path, node }) => [idOf(path), node.value])));
  const indentOf = (node: AST.TOMLNode | undefined): string | undefined => node && indentAt(source.text, node.range[0]);
  const formatTable = (path: KeyPath, table: DataMap, header: string, outer: string): readonly string[] => {
    const model = oldTables.get(idOf(path));
    const headerIndent = indentOf(model?.node) ?? outer;
    const indent = indentOf(model?.entries[0]?.node) ?? headerIndent;
    const rows = [headerIndent + header];
    const subtables: (readonly string[])[] = [];
    for (const [key, value] of table) {
      const below = [...path, key];
      const oldValue = oldValues.get(idOf(below));
      if (oldValue === undefined && isMap(value))
        subtables.push(formatTable(below, value, `[${formatPath(below)}]`, indent));
      else if (oldValue === undefined && isTableArray(value))
        subtables.push(value.flatMap((item) => formatTable(below, item, `[[${formatPath(below)}]]`, indent)));
      else rows.push(`${indent}${formatPath([key])} = ${formatValue(source, value, oldValue)}`);
    }
    return [...rows, ...subtables.flat()];
  };
  return items.flatMap((item) => ['', ...formatTable(arrayPath, item, `[[${formatPath(arrayPath)}]]`, '')]);
}
