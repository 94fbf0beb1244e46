import { chmodSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../../support/resource-harness.ts';
import { observeEvents, observePlan, projects } from './observe.ts';

// COMMIT.txt is what that release did: see record.ts. Additions pass. A line that no longer holds must be listed, with
// its reason, in COMMIT.changed.txt.

const read = (name: string): readonly string[] =>
  readFileSync(join(import.meta.dirname, name), 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));

const isEvent = (line: string): boolean => line.startsWith('event ');

test.each(Object.entries(projects))(
  '%s: the resolved vars, steps and resources are the same',
  async (release, project) => {
    const now = observePlan(await tempDir(), project);
    const recorded = read(`${release}.txt`).filter((line) => !isEvent(line));
    expect(recorded).toContain('site worker containerd');
    expect(recorded.filter((line) => !now.includes(line))).toEqual(read(`${release}.changed.txt`));
  },
);

test('--json has the fields and values of every release', async () => {
  const folder = await tempDir();
  // The edit of a file in a private directory has a shorter diff.
  chmodSync(folder, 0o755);
  const now = observeEvents(folder);
  for (const release of Object.keys(projects)) {
    const recorded = read(`${release}.txt`).filter(isEvent);
    expect(recorded).toContain('event run-end.exitCode = 2');
    expect({ release, missing: recorded.filter((line) => !now.includes(line)) }).toEqual({ release, missing: [] });
  }
});
