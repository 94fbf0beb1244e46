// Edits JSON, which may have comments and trailing commas.

import { getNodeValue, type Node, type ParseError, parseTree, printParseErrorCode } from 'jsonc-parser';
import { lineAt } from '../../../core/text.ts';
import {
  type Data,
  type Format,
  formatPath,
  isList,
  isMap,
  type KeyPath,
  nest,
  quoteString,
  toData,
  UneditableText,
} from './data.ts';
import { addEntry, appendLines, type Braces, indentAt, removeEntry, replace, type Span } from './splice.ts';

export const json: Format = {
  name: 'JSON',
  read(text) {
    const root = parse(text);
    return root === undefined ? new Map() : toData(getNodeValue(root));
  },
  set(text, path, value, eol) {
    const root = parse(text);
    if (root === undefined)
      return appendLines(text, [formatValue(nest(path, value), { indent: '', unit: '  ', eol })], eol);
    const { object, index, rest } = locate(root, path);
    const [key = '', ...below] = rest;
    const unit = /^[ \t]+(?=")/m.exec(text)?.[0] ?? '  ';
    const format = (indent?: string): string =>
      formatValue(nest(below, value), indent === undefined ? undefined : { indent, unit, eol });
    const formatEntry = (indent?: string): string => `${quoteString(key)}: ${format(indent)}`;
    const old = object.children?.[index]?.children?.[1];
    if (old !== undefined) {
      const isExpanded = spansLines(text, old) || (old.children === undefined && spansLines(text, object));
      return replace(text, spanOf(old), format(isExpanded ? indentAt(text, old.offset) : undefined));
    }
    const inside = { start: object.offset + 1, end: object.offset + object.length - 1 };
    if (object.children?.length !== 0 || (object !== root && !spansLines(text, root)))
      return addEntry(text, bracesOf(object), formatEntry, eol);
    const outer = indentAt(text, object.offset);
    const comments = text.slice(inside.start, inside.end).trimEnd();
    return replace(text, inside, `${comments}${eol}${outer}${unit}${formatEntry(outer + unit)}${eol}${outer}`);
  },
  remove(text, path) {
    const root = parse(text);
    if (root === undefined) return text;
    const { object, index } = locate(root, path);
    return removeEntry(text, bracesOf(object), index);
  },
};

function parse(text: string): Node | undefined {
  const errors: ParseError[] = [];
  const root = parseTree(text, errors, { allowTrailingComma: true, allowEmptyContent: true });
  const [first] = errors;
  if (first === undefined) return root;
  const reason = printParseErrorCode(first.error).replaceAll(/\B[A-Z]/g, ' $&');
  throw new UneditableText(`is not valid JSON: ${reason.toLowerCase()} in line ${lineAt(text, first.offset)}`);
}

interface Location {
  /** The innermost object on the path. */
  readonly object: Node;
  /** The position of `rest[0]` among its properties, or -1. */
  readonly index: number;
  readonly rest: KeyPath;
}

function locate(object: Node, path: KeyPath): Location {
  const keys = (object.children ?? []).map((property): unknown => property.children?.[0]?.value);
  const index = keys.indexOf(path[0]);
  if (index !== keys.lastIndexOf(path[0]))
    throw new UneditableText(`has the key ${formatPath(path.slice(0, 1))} twice`);
  const child = object.children?.[index]?.children?.[1];
  return path.length > 1 && child?.type === 'object' ? locate(child, path.slice(1)) : { object, index, rest: path };
}

const spanOf = ({ offset, length }: Node): Span => ({ start: offset, end: offset + length });
const bracesOf = (object: Node): Braces => ({ ...spanOf(object), entries: (object.children ?? []).map(spanOf) });
const spansLines = (text: string, { offset, length }: Node): boolean =>
  text.slice(offset, offset + length).includes('\n');

interface Layout {
  /** The indentation of the line on which the value starts. */
  readonly indent: string;
  readonly unit: string;
  readonly eol: string;
}

/** Without a layout, the value is on one line. */
function formatValue(value: Data, layout: Layout | undefined): string {
  if (!isMap(value) && !isList(value)) return typeof value === 'string' ? quoteString(value) : String(value);
  const inner = layout && { ...layout, indent: layout.indent + layout.unit };
  const items = isMap(value)
    ? [...value].map(([key, child]) => `${quoteString(key)}: ${formatValue(child, inner)}`)
    : value.map((item) => formatValue(item, inner));
  const body =
    layout === undefined || items.length === 0
      ? items.join(', ')
      : `${items.map((item) => layout.eol + layout.indent + layout.unit + item).join(',')}${layout.eol}${layout.indent}`;
  return isMap(value) ? `{${body}}` : `[${body}]`;
}
