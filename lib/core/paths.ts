import { type Dirent, existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Reads a small file, or returns undefined if it cannot be read. Tuned for hundreds of files of which many are missing:
 * synchronous reads take a third of the time of promises, and `existsSync` is cheaper than an exception.
 */
export function tryReadFile(path: string): Buffer | undefined {
  try {
    return existsSync(path) ? readFileSync(path) : undefined;
  } catch {
    return undefined;
  }
}

/** Lists everything below a directory. Unlike Node's option `recursive`, it follows no links, which may form a cycle. */
export function listEntriesBelow(directory: string): readonly Dirent[] {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? [entry, ...listEntriesBelow(join(directory, entry.name))] : [entry],
  );
}

/** Uses a loop because the regular expression `/+$` takes quadratic time on a long run of inner slashes. */
export function trimTrailingSlashes(text: string): string {
  let end = text.length;
  while (text.charAt(end - 1) === '/') end -= 1;
  return text.slice(0, end);
}
