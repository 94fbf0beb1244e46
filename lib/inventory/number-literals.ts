import type { LocatedProblem } from './problems.ts';
import { acceptsStringOrNumber } from './schema-paths.ts';
import type { LeafTree, VarPath, VarTree } from './tree.ts';

/**
 * Prevents YAML's number parsing from changing a value. Where the schema accepts both strings and numbers, the source
 * text is kept: `1.30` is not 1.3, and 9223372036854775807 does not fit a double. Elsewhere, lost digits are a problem.
 */
export function preserveNumberLiterals(
  tree: VarTree,
  schema: unknown,
): { readonly tree: VarTree; readonly problems: readonly LocatedProblem[] } {
  const problems: LocatedProblem[] = [];
  const walk = (node: VarTree, path: VarPath): VarTree => {
    if (node.kind === 'list') return { ...node, items: node.items.map((item, i) => walk(item, [...path, i])) };
    if (node.kind === 'map') {
      return { ...node, entries: new Map([...node.entries].map(([key, child]) => [key, walk(child, [...path, key])])) };
    }
    if (!differsFromSource(node)) return node;
    if (node.source !== undefined && acceptsStringOrNumber(schema, path)) return { ...node, value: node.source };
    if (isExact(node)) return node;
    // The message omits the value, which may be a secret.
    const message = 'has more digits than a number can hold';
    problems.push({ origin: node.origin, path, message, fix: 'quote it if it is a string, or use a smaller number' });
    return node;
  };
  return { tree: walk(tree, []), problems };
}

const differsFromSource = ({ value, source }: LeafTree): boolean =>
  (typeof value === 'number' || typeof value === 'boolean') &&
  (source !== undefined || !Number.isSafeInteger(value)) &&
  source !== String(value);

/** Tests whether parsing kept every digit. An IEEE 754 double guarantees only 15. */
function isExact({ value, source }: LeafTree): boolean {
  if (typeof value !== 'number') return true;
  if (source === undefined) return !Number.isInteger(value) || Number.isSafeInteger(value);
  if (/^0[xo]/.test(source)) return BigInt(source) === BigInt(value);
  return !/\d/.test(source) || significantDigits(source) === significantDigits(String(value));
}

/** `-0012.50e3` → `125`. A regular expression for the trailing zeros would take quadratic time. */
function significantDigits(number: string): string {
  const digits = number.replace(/e[^]*/i, '').replaceAll(/\D/g, '').replace(/^0+/, '');
  let end = digits.length;
  while (digits[end - 1] === '0') end -= 1;
  return digits.slice(0, end);
}
