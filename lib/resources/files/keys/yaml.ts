// Edits one YAML document. The library's own output would reformat the rest of the file.

import {
  Document,
  isCollection,
  isNode,
  isPair,
  isScalar,
  isMap as isYamlMap,
  type Pair,
  type Scalar,
  visit,
  type YAMLMap,
} from 'yaml';
import { errorMessage } from '../../../core/errors.ts';
import { lineAt } from '../../../core/text.ts';
import { parseYamlDocument, yamlToValue } from '../../../core/yaml.ts';
import {
  type Data,
  type Format,
  isList,
  isMap,
  type KeyPath,
  nest,
  quoteString,
  toData,
  UneditableText,
} from './data.ts';
import {
  addEntry,
  appendLines,
  type Braces,
  cut,
  insert,
  lineEnd,
  lineStart,
  removeEntry,
  replace,
  type Span,
  skip,
} from './splice.ts';

export const yaml: Format = {
  name: 'YAML',
  read(text) {
    const document = parse(text);
    visit(document, {
      Scalar(position, node) {
        if (position !== 'key' && isAmbiguous(node)) node.value = Symbol.for(`${node.tag} ${node.source}`);
      },
    });
    try {
      return toData(yamlToValue(document) ?? {});
    } catch (error) {
      throw new UneditableText(`is not valid YAML: ${errorMessage(error)}`);
    }
  },
  set(text, path, value, eol) {
    const { contents } = parse(text);
    const unit = /^[^\s#].*:[ \t]*\r?\n( +)[^\s#-]/m.exec(text)?.[1] ?? '  ';
    if (!isYamlMap(contents)) return appendLines(text, blockLines(nest(path, value), unit), eol);
    const { map, pair, rest } = locate(contents, path);
    const child = nest(rest.slice(1), value);
    if (map.flow === true) {
      const entry = (key: string): string => `${key}: ${flowValue(child)}`;
      if (pair === undefined) return addEntry(text, bracesOf(text, map), () => entry(flowValue(rest[0] ?? '')), eol);
      const key = spanOf(text, pair.key);
      return replace(text, spanOf(text, pair), entry(text.slice(key.start, key.end)));
    }
    const { start } = spanOf(text, map.items[0]);
    const indent = ' '.repeat(start - lineStart(text, start));
    if (pair !== undefined) return replaceValue(text, pair, child, { indent, unit, eol });
    // Comments that are indented further belong to the entry above them.
    const end = skip(text, lineEnd(text, spanOf(text, map).end), new RegExp(`(?:\\r?\\n${indent} +#[^\\r\\n]*)*`));
    const rows = blockLines(nest(rest, value), unit);
    return insert(text, end, rows.map((row) => eol + indent + row).join(''));
  },
  remove(text, path) {
    const { contents } = parse(text);
    if (!isYamlMap(contents)) return text;
    const { map, pair, parent } = locate(contents, path);
    if (pair === undefined) return text;
    if (map.flow === true) return removeEntry(text, bracesOf(text, map), map.items.indexOf(pair));
    const removed = cut(text, spanOf(text, pair));
    // A key with nothing below it would be null.
    return map.items.length === 1 && parent !== undefined ? insert(removed, afterColon(text, parent), ' {}') : removed;
  },
};

function parse(text: string): Document.Parsed {
  const document = parseYamlDocument(text, { merge: true });
  const [first] = document.errors;
  if (first === undefined) return document;
  if (first.code === 'MULTIPLE_DOCS') throw new UneditableText('has several YAML documents', 'manage it with file()');
  const reason = first.code.toLowerCase().replaceAll('_', ' ');
  throw new UneditableText(`is not valid YAML: ${reason} in line ${lineAt(text, first.pos[0])}`);
}

const yaml11Patterns = new Document(null, { version: '1.1' }).schema.tags.flatMap(({ test }) => test ?? []);
const isStringInYaml11 = (plain: string): boolean => !yaml11Patterns.some((pattern) => pattern.test(plain));

/** Whether readers may disagree about a scalar: it has a tag, or YAML 1.1 and 1.2 differ, as for `yes` and `0644`. */
function isAmbiguous({ tag, type, value, source = '' }: Scalar): boolean {
  if (tag !== undefined) return true;
  if (type !== 'PLAIN') return false;
  return typeof value === 'string' ? !isStringInYaml11(value) : /^[-+]?(0[\do]|\d+e)/i.test(source);
}

interface Location {
  /** The innermost mapping on the path. */
  readonly map: YAMLMap;
  /** Its entry for `rest[0]`. */
  readonly pair: Pair | undefined;
  readonly rest: KeyPath;
  /** The entry whose value is `map`. */
  readonly parent: Pair | undefined;
}

function locate(map: YAMLMap, path: KeyPath, parent?: Pair): Location {
  const pair = map.items.find(({ key }) => isScalar(key) && String(key.value) === path[0]);
  if (path.length > 1 && isYamlMap(pair?.value)) return locate(pair.value, path.slice(1), pair);
  return { map, pair, rest: path, parent };
}

const isEmpty = (node: unknown): boolean => !isNode(node) || node.range?.[0] === node.range?.[1];

function afterColon(text: string, { key }: Pair): number {
  return skip(text, spanOf(text, key).end, /[ \t]*:/);
}

/** Returns the text of a node or an entry, without the comments and line endings that the parser counts to it. */
function spanOf(text: string, node: unknown): Span {
  if (isPair(node)) {
    const end = isEmpty(node.value) ? afterColon(text, node) : spanOf(text, node.value).end;
    return { start: spanOf(text, node.key).start, end };
  }
  const [start = 0, end = 0] = (isNode(node) && node.range) || [];
  if (isCollection(node) && node.flow !== true) return { start, end: spanOf(text, node.items.at(-1)).end };
  const source = text.slice(start, end);
  const keepsBlankLines = /^[|>]\d?\+/.test(source);
  return { start, end: start + (keepsBlankLines ? source.replace(/\r?\n$/, '') : source.trimEnd()).length };
}

const bracesOf = (text: string, map: YAMLMap): Braces => ({
  ...spanOf(text, map),
  entries: map.items.map((pair) => spanOf(text, pair)),
});

interface Layout {
  /** The indentation of the key. */
  readonly indent: string;
  readonly unit: string;
  readonly eol: string;
}

/** Replaces a value in a block mapping. A comment after the old value, or after the key, stays on the key's line. */
function replaceValue(text: string, pair: Pair, value: Data, { indent, unit, eol }: Layout): string {
  const start = afterColon(text, pair);
  const valueEnd = spanOf(text, pair).end;
  const end = lineEnd(text, valueEnd);
  const afterKey = /^(?:[ \t]+[|>][-+\d]*)?([ \t]+#.*)/.exec(text.slice(start, lineEnd(text, start)))?.[1];
  const comment = afterKey ?? text.slice(valueEnd, end);
  const staysInline = isCollection(pair.value) && pair.value.flow === true && pair.value.items.length > 0;
  if (staysInline || !isBlock(value)) return replace(text, { start, end }, ` ${flowValue(value)}${comment}`);
  const rows = blockLines(value, unit).map((row) => eol + indent + unit + row);
  return replace(text, { start, end }, comment + rows.join(''));
}

const isBlock = (value: Data): boolean => (isMap(value) ? value.size > 0 : isList(value) && value.length > 0);

function blockLines(value: Data, unit: string): readonly string[] {
  if (isList(value) && isBlock(value))
    return value.flatMap((item) => blockLines(item, unit).map((row, i) => `${i === 0 ? '-' : ' '} ${row}`));
  if (!isMap(value) || !isBlock(value)) return [flowValue(value)];
  return [...value].flatMap(([key, child]) =>
    isBlock(child)
      ? [`${flowValue(key)}:`, ...blockLines(child, unit).map((row) => unit + row)]
      : [`${flowValue(key)}: ${flowValue(child)}`],
  );
}

/** Returns a value on one line, in a form that YAML 1.1 and 1.2 read alike. */
function flowValue(value: Data): string {
  if (isList(value)) return `[${value.map(flowValue).join(', ')}]`;
  if (isMap(value)) return `{${[...value].map(([key, child]) => `${flowValue(key)}: ${flowValue(child)}`).join(', ')}}`;
  if (typeof value !== 'string') return String(value).replace(/^(-?\d)e/, '$1.0e');
  const isPlain = /^[A-Za-z/][\w./@-]*( [\w./@-]+)*$/.test(value) && isStringInYaml11(value);
  return isPlain ? value : quoteString(value);
}
