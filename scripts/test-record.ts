import { appendFileSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errorMessage } from '../lib/core/errors.ts';
import { cacheDir } from '../test/lab/layout.ts';
import { commitOfCode } from './evidence/commit.ts';
import type { RunTimes } from './test-runner.ts';

/** The lab's cache outlasts a clone and a container of the test image, and writing to it leaves the checkout clean. */
const timesFile = join(cacheDir, 'test-times.jsonl');

/** Returns undefined for uncommitted code, and without git or a repository. */
export function findCommit(): string | undefined {
  try {
    return commitOfCode();
  } catch {
    return undefined;
  }
}

/** Appends a line to `file`, and returns a message for the output. A file that cannot be written does not fail the tests. */
export function recordTimes(times: RunTimes, commit: string | undefined, file = timesFile): string {
  try {
    mkdirSync(dirname(file), { recursive: true });
    appendFileSync(file, `${JSON.stringify({ finished: new Date().toISOString(), commit, ...times })}\n`);
    return `times recorded in ${file}`;
  } catch (error) {
    return `times not recorded: ${errorMessage(error)}`;
  }
}
