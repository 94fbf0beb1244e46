// Reads one YAML document as data, and accepts what PyYAML and Go's parser accept. A key is its text: `3.10` is not `3.1`.
// No message comes from the library, whose messages quote the file.

import {
  CST,
  Document,
  isAlias,
  isNode,
  isScalar,
  isSeq,
  Lexer,
  type Node,
  type Pair,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { lineAt } from '../../../core/text.ts';
import { isLimitError, parseYamlDocument } from '../../../core/yaml.ts';
import { type Data, type DataMap, isList, isMap, repeatedKey, toData, UneditableText } from './data.ts';
import { nextLine } from './splice.ts';

export interface YamlFile {
  readonly text: string;
  readonly root: Node | null;
  readonly data: Data;
  /** The offset of `...`, or of an empty second document, or else the end of the text. */
  readonly end: number;
  /** The key of each entry, except for `<<`. */
  readonly keys: ReadonlyMap<Pair, string>;
  /** Where each map in `data` is written. An alias has the same map as its anchor. */
  readonly nodes: ReadonlyMap<DataMap, YAMLMap>;
  readonly usesMergeKeys: boolean;
}

/** @throws UneditableText */
export function readYaml(text: string): YamlFile {
  const strict = parse(text);
  const { contents: root, errors } = strict.errors.some(({ code }) => code === 'BAD_INDENT' || code === 'MISSING_CHAR')
    ? parse(joinFlowLines(text))
    : strict;
  const [error] = errors;
  if (error !== undefined && isLimitError(error)) throw new UneditableText(error.message.replace(/^nested/, 'is $&'));
  if (error !== undefined && error.code !== 'MULTIPLE_DOCS')
    throw invalid(text, error.code.toLowerCase().replaceAll('_', ' '), error.pos[0]);
  if (error !== undefined && /^(?!(?:---)?[ \t]*(?:#|$))/m.test(text.slice(error.pos[0])))
    throw new UneditableText('has several YAML documents', 'manage it with file()');
  const end = /^\.\.\.(?=\s|$)/m.exec(text)?.index ?? error?.pos[0] ?? text.length;
  return { text, root, end, ...readData(text, root) };
}

const parse = (text: string): Document.Parsed =>
  parseYamlDocument(text, { keepSourceTokens: true, uniqueKeys: false, resolveKnownTags: false });

const invalid = (text: string, reason: string, offset = 0): UneditableText =>
  new UneditableText(`is not valid YAML: ${reason} in line ${lineAt(text, offset)}`);

/** The value of an alias inside its own anchor. */
const circular = Symbol('circular');

/** `<<` copies keys, so a small file can have many. */
const maxMergedKeys = 2_000_000;

function readData(text: string, root: Node | null): Omit<YamlFile, 'text' | 'root' | 'end'> {
  const anchors = new Map<string, { data: Data }>();
  const keys = new Map<Pair, string>();
  const nodes = new Map<DataMap, YAMLMap>();
  let usesMergeKeys = false;
  let mergedKeys = 0;

  function read(node: unknown): Data {
    if (!isNode(node)) return null;
    if (isAlias(node)) {
      const anchor = anchors.get(node.source);
      if (anchor === undefined) throw invalid(text, 'an alias without an anchor', node.range?.[0]);
      return anchor.data;
    }
    const anchor: { data: Data } = { data: circular };
    if (node.anchor !== undefined) anchors.set(node.anchor, anchor);
    if (isScalar(node)) anchor.data = readScalar(text, node);
    else anchor.data = isSeq(node) ? node.items.map(read) : readMap(node);
    return anchor.data;
  }

  function readMap(node: YAMLMap): DataMap {
    const map = new Map<string, Data>();
    const merged: Data[] = [];
    for (const pair of node.items) {
      const { key } = pair;
      const [keyData, value] = [read(key), read(pair.value)];
      if (isScalar(key) && key.type === 'PLAIN' && key.source === '<<') {
        usesMergeKeys = true;
        merged.push(value);
        continue;
      }
      const [start, end] = (isNode(key) && key.range) || [0, 0];
      const otherName = typeof keyData === 'string' ? keyData : `\0${text.slice(start, end)}`;
      const name = isScalar(key) ? (key.source ?? '') : otherName;
      keys.set(pair, name);
      map.set(name, map.has(name) ? repeatedKey : value);
    }
    for (const source of merged.flatMap((value) => (isList(value) ? value : [value]))) {
      if (!isMap(source)) throw invalid(text, '<< without a map, for the map that starts', node.range?.[0]);
      mergedKeys += source.size;
      if (mergedKeys > maxMergedKeys) throw new UneditableText(`merges more than ${maxMergedKeys} keys with <<`);
      for (const [name, value] of source) if (!map.has(name)) map.set(name, value);
    }
    nodes.set(map, node);
    return map;
  }

  const data = read(root) ?? new Map<string, Data>();
  return { data, keys, nodes, usesMergeKeys };
}

function readScalar(text: string, node: Scalar): Data {
  if (isAmbiguous(node)) return Symbol.for(`${node.tag} ${node.source}`);
  const token = node.srcToken;
  if (!CST.isScalar(token) || token.type === 'block-scalar' || text.startsWith(token.source, token.offset))
    return toData(node.value);
  // Its lines were joined for the parser.
  return CST.resolveAsScalar({ ...token, source: text.slice(token.offset, token.offset + token.source.length) }).value;
}

const yaml11Patterns = new Document(null, { version: '1.1' }).schema.tags.flatMap(({ test }) => test ?? []);
export const isStringInYaml11 = (plain: string): boolean => !yaml11Patterns.some((pattern) => pattern.test(plain));

/** Whether readers may disagree about a scalar: it has a tag, or YAML 1.1 and 1.2 differ, as for `yes` and `0644`. */
function isAmbiguous({ tag, type, value, source = '' }: Scalar): boolean {
  if (tag !== undefined) return true;
  if (type !== 'PLAIN') return false;
  return typeof value === 'string' ? !isStringInYaml11(value) : /^[-+]?(0[\do]|\d+e)/i.test(source);
}

/**
 * Puts each text in brackets, braces or quotes on one line, and keeps all offsets. YAML demands that their further lines
 * are indented, and most readers do not.
 */
function joinFlowLines(text: string): string {
  const pieces: string[] = [];
  let done = 0;
  for (let found = findFlowLines(text, 0); found !== undefined; found = findFlowLines(text, nextLine(text, done))) {
    pieces.push(text.slice(done, found.offset), found.source);
    done = found.offset + found.source.length;
  }
  return pieces.join('') + text.slice(done);
}

interface Lexeme {
  readonly offset: number;
  readonly source: string;
  readonly type: CST.TokenType | null;
}

function* lex(text: string, start: number): Generator<Lexeme> {
  let offset = start;
  let isContent = false;
  for (const source of new Lexer().lex(text.slice(start))) {
    const type: Lexeme['type'] = isContent ? null : CST.tokenType(source);
    isContent = type === 'scalar';
    // These mark a change of the lexer's state, and are not in the text.
    if (type === 'scalar' || type === 'doc-mode') continue;
    yield { offset, source, type };
    if (type !== 'flow-error-end') offset += source.length;
  }
}

/** Finds the next text in brackets, braces or quotes that has several lines, and returns it on one. */
function findFlowLines(text: string, start: number): Omit<Lexeme, 'type'> | undefined {
  let end = start;
  for (const { offset, type } of lex(text, start)) {
    if (offset < end || !/^flow-\w+-start$|-quoted-scalar$/.test(type ?? '')) continue;
    const source = readOnOneLine(text, offset);
    if (source === undefined) return undefined;
    if (!text.startsWith(source, offset)) return { offset, source };
    end = offset + source.length;
  }
  return undefined;
}

/** At the start of a text, the lexer accepts any indentation. Returns undefined if a bracket is not closed. */
function readOnOneLine(text: string, start: number): string | undefined {
  let line = '';
  let depth = 0;
  for (const { source, type } of lex(text, start)) {
    if (type === 'flow-error-end') break;
    line += type === 'comment' ? ' '.repeat(source.length) : source.replaceAll(/[\r\n]/g, ' ');
    if (type === 'flow-map-start' || type === 'flow-seq-start') depth += 1;
    if (type === 'flow-map-end' || type === 'flow-seq-end') depth -= 1;
    if (depth === 0) return line;
  }
  return undefined;
}
