import { median } from '../comparison.ts';

export interface Pair<T> {
  readonly ours: T;
  readonly theirs: T;
}

export const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Prints the medians of both sides, and the median of their ratios. */
export function printRatio(title: string, unit: string, pairs: readonly Pair<number>[], other: string): void {
  const format = (select: (pair: Pair<number>) => number): number => Number(median(pairs.map(select)).toPrecision(3));
  const [first, second] = [format(({ ours }) => ours), format(({ theirs }) => theirs)];
  const ratio = format(({ ours, theirs }) => ours / theirs);
  print(`  ${title.padEnd(28)} HEAD ${first} ${unit}, ${other} ${second} ${unit}, ratio ${ratio}`);
}

export async function seconds(command: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await command();
  return (performance.now() - startedAt) / 1000;
}

export async function repeat<T>(count: number, measure: () => Promise<T>): Promise<readonly T[]> {
  const results: T[] = [];
  while (results.length < count) results.push(await measure());
  return results;
}
