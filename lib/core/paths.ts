import { existsSync, readFileSync } from 'node:fs';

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

/** Uses a loop because the regular expression `/+$` takes quadratic time on a long run of inner slashes. */
export function trimTrailingSlashes(text: string): string {
  let end = text.length;
  while (text.charAt(end - 1) === '/') end -= 1;
  return text.slice(0, end);
}
