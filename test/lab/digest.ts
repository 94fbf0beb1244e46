import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the sorted files at or below these paths, except Markdown. */
export function filesIn(paths: readonly string[]): readonly string[] {
  const walk = (path: string): readonly string[] =>
    statSync(path).isDirectory() ? readdirSync(path).flatMap((name) => walk(join(path, name))) : [path];
  return [...new Set(paths.flatMap(walk))].filter((file) => !file.endsWith('.md')).toSorted();
}

/** Returns a short hash of a text, and of the names and contents of the files. */
export function digestOf(text: string, files: readonly string[]): string {
  const hash = createHash('sha256').update(text);
  for (const file of files) hash.update(`\0${file}\0`).update(readFileSync(file));
  return hash.digest('hex').slice(0, 16);
}
