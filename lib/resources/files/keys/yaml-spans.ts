// The positions of YAML nodes, without the comments and line endings that the parser counts to them.

import {
  type CST,
  isCollection,
  isNode,
  isPair,
  isScalar,
  type Pair,
  type Scalar,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import type { Braces, Span } from './splice.ts';

const endOf = ({ offset, source }: CST.SourceToken): number => offset + source.length;
const isProperty = ({ type }: CST.SourceToken): boolean => type === 'anchor' || type === 'tag';

export const isEmpty = (node: unknown): boolean => !isNode(node) || node.range?.[0] === node.range?.[1];

/** Returns undefined for a key without a colon, as in `{a}` and `? a`. */
export function afterColon({ srcToken }: Pair): number | undefined {
  const colon = srcToken?.sep?.find(({ type }) => type === 'map-value-ind');
  return colon && endOf(colon);
}

/** Returns the anchor and the tag of an entry's value. */
export const propertiesOf = ({ srcToken }: Pair): readonly CST.SourceToken[] => srcToken?.sep?.filter(isProperty) ?? [];

/** Returns the offset after the colon, anchor and tag. */
export function beforeValue(text: string, pair: Pair): number {
  const property = propertiesOf(pair).at(-1);
  return property === undefined ? (afterColon(pair) ?? spanOf(text, pair.key).end) : endOf(property);
}

/** An entry starts with the `?`, anchor or tag of its key. */
export function spanOf(text: string, node: unknown): Span {
  if (isPair(node)) {
    const first = node.srcToken?.start.find((token) => isProperty(token) || token.type === 'explicit-key-ind');
    const end = isEmpty(node.value) ? beforeValue(text, node) : spanOf(text, node.value).end;
    return { start: first?.offset ?? spanOf(text, node.key).start, end };
  }
  const [start = 0, end = 0] = (isNode(node) && node.range) || [];
  if (isCollection(node) && node.flow !== true) return { start, end: spanOf(text, node.items.at(-1)).end };
  const source = text.slice(start, end);
  const hasBlankLines = isBlockScalar(node) && (keepsBlankLines(text, node) || /\n[ \t]+\n?$/.test(node.source ?? ''));
  return { start, end: start + (hasBlankLines ? source.replace(/\r?\n$/, '') : source.trimEnd()).length };
}

export const isBlockScalar = (node: unknown): node is Scalar =>
  isScalar(node) && (node.type === 'BLOCK_LITERAL' || node.type === 'BLOCK_FOLDED');

export function keepsBlankLines(text: string, { range }: Scalar): boolean {
  const [start = 0] = range ?? [];
  return /^[|>]\d?\+/.test(text.slice(start, start + 3));
}

/** Returns the block scalar that a node or entry ends with. It takes in indented lines that come to follow it. */
export function finalBlockScalar(node: unknown): Scalar | undefined {
  if (isPair(node)) return finalBlockScalar(node.value);
  if (isCollection(node)) return finalBlockScalar(node.items.at(-1));
  return isBlockScalar(node) ? node : undefined;
}

export const bracesOf = (text: string, node: YAMLMap | YAMLSeq): Braces => ({
  ...spanOf(text, node),
  entries: node.items.map((item) => spanOf(text, item)),
});

/** Returns the offset of each `-` of a block sequence. */
export function listDashes({ srcToken }: YAMLSeq): readonly number[] {
  const items = srcToken?.type === 'block-seq' ? srcToken.items : [];
  return items.flatMap(({ start }) => start.find(({ type }) => type === 'seq-item-ind')?.offset ?? []);
}
