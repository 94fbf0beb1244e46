// Edits JSON, which may have comments and trailing commas.

import { getNodeValue, type Node, type ParseError, parseTree, printParseErrorCode } from 'jsonc-parser';
import { lineAt } from '../../../core/text.ts';
import {
  type Data,
  type Format,
  isList,
  isMap,
  type KeyPath,
  type Patch,
  quoteString,
  repeatedKeyError,
  toData,
  UneditableText,
  valuesOf,
} from './data.ts';
import { type Braces, editBraces, indentAt, insert, replace, type Span, type Splice } from './splice.ts';

export const json: Format = {
  name: 'JSON',
  parse(text) {
    const root = parse(text);
    return {
      data: root === undefined ? new Map() : toData(getNodeValue(root)),
      edit(patch, eol) {
        const unit = /^[ \t]+(?=")/m.exec(text)?.[0] ?? '  ';
        if (root === undefined) return [insert(text.length, [formatValue(valuesOf(patch), { indent: '', unit, eol })])];
        const isExpanded = spansLines(text, root) || root.children?.length === 0;
        return editObject({ text, unit, eol, isExpanded }, root, patch, []);
      },
    };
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

interface Source {
  readonly text: string;
  readonly unit: string;
  readonly eol: string;
  /** Set if the entries of an empty object get lines of their own. */
  readonly isExpanded: boolean;
}

function editObject(source: Source, object: Node, patch: Patch, above: KeyPath): readonly Splice[] {
  const { text, unit, eol } = source;
  const format = (value: Data, indent?: string): string =>
    formatValue(value, indent === undefined ? undefined : { indent, unit, eol });
  const hasLines = spansLines(text, object);
  const found = new Set<string>();
  const removed = new Set<number>();
  const splices = (object.children ?? []).flatMap(({ children: [name, old] = [] }, i): readonly Splice[] => {
    const key = String(name?.value);
    const change = patch.get(key);
    if (change === undefined || old === undefined) return [];
    if (found.has(key)) throw repeatedKeyError([...above, key]);
    found.add(key);
    if (change.kind === 'edit') return editObject(source, old, change.patch, [...above, key]);
    if (change.kind === 'remove') {
      removed.add(i);
      return [];
    }
    const isExpanded = old.children === undefined ? hasLines : spansLines(text, old);
    return [replace(spanOf(old), format(change.value, isExpanded ? indentAt(text, old.offset) : undefined))];
  });
  const added = [...valuesOf(patch)].filter(([key]) => !found.has(key));
  const formatAdded = (indent?: string): readonly string[] =>
    added.map(([key, value]) => `${quoteString(key)}: ${format(value, indent)}`);
  if (object.children?.length !== 0 || !source.isExpanded)
    return [...splices, ...editBraces(text, bracesOf(object), removed, formatAdded)];
  const inside = { start: object.offset + 1, end: object.offset + object.length - 1 };
  const outer = indentAt(text, object.offset);
  const lines = formatAdded(outer + unit).map((entry) => eol + outer + unit + entry);
  return [replace(inside, `${text.slice(inside.start, inside.end).trimEnd()}${lines.join(',')}${eol}${outer}`)];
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
