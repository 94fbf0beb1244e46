// `npx tsx test/compat/behavior/record.ts COMMIT`, as root: builds that release from the git history, and writes what it
// does to COMMIT.txt. Add its project to `projects` first. Record a release once.

import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildRelease } from '../releases.ts';
import { observeEvents, observePlan, projects } from './observe.ts';

const [commit, project] = Object.entries(projects).find(([name]) => name === process.argv[2]) ?? [];
if (commit === undefined || project === undefined) throw new Error(`name one of ${Object.keys(projects).join(', ')}`);

const folder = mkdtempSync(join(tmpdir(), 'konverge-record-'));
// The edit of a file in a private directory has a shorter diff.
chmodSync(folder, 0o755);

function createFolder(name: string): string {
  mkdirSync(join(folder, name));
  return join(folder, name);
}

try {
  const release = await buildRelease(commit);
  const lines = [
    ...observePlan(createFolder('plan'), project, release),
    ...observeEvents(createFolder('run'), release),
  ];
  writeFileSync(join(import.meta.dirname, `${commit}.txt`), `${lines.join('\n')}\n`);
} finally {
  rmSync(folder, { recursive: true });
}
