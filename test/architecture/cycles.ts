import { fileURLToPath } from 'node:url';
import { importsOf, sourceDirs, sources } from './imports.ts';

export type Graph = ReadonlyMap<string, readonly string[]>;

/** Returns the files of one cycle for each back edge that a depth-first search finds. */
export function findCycles(graph: Graph): readonly (readonly string[])[] {
  const cycles: string[][] = [];
  const visited = new Set<string>();
  const walk = (file: string, path: readonly string[]): void => {
    const start = path.indexOf(file);
    if (start >= 0) cycles.push([...path.slice(start), file]);
    if (start >= 0 || visited.has(file)) return;
    for (const next of graph.get(file) ?? []) walk(next, [...path, file]);
    visited.add(file);
  };
  for (const file of graph.keys()) walk(file, []);
  return cycles;
}

/** Includes type-only imports, because such a cycle also makes files hard to understand separately. */
export const graph = (): Graph => new Map(sources(sourceDirs).map((file) => [file, importsOf(file)]));

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const all = graph();
  const cycles = findCycles(all);
  for (const cycle of cycles) console.error(`cycle: ${cycle.join(' → ')}`);
  console.log(`${all.size} files, ${cycles.length} import cycles`);
  process.exitCode = cycles.length > 0 ? 1 : 0;
}
