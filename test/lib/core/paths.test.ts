import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { listYamlFiles } from '../../../lib/ansible/steps/role-tasks.ts';
import { listEntriesBelow } from '../../../lib/core/paths.ts';

test('the files of a role are listed without following a link to a directory', () => {
  const role = mkdtempSync(join(tmpdir(), 'konverge-paths-'));
  onTestFinished(() => rmSync(role, { recursive: true }));
  mkdirSync(join(role, 'tasks/web'), { recursive: true });
  writeFileSync(join(role, 'tasks/web/main.yml'), '');
  symlinkSync('..', join(role, 'tasks/web/up'));

  const paths = listEntriesBelow(role).map((entry) => relative(role, join(entry.parentPath, entry.name)));
  expect(paths.toSorted()).toEqual(['tasks', 'tasks/web', 'tasks/web/main.yml', 'tasks/web/up']);
  expect(listYamlFiles(role, 'tasks')).toEqual(['tasks/web/main.yml']);
});
