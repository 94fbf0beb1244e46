// `npx tsx test/compat/behavior/record.ts COMMIT`, as root: builds that release from the git history, and writes what it
// does to COMMIT.txt. Add its project to `projects` first. Record a release once.

import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../architecture/imports.ts';
import { observeEvents, observePlan, projects } from './observe.ts';

const [commit, project] = Object.entries(projects).find(([name]) => name === process.argv[2]) ?? [];
if (commit === undefined || project === undefined) throw new Error(`name one of ${Object.keys(projects).join(', ')}`);

const folder = mkdtempSync(join(tmpdir(), 'konverge-record-'));
function createFolder(name: string): string {
  mkdirSync(join(folder, name));
  return join(folder, name);
}

try {
  const release = createFolder('release');
  execFileSync('git', ['archive', '--output', join(folder, 'release.tar'), commit], { cwd: root });
  execFileSync('tar', ['-xf', '../release.tar'], { cwd: release });
  symlinkSync(join(root, 'node_modules'), join(release, 'node_modules'));
  execFileSync(process.execPath, ['--import', 'tsx', 'build/build.ts'], { cwd: release });
  const lines = [
    ...observePlan(createFolder('plan'), project, release),
    ...observeEvents(createFolder('run'), release),
  ];
  writeFileSync(join(import.meta.dirname, `${commit}.txt`), `${lines.join('\n')}\n`);
} finally {
  rmSync(folder, { recursive: true });
}
