import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe } from 'vitest';

// Other projects' files are not kept in this repository. test/README.md describes the folder that tests read them from.
const folder = process.env['KONVERGE_UPSTREAM'] ?? '';

/** A suite that is skipped unless KONVERGE_UPSTREAM is set. The summary of the run lists its tests, with this reason. */
export function describeUpstream(title: string, suite: () => void): void {
  // oxlint-disable-next-line vitest/valid-describe-callback -- the callback is the caller's
  describe.skipIf(folder === '')(`[needs KONVERGE_UPSTREAM] ${title}`, suite);
}

/** Call it inside a test: the body of a skipped suite still runs. @throws Error if the file is missing */
export function upstreamPath(path: string): string {
  const file = resolve(folder, path);
  if (!existsSync(file))
    throw new Error(
      `${file} does not exist: add it (see test/README.md), or unset KONVERGE_UPSTREAM to skip this test`,
    );
  return file;
}

export const readUpstream = (path: string): string => readFileSync(upstreamPath(path), 'utf8');
