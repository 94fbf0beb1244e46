import { AsyncLocalStorage } from 'node:async_hooks';
import { existsSync } from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { badInput } from '../core/errors.ts';
import { wholeRunState } from '../core/run.ts';

/** A path on the controller: relative to the role's `files/` directory, absolute, or a `file:` URL. */
export type LocalPath = string | URL;

const filesDir = new AsyncLocalStorage<string | undefined>();
const getWithFilesDir = wholeRunState(() => new Map<string, boolean>());

/** Runs the body of the role in `dir`, so that relative sources resolve against its `files/` directory. */
export function withRoleFiles<Result>(dir: string | undefined, body: () => Result): Result {
  const files = dir !== undefined && hasFilesDir(dir) ? join(dir, 'files') : undefined;
  // Async context tracking slows down every promise once it is on, so it stays off until a role has files.
  return files === filesDir.getStore() ? body() : filesDir.run(files, body);
}

function hasFilesDir(dir: string): boolean {
  return getWithFilesDir().getOrInsertComputed(dir, () => existsSync(join(dir, 'files')));
}

/** Returns the absolute path of a source. @throws BadInput for a relative path outside a role that has `files/` */
export function resolveSource(what: string, from: LocalPath): string {
  if (typeof from !== 'string' && from.protocol === 'file:') return resolve(fileURLToPath(from));
  if (typeof from !== 'string' || from === '' || /^https?:\/\/|\0/.test(from)) {
    throw badInput(`${what}: ${JSON.stringify(from)} is not a path on the controller`, {
      fix: "use a path in the role's files/ directory, an absolute path or a file: URL",
    });
  }
  if (isAbsolute(from)) return resolve(from);
  const base = filesDir.getStore();
  if (base !== undefined) return resolve(base, from);
  throw badInput(`${what}: ${from} is a relative path, but there is no files/ directory of a role to look in`, {
    fix: "put it in the role's files/ directory, set `dir: import.meta.dirname` in defineRole and create the resource in `run`; or use new URL(PATH, import.meta.url)",
  });
}
