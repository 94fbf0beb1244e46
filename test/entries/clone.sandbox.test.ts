import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { root } from '../architecture/imports.ts';
import { cloneInto } from '../package/project.ts';

function listTags(cwd: string) {
  const { status, stdout } = spawnSync(process.execPath, ['playbooks/site.ts', '--list-tags'], {
    cwd,
    encoding: 'utf8',
  });
  return { status, stdout };
}

it('a clone whose sources are newer than its build runs a playbook from them', () => {
  const clone = mkdtempSync(join(tmpdir(), 'konverge-clone-'));
  onTestFinished(() => rmSync(clone, { recursive: true }));
  cloneInto(clone);
  const filter = (path: string): boolean => !['bundle', 'cache'].includes(basename(path));
  cpSync(join(root, 'dist'), join(clone, 'dist'), { recursive: true, filter });
  utimesSync(join(clone, 'dist/bundle.json'), 0, 0);

  const expected = listTags(root);
  expect(expected).toEqual({ status: 0, stdout: expect.stringContaining('containerd') });
  expect(listTags(clone)).toEqual(expected);
});
