import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { root } from '../architecture/imports.ts';
import { cloneInto, writeFiles } from '../package/project.ts';

const clone = mkdtempSync(join(tmpdir(), 'konverge-clone-'));
const dist = join(clone, 'dist');
beforeAll(() => cloneInto(clone));
afterAll(() => rmSync(clone, { recursive: true }));

function listTags(cwd: string) {
  const args = ['--import', 'tsx', 'playbooks/site.ts', '--list-tags'];
  const { status, stdout } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  return { status, stdout };
}

/** A stub of the dist/ of releases up to 0.11.0, whose modules list the exports of their time. */
function writeEarlierBuild(): void {
  const modules = ['konverge', 'cluster', 'roles'].map((name) => [`${name}.js`, 'export const old = 1;'] as const);
  writeFiles(dist, [...modules, ['load.js', 'export const load = async () => ({});'], ['built.cjs', '']]);
}

function writeOutdatedBuild(): void {
  cpSync(join(root, 'dist/loader.js'), join(dist, 'loader.js'));
  writeFiles(dist, [['built.cjs', 'module.exports = {};']]);
  utimesSync(join(dist, 'built.cjs'), 0, 0);
}

it.each([
  ['no dist/', () => {}],
  ['the dist/ of an earlier release', writeEarlierBuild],
  ['a bundle that is older than its sources', writeOutdatedBuild],
])('a clone with %s runs a playbook without a build', (_, prepare) => {
  rmSync(dist, { recursive: true, force: true });
  prepare();
  const expected = listTags(root);
  expect(expected).toEqual({ status: 0, stdout: expect.stringContaining('containerd') });
  expect(listTags(clone)).toEqual(expected);
});
