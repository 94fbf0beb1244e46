import { isDeepStrictEqual } from 'node:util';
import { type Document, isMap, isScalar, isSeq, LineCounter, type ParsedNode, visit } from 'yaml';
import { badInput } from '../core/errors.ts';
import { isObject } from '../core/objects.ts';
import { parseYamlDocument, yamlToValue } from '../core/yaml.ts';

const scalarTags = ['!env', '!file', '!age'].map((tag) => ({ tag, resolve: (text: string) => text }));

/** Parses a vars file. @throws BadInput with the position if it is not valid YAML */
export function parseVarsText(text: string, file: string): Document.Parsed {
  const lineCounter = new LineCounter();
  const document = parseYamlDocument(text, { merge: true, lineCounter, customTags: scalarTags });
  const [error] = document.errors;
  if (error === undefined) return document;
  const { line, col } = lineCounter.linePos(error.pos[0]);
  throw badInput(`${file}:${line}:${col}  invalid YAML: ${error.message}`, {
    fix: 'correct the syntax at that position',
  });
}

/** An `!age` value and its position in the text. It is either a block scalar or a quoted scalar. */
interface AgeValue {
  readonly armored: string;
  /** The one-based line number. */
  readonly line: number;
  /** Character offsets. The range of a block includes its last newline. */
  readonly start: number;
  readonly end: number;
}

/** Returns the `!age` values of a vars file in order. @throws BadInput if it is not valid YAML */
export function findAgeValues(text: string, file: string): readonly AgeValue[] {
  const values: AgeValue[] = [];
  visit(parseVarsText(text, file), {
    Scalar(_, node) {
      if (node.tag !== '!age' || !node.range) return;
      const [start, end] = node.range;
      values.push({ armored: String(node.value), line: text.slice(0, start).split('\n').length, start, end });
    },
  });
  return values;
}

/** Replaces each of `values` with the entry of `armored` at the same index, and preserves the rest of the text. */
export function replaceAgeValues(text: string, values: readonly AgeValue[], armored: readonly string[]): string {
  return values.reduceRight((after, { start, end }, i) => {
    const value = formatLike(after.slice(start, end), armored[i] ?? '');
    return after.slice(0, start) + value + after.slice(end);
  }, text);
}

/** Formats `armored` in the style of `original`: as a block with the same indentation, or quoted. */
function formatLike(original: string, armored: string): string {
  const [head = '', first = ''] = original.split('\n');
  if (!head.startsWith('|')) return JSON.stringify(armored);
  return `${head}\n${indentLines(armored, first.length - first.trimStart().length)}\n`;
}

/** Indents each line and drops the trailing newline. */
export function indentLines(armored: string, spaces: number): string {
  const lines = armored.trimEnd().split('\n');
  return lines.map((line) => ' '.repeat(spaces) + line).join('\n');
}

/** Whether `after` has the data of `before`, except that `path` is the `!age` value `armored`. */
export function changesOnlyPath(before: Document.Parsed, after: string, path: VarPath, armored: string): boolean {
  try {
    const document = parseVarsText(after, '');
    const node = document.getIn(path, true);
    const isSet = isScalar(node) && node.tag === '!age' && String(node.value).trim() === armored.trim();
    return isSet && isDeepStrictEqual(maskPath(yamlToValue(document), path), maskPath(yamlToValue(before), path));
  } catch {
    return false;
  }
}

/** Replaces the value at `path` with a placeholder, so that a comparison ignores it. */
function maskPath(value: unknown, [key, ...rest]: VarPath): unknown {
  if (key === undefined) return true;
  if (Array.isArray(value)) return value.map((item, i) => (i === Number(key) ? maskPath(item, rest) : item));
  const map = isObject(value) ? value : {};
  return { ...map, [key]: maskPath(Reflect.get(map, key), rest) };
}

export type VarPath = readonly (string | number)[];

/**
 * Sets `path` in the YAML text to an `!age` value, and adds missing keys. Comments, order and formatting are preserved.
 * @throws BadInput if the path holds a map or list, or cannot be set without changing other values
 */
export function putAgeValue(text: string, file: string, path: VarPath, armored: string): string {
  const document = parseVarsText(text, file);
  const name = path.join('.');
  const current = document.getIn(path, true);
  if (isMap(current) || isSeq(current)) {
    throw badInput(`${file}: ${name} is a ${isMap(current) ? 'map' : 'list'}`, {
      fix: 'select a single value in it, for example --key a.b.c',
    });
  }
  const candidates = document.hasIn(path)
    ? replaceValue(text, document, path, armored)
    : [insertValue(text, document, path, armored)];
  const result = candidates.find((edit) => edit !== undefined && changesOnlyPath(document, edit, path, armored));
  if (result !== undefined) return result;
  throw badInput(`${file}: ${name} cannot be set without changing other values`, {
    fix: 'run `npx konverge secrets encrypt` without --in, and paste its output',
  });
}

/** Returns two candidate texts: one with a block scalar, and one with a quoted scalar for where YAML allows no block. */
function replaceValue(text: string, document: Document.Parsed, path: VarPath, armored: string): readonly string[] {
  const parent = document.getIn(path.slice(0, -1), true);
  const value = document.getIn(path, true);
  const range = isScalar(value) ? value.range : undefined;
  const key = keyRange(parent, path.at(-1));
  const from = key?.[1] ?? range?.[0];
  if (!range || from === undefined) return [];
  const indent = (key === undefined ? indentAt(text, from) : columnAt(text, key[0])) + 2;
  const end = text[range[1] - 1] === '\n' && range[1] > range[0] ? range[1] - 1 : range[1];
  const rest = restOfLine(text, end);
  const prefix = text.slice(0, from) + (key === undefined ? '' : ' ');
  const block = `!age |${rest}\n${indentLines(armored, indent)}`;
  const quoted = `!age ${JSON.stringify(armored)}${rest}`;
  return [block, quoted].map((scalar) => prefix + scalar + text.slice(end + rest.length));
}

/** Appends the missing keys to the deepest existing map on the path. */
function insertValue(text: string, document: Document.Parsed, path: VarPath, armored: string): string | undefined {
  const depth = path.findIndex((_, i) => !isNonEmptyMap(document.getIn(path.slice(0, i + 1), true)));
  const missing = path.slice(depth);
  const parent = depth === 0 ? document.contents : document.getIn(path.slice(0, depth), true);
  if (missing.some((key) => typeof key === 'number')) return undefined;
  // If the key exists without a value, the content starts on the next line.
  const isBare = document.hasIn(path.slice(0, depth + 1));
  const column = isNonEmptyMap(parent) ? columnAt(text, parent.range[0]) : 0;
  const keys = isBare ? missing.slice(1) : missing;
  const at = isBare
    ? keyRange(parent, missing[0])?.[1]
    : isNonEmptyMap(parent)
      ? findMapEnd(text, parent)
      : text.length;
  if (at === undefined) return undefined;
  const end = at + restOfLine(text, at).length;
  const first = isBare ? column + 2 : column;
  const lines = keys.map((key, i) => `${' '.repeat(first + i * 2)}${formatKey(String(key))}:`);
  const block = `${lines.join('\n')} !age |\n${indentLines(armored, first + keys.length * 2)}`;
  const before = text.slice(0, end);
  return `${before}${before === '' || before.endsWith('\n') ? '' : '\n'}${block}\n${text.slice(end).replace(/^\n/, '')}`;
}

interface NonEmptyMap {
  readonly items: readonly { readonly key: unknown; readonly value: unknown }[];
  readonly range: readonly [number, number, number];
}

function isNonEmptyMap(node: unknown): node is NonEmptyMap & ParsedNode {
  return isMap(node) && node.items.length > 0 && node.range !== null && node.range !== undefined;
}

/** Returns the offset after the last character of the map. */
function findMapEnd(text: string, { range }: NonEmptyMap): number {
  const value = text.slice(range[0], range[1]).trimEnd();
  return range[0] + value.length;
}

/** Returns the offsets of a key, including its colon, or undefined if the parent is not a map. */
function keyRange(parent: unknown, key: string | number | undefined): readonly [number, number] | undefined {
  if (!isMap(parent)) return undefined;
  const entry = parent.items.find((pair) => isScalar(pair.key) && String(pair.key.value) === String(key));
  const range = isScalar(entry?.key) ? entry.key.range : undefined;
  return range ? [range[0], range[1] + 1] : undefined;
}

const restOfLine = (text: string, at: number): string => /^[^\n]*/.exec(text.slice(at))?.[0] ?? '';

/** Returns the zero-based column of an offset. */
const columnAt = (text: string, at: number): number => at - lineStart(text, at);

const lineStart = (text: string, at: number): number => (at === 0 ? 0 : text.lastIndexOf('\n', at - 1) + 1);

function indentAt(text: string, at: number): number {
  const line = text.slice(lineStart(text, at), at);
  return line.length - line.trimStart().length;
}

const formatKey = (key: string): string => (/^[\w-]+$/.test(key) ? key : JSON.stringify(key));
