import { existsSync, readFileSync } from 'node:fs';

/**
 * What a small file holds; undefined = it cannot be read. For hundreds of them, of which many are not there: one after the other they
 * take a third of the time that promises take, and to look first is cheaper than an error.
 */
export function tryReadFile(path: string): Buffer | undefined {
  try {
    return existsSync(path) ? readFileSync(path) : undefined;
  } catch {
    return undefined;
  }
}
