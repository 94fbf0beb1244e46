import type { LocatedProblem } from './problems.ts';
import { takesTextOrNumber } from './schema-paths.ts';
import type { LeafTree, VarPath, VarTree } from './tree.ts';

export interface Written<T extends VarTree> {
  readonly tree: T;
  readonly problems: readonly LocatedProblem[];
}

/**
 * The same vars, none of them another value than was written. Where the schema takes text as well as numbers the text
 * stands: `1.30` is not 1.3, and 9223372036854775807 has more digits than a number holds. Where it takes no text, such a
 * number is a problem.
 */
export function preserveNumberLiterals<T extends VarTree>(tree: T, schema: unknown): Written<T>;
export function preserveNumberLiterals(tree: VarTree, schema: unknown): Written<VarTree> {
  const problems: LocatedProblem[] = [];
  const walk = (node: VarTree, path: VarPath): VarTree => {
    if (node.kind === 'list') return { ...node, items: node.items.map((item, i) => walk(item, [...path, i])) };
    if (node.kind === 'map') {
      return { ...node, entries: new Map([...node.entries].map(([key, child]) => [key, walk(child, [...path, key])])) };
    }
    if (!isAltered(node)) return node;
    if (node.source !== undefined && takesTextOrNumber(schema, path)) return { ...node, value: node.source };
    if (isExact(node)) return node;
    // It is not repeated: it may have been meant as a secret.
    const message = 'has more digits than a number can hold';
    problems.push({
      origin: node.origin,
      path,
      message,
      fix: 'write it in quotes where text is meant; or a smaller one',
    });
    return node;
  };
  return { tree: walk(tree, []), problems };
}

/** Whether the value would be printed otherwise than it was written. */
const isAltered = ({ value, source }: LeafTree): boolean =>
  (typeof value === 'number' || typeof value === 'boolean') &&
  (source !== undefined || !Number.isSafeInteger(value)) &&
  source !== String(value);

/** Whether a number is the one that was written: numbers are IEEE 754 doubles, which keep 15 digits of any. */
function isExact({ value, source }: LeafTree): boolean {
  if (typeof value !== 'number') return true;
  if (source === undefined) return !Number.isInteger(value) || Number.isSafeInteger(value);
  if (/^0[xo]/.test(source)) return BigInt(source) === BigInt(value);
  return !/\d/.test(source) || digitsOf(source) === digitsOf(String(value));
}

/** `-0012.50e3` → `125`. By hand: an expression for the zeros at the end takes for ever on a million of them. */
function digitsOf(number: string): string {
  const digits = number.replace(/e[^]*/i, '').replaceAll(/\D/g, '').replace(/^0+/, '');
  let end = digits.length;
  while (digits[end - 1] === '0') end -= 1;
  return digits.slice(0, end);
}
