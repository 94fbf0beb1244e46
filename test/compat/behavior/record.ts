// `node test/compat/behavior/record.ts`, as root: builds the last release from the git history, and writes what it
// does to recorded.txt.

import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildLastRelease, lastRelease } from '../releases.ts';
import { observeEvents, observePlan } from './observe.ts';

const folder = mkdtempSync(join(tmpdir(), 'konverge-record-'));
// The edit of a file in a private directory has a shorter diff.
chmodSync(folder, 0o755);

function createFolder(name: string): string {
  mkdirSync(join(folder, name));
  return join(folder, name);
}

try {
  const release = await buildLastRelease();
  const lines = [
    ...observePlan(createFolder('plan'), release, release),
    ...observeEvents(createFolder('run'), release),
  ];
  writeFileSync(join(import.meta.dirname, 'recorded.txt'), `# ${lastRelease}\n${lines.join('\n')}\n`);
  writeFileSync(join(import.meta.dirname, 'changed.txt'), '');
} finally {
  rmSync(folder, { recursive: true });
}
