// Finds the rules that concern some traffic, without a pass over all rules. Pure.

import { networkBits } from '../../core/ip.ts';
import { memoizeWeakly } from '../../core/memoize.ts';
import type { Traffic } from './rule.ts';

/** A binary tree. Two keys overlap if one starts with the other, as the bits of two networks do. */
interface Tree<Value> {
  value?: Value;
  readonly children: Record<string, Tree<Value>>;
}

function addNode<Value>(tree: Tree<Value>, key: string): Tree<Value> {
  let node = tree;
  for (const bit of key) node = node.children[bit] ??= { children: {} };
  return node;
}

function collectValues<Value>(tree: Tree<Value>, key: string, values: Value[] = [], depth = 0): readonly Value[] {
  if (tree.value !== undefined) values.push(tree.value);
  const bit = key[depth];
  for (const child of bit === undefined ? Object.values(tree.children) : [tree.children[bit]])
    if (child !== undefined) collectValues(child, key, values, depth + 1);
  return values;
}

/** The leading bits that all ports of the range have in common. */
function portKey({ first, last }: Traffic): string {
  const common = first <= last ? Math.clz32(first ^ last) - 16 : 0;
  return first.toString(2).padStart(16, '0').slice(0, Math.max(common, 0));
}

const sourceKey = ({ from }: Traffic): string => (from === undefined ? '' : (networkBits(from) ?? ''));

/** A part of the traffic that a firewall decides, or a rule with several such parts. */
type Item = Traffic | { readonly entries: readonly Traffic[] };

/** Has the positions of the items, by their ports and then by their source. */
const indexOf = memoizeWeakly((items: readonly Item[]): Tree<Tree<number[]>> => {
  const byPorts: Tree<Tree<number[]>> = { children: {} };
  for (const [position, item] of items.entries()) {
    for (const traffic of 'entries' in item ? item.entries : [item]) {
      const bySource = (addNode(byPorts, portKey(traffic)).value ??= { children: {} });
      (addNode(bySource, sourceKey(traffic)).value ??= []).push(position);
    }
  }
  return byPorts;
});

/** Up to this many items, comparing each costs less than an index. */
const maxWithoutIndex = 4;

/** Leaves out most of the items that have nothing in common with this traffic, and keeps the order. */
export function listRelated<T extends Item>(items: readonly T[], traffic: Traffic): readonly T[] {
  if (items.length <= maxWithoutIndex) return items;
  const source = sourceKey(traffic);
  const positions = collectValues(indexOf(items), portKey(traffic)).flatMap((bySource) =>
    collectValues(bySource, source).flat(),
  );
  return [...new Set(positions)].toSorted((a, b) => a - b).flatMap((position) => items[position] ?? []);
}
