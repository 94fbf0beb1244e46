// Writes YAML values that versions 1.1 and 1.2 read alike, in the form of the file.

import { isScalar } from 'yaml';
import { type Data, isList, isMap, isPrintable, quoteString } from './data.ts';
import { isStringInYaml11 } from './yaml-read.ts';

/** How much further than its key a map and a list are indented. */
export interface Indents {
  readonly map: string;
  readonly list: string;
}

export function detectIndents(text: string): Indents {
  const map = /^[^\s#].*:[ \t]*\r?\n( +)[^\s#-]/m.exec(text)?.[1] ?? '  ';
  return { map, list: /^( *)[^\s#-].*:[ \t]*\r?\n\1( *)- /m.exec(text)?.[2] ?? map };
}

export const isBlock = (value: Data): boolean => (isMap(value) ? value.size > 0 : isList(value) && value.length > 0);

/** The strings in a list get the quotes of `oldItem`. */
export function blockLines(value: Data, indents: Indents, oldItem?: unknown): readonly string[] {
  if (isList(value) && isBlock(value))
    return value.flatMap((item) => {
      const rows = isBlock(item) ? blockLines(item, indents) : [formatLike(item, oldItem, 'block')];
      return rows.map((row, i) => `${i === 0 ? '-' : ' '} ${row}`);
    });
  if (!isMap(value) || !isBlock(value)) return [flowValue(value)];
  return [...value].flatMap(([key, child]) =>
    isBlock(child)
      ? [`${flowValue(key)}:`, ...linesBelowKey(child, indents)]
      : [`${flowValue(key)}: ${flowValue(child)}`],
  );
}

export const linesBelowKey = (value: Data, indents: Indents): readonly string[] =>
  blockLines(value, indents).map((row) => (isList(value) ? indents.list : indents.map) + row);

/** Returns a value on one line. */
export function flowValue(value: Data): string {
  if (isList(value)) return `[${value.map(flowValue).join(', ')}]`;
  if (isMap(value)) return `{${[...value].map(([key, child]) => `${flowValue(key)}: ${flowValue(child)}`).join(', ')}}`;
  if (typeof value !== 'string') return String(value).replace(/^(-?\d)e/, '$1.0e');
  const isPlain = /^[A-Za-z/][\w./@-]*( [\w./@-]+)*$/.test(value) && isStringInYaml11(value);
  return isPlain ? value : quoteString(value);
}

/** Such as `nginx:1.27`, `A=1`, `--port=80`, `./data`, `30s` and `192.0.2.1:80`. Not in brackets or braces. */
const plainInBlock =
  /^(?:(?:[A-Za-z/]|--?[A-Za-z]|\.\.?\/|(?:\d+\.){2}\d)[\w./@:=+-]*(?<!:)|(?!0[box])\d[\d.]*[A-Za-z]+)$/i;

/** Returns a value on one line. A string gets the quotes of the node `old`, if it can. */
export function formatLike(value: Data, old: unknown, context: 'block' | 'flow'): string {
  if (typeof value !== 'string' || !isScalar(old)) return flowValue(value);
  if (old.type === 'QUOTE_DOUBLE') return quoteString(value);
  if (old.type === 'QUOTE_SINGLE' && isPrintable(value)) return `'${value.replaceAll("'", "''")}'`;
  const isPlain = old.type === 'PLAIN' && context === 'block' && plainInBlock.test(value) && isStringInYaml11(value);
  return isPlain ? value : flowValue(value);
}

/** Returns the header and the lines of a block scalar, or undefined if the text needs escapes or further indicators. */
export function blockScalarLines(value: string): readonly string[] | undefined {
  const lines = value.replace(/\n$/, '').split('\n');
  const isSimple =
    lines.every((line) => isPrintable(line) && !line.endsWith(' ')) && /^\S/.test(value) && lines.at(-1) !== '';
  return isSimple ? [value.endsWith('\n') ? '|' : '|-', ...lines] : undefined;
}
