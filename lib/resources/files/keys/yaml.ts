// Edits one YAML document. The library's own output would reformat the rest of the file.

import {
  isAlias,
  isCollection,
  isNode,
  isSeq,
  isMap as isYamlMap,
  type Pair,
  visit,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import {
  compareLists,
  type Data,
  dataAt,
  type Format,
  isList,
  isMap,
  type KeyChange,
  type Patch,
  valuesOf,
} from './data.ts';
import {
  applySplices,
  cut,
  editBraces,
  formatBrackets,
  indentAt,
  insert,
  lineEnd,
  lineStart,
  nextLine,
  replace,
  type Splice,
  skip,
  startsLine,
} from './splice.ts';
import {
  blockLines,
  blockScalarLines,
  detectIndents,
  flowValue,
  formatLike,
  type Indents,
  isBlock,
  linesBelowKey,
} from './yaml-format.ts';
import { readYaml, type YamlFile } from './yaml-read.ts';
import {
  afterColon,
  beforeValue,
  bracesOf,
  finalBlockScalar,
  isBlockScalar,
  isEmpty,
  keepsBlankLines,
  listDashes,
  propertiesOf,
  spanOf,
} from './yaml-spans.ts';

export const yaml: Format = {
  name: 'YAML',
  parse(text) {
    const file = readYaml(text);
    const { root, data } = file;
    return {
      data,
      edit(patch, eol) {
        const indents = detectIndents(text);
        if (isYamlMap(root)) return editMap({ ...file, indents, eol }, root, data, patch);
        const withoutNull = isEmpty(root) ? [] : [cut(text, spanOf(text, root))];
        return [...withoutNull, insert(file.end, blockLines(valuesOf(patch), indents))];
      },
    };
  },
};

interface Source extends YamlFile {
  readonly indents: Indents;
  readonly eol: string;
}

/** An entry of the file that changes. */
interface Changed {
  readonly pair: Pair;
  readonly index: number;
  readonly change: KeyChange;
  readonly before: Data | undefined;
}

/** Leaves out what it cannot do, such as removing a key that `<<` provides. The check of the result finds that. */
function editMap(source: Source, map: YAMLMap, data: Data | undefined, patch: Patch, parent?: Pair): readonly Splice[] {
  const missing = new Map(patch);
  const changed = map.items.flatMap((pair, index): readonly Changed[] => {
    const key = source.keys.get(pair);
    const change = key === undefined ? undefined : patch.get(key);
    if (key === undefined || change === undefined) return [];
    missing.delete(key);
    return [{ pair, index, change, before: dataAt(data, [key]) }];
  });
  const nested = changed.flatMap(({ pair, change, before }) =>
    change.kind === 'edit' && isYamlMap(pair.value) ? editMap(source, pair.value, before, change.patch, pair) : [],
  );
  if (map.flow === true) return [...nested, ...editFlowMap(source, map, changed, missing)];
  const rows = [...missing].flatMap(([key, change]) => {
    if (change.kind === 'set') return blockLines(new Map([[key, change.value]]), source.indents);
    const below = change.kind === 'edit' ? overrideShared(source, dataAt(data, [key]), change.patch) : undefined;
    return below === undefined ? [] : [`${flowValue(key)}:`, ...below];
  });
  const isEmptied = rows.length === 0 && changed.filter(isRemoved).length === map.items.length;
  // PyYAML rejects `...` after no content.
  if (isEmptied && map === source.root && source.end < source.text.length) rows.push('{}');
  // A key with nothing below it would be null.
  const braces = isEmptied && parent !== undefined ? [insert(beforeValue(source.text, parent), ' {}')] : [];
  return [...nested, ...editBlockMap(source, map, changed, rows), ...braces];
}

const isRemoved = ({ change }: Changed): boolean => change.kind === 'remove';

function editFlowMap(source: Source, map: YAMLMap, changed: readonly Changed[], missing: Patch): readonly Splice[] {
  const { text } = source;
  const replaced = changed.flatMap(({ pair, change }) => {
    if (change.kind !== 'set') return [];
    const { end } = spanOf(text, pair);
    const start = afterColon(pair);
    const value = `${keptProperties(pair, change.value)} ${formatInline(source, change.value, pair.value, 'flow')}`;
    return [start === undefined ? insert(end, `:${value}`) : replace({ start, end }, value)];
  });
  const removed = new Set(changed.filter(isRemoved).map(({ index }) => index));
  // A file in JSON's syntax stays in it.
  const [model] = map.items;
  const added = [...valuesOf(missing)].map(
    ([key, value]) => `${formatLike(key, model?.key, 'flow')}: ${formatLike(value, model?.key, 'flow')}`,
  );
  return [...replaced, ...editBraces(text, bracesOf(text, map), removed, () => added)];
}

function indentOf(text: string, map: YAMLMap): string {
  const { start } = spanOf(text, map.items[0]);
  return ' '.repeat(start - lineStart(text, start));
}

/** Returns the start of the line below a block. Comments that are indented further than its keys belong to it. */
const lineBelow = (text: string, node: unknown, indent: string): number =>
  skip(text, nextLine(text, spanOf(text, node).end), new RegExp(`(?:${indent} +#[^\\n]*\\n?)*`));

const indentRows = (indent: string, rows: readonly string[]): readonly string[] =>
  rows.map((row) => (row === '' ? '' : indent + row));

/** `rows` are the lines of the new entries. */
function editBlockMap(
  source: Source,
  map: YAMLMap,
  changed: readonly Changed[],
  rows: readonly string[],
): readonly Splice[] {
  const { text } = source;
  const indent = indentOf(text, map);
  let above: unknown;
  const splices = changed.flatMap((entry, i) => {
    const { pair, index, change, before } = entry;
    if (change.kind === 'set') return replaceValue(source, pair, before, change.value, indent);
    if (change.kind === 'edit') {
      const below = isAlias(pair.value) ? overrideShared(source, before, change.patch) : undefined;
      return below === undefined ? [] : [replaceAfterColon(source, pair, '', indentRows(indent, below))];
    }
    const previous = changed[i - 1];
    if (previous?.index !== index - 1 || !isRemoved(previous)) above = map.items[index - 1];
    return [cutEntry(text, pair, above, indent)];
  });
  const end = lineBelow(text, map, indent);
  const last = map.items.at(-1);
  // A line ending after a block scalar that lacks one would change its value.
  const isOpen = end === text.length && !text.endsWith('\n') && finalBlockScalar(last) !== undefined;
  const added = insert(isOpen ? lineStart(text, spanOf(text, last).start) : end, indentRows(indent, rows));
  return isOpen ? [added, ...splices] : [...splices, added];
}

/** `above` is the entry that stays above the removed one. */
function cutEntry(text: string, pair: Pair, above: unknown, indent: string): Splice {
  const splice = cut(text, spanOf(text, pair));
  const scalar = finalBlockScalar(above);
  if (scalar === undefined) return splice;
  // The scalar would take in the comments of the removed entry, and with `+` also blank lines.
  const end = skip(text, splice.end, new RegExp(`(?:(?: *\\r?\\n)*${indent} +#[^\\n]*\\n?)*`));
  return { ...splice, end: keepsBlankLines(text, scalar) ? skip(text, end, /(?: *\r?\n)*/) : end };
}

/** An anchor stays. So does the tag of a list, such as Compose's `!override`, which says how to use any list. */
const keptProperties = (pair: Pair, value: Data): string =>
  propertiesOf(pair)
    .filter(({ type }) => type === 'anchor' || (isSeq(pair.value) && isList(value)))
    .map((token) => ` ${token.source}`)
    .join('');

function formatInline({ text, eol }: Source, value: Data, old: unknown, context: 'block' | 'flow'): string {
  if (!isList(value) || !isSeq(old)) return formatLike(value, old, context);
  const items = value.map((item) => formatLike(item, old.items[0], 'flow'));
  return formatBrackets(text, bracesOf(text, old), items, eol);
}

/** Replaces a value in a block mapping whose keys have this indentation. */
function replaceValue(
  source: Source,
  pair: Pair,
  before: Data | undefined,
  value: Data,
  indent: string,
): readonly Splice[] {
  const { text, indents, eol } = source;
  const old = pair.value;
  const hasItemLines = isSeq(old) && old.flow !== true && startsLine(text, spanOf(text, old).start);
  if (hasItemLines && isList(before) && isList(value) && value.length > 0)
    return [replaceItems(source, old, before, value)];
  const properties = keptProperties(pair, value);
  const [header, ...lines] = (isBlockScalar(old) && typeof value === 'string' && blockScalarLines(value)) || [];
  if (header !== undefined) {
    const { start, end } = spanOf(text, old);
    const inner = /\n( +)\S/.exec(text.slice(start, end))?.[1] ?? indent + indents.map;
    const splice = replaceAfterColon(source, pair, `${properties} ${header}`, indentRows(inner, lines));
    return splice.end === text.length ? [splice, insert(text.length, eol)] : [splice];
  }
  if (isBlock(value) && !(isCollection(old) && old.flow === true && old.items.length > 0))
    return [replaceAfterColon(source, pair, properties, indentRows(indent, linesBelowKey(value, indents)))];
  const start = beforeValue(text, pair);
  const gap = text.slice(start, skip(text, start, /[ \t]+(?=[^\s#])/)) || ' ';
  return [replaceAfterColon(source, pair, properties + gap + formatInline(source, value, old, 'block'), [])];
}

/** Writes `head` on the key's line, and `rows` below it. A comment after the old value, or after the key, follows `head`. */
function replaceAfterColon({ text, eol }: Source, pair: Pair, head: string, rows: readonly string[]): Splice {
  const span = spanOf(text, pair);
  const end = lineEnd(text, span.end);
  const below = rows.map((row) => eol + row).join('');
  const start = afterColon(pair);
  if (start === undefined) return insert(end, `${eol}${indentAt(text, span.start)}:${head}${below}`);
  const afterKey = /^(?:[ \t]+(?:[&!]\S*|[|>][-+\d]*))*([ \t]+#.*)/.exec(text.slice(start, lineEnd(text, start)))?.[1];
  const afterValue = finalBlockScalar(pair) === undefined ? text.slice(span.end, end) : '';
  return replace({ start, end }, head + (afterKey ?? afterValue) + below);
}

/** Replaces the items of a block sequence that differ. */
function replaceItems(
  { text, indents }: Source,
  list: YAMLSeq,
  before: readonly Data[],
  value: readonly Data[],
): Splice {
  const { start, end, items } = compareLists(before, value);
  const dashes = listDashes(list);
  const indent = indentAt(text, dashes[0] ?? 0);
  const rows = items.length === 0 ? [] : blockLines(items, indents, list.items[start] ?? list.items[0]);
  const from =
    start < end || start === 0 ? lineStart(text, dashes[start] ?? 0) : lineBelow(text, list.items[start - 1], indent);
  const to = start < end ? lineBelow(text, list.items[end - 1], indent) : from;
  return replace({ start: from, end: to }, indentRows(indent, rows));
}

/**
 * Returns the lines below a key that give it a map of its own, in place of one that it shares through an alias or `<<`.
 * They merge the shared map if that can express the patch and the file's reader knows `<<`, and otherwise copy it.
 */
function overrideShared(source: Source, data: Data | undefined, patch: Patch): readonly string[] | undefined {
  const { text, eol, indents } = source;
  const map = isMap(data) ? source.nodes.get(data) : undefined;
  if (map === undefined || map.tag !== undefined) return undefined;
  const values = valuesOf(patch);
  if (source.usesMergeKeys && map.anchor !== undefined && values.size === patch.size)
    return indentRows(indents.map, [`<<: *${map.anchor}`, ...blockLines(values, indents)]);
  if (hasInnerAnchor(map)) return undefined;
  const span = spanOf(text, map);
  const indent = map.flow === true ? '' : indentOf(text, map);
  const start = map.flow === true ? span.start : spanOf(text, map.items[0]).start - indent.length;
  const part = { start, end: map.flow === true ? span.end : lineBelow(text, map, indent) };
  const copy = applySplices(text, editMap(source, map, data, patch), eol, part).replace(/\r?\n$/, '');
  const rows = copy.split(/\r?\n/).map((row) => row.replace(new RegExp(`^ {0,${indent.length}}`), ''));
  return indentRows(indents.map, rows.every((row) => /^\s*(#|$)/.test(row)) ? ['{}'] : rows);
}

/** PyYAML rejects a second anchor with the same name. */
function hasInnerAnchor(map: YAMLMap): boolean {
  let found = false;
  visit(map, (_key, node) => {
    found ||= node !== map && isNode(node) && node.anchor !== undefined;
  });
  return found;
}
