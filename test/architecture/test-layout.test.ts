import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { isCheckedTest, separateFolders, tierOf } from '../../scripts/test-tiers.ts';
import { requireTier } from '../support/require-tier.ts';
import { read, root, sources } from './imports.ts';

const testFiles = sources(['test']).filter((file) => file.endsWith('.test.ts'));
const checked = testFiles.filter(isCheckedTest);

/** The folders whose tests cover many parts of the source. */
const crossCutting = /^test\/(?:architecture|compat|fuzz|package|lib\/resources\/idempotence)(?:\/|$)/;

const mirrorsSource = (folder: string): boolean =>
  folder !== 'test' && ['', '.ts'].some((ending) => existsSync(join(root, folder.replace('test/', '') + ending)));

test('each folder of tests has the path of a source folder or file, unless it is cross-cutting', () => {
  const folders = new Set(checked.map((file) => dirname(file)));
  expect([...folders].filter((folder) => !mirrorsSource(folder) && !crossCutting.test(folder))).toEqual([]);
  expect(['test/roles/etcd', 'test/cluster/vars', 'test/roles/none'].map(mirrorsSource)).toEqual([true, true, false]);
});

test('a name has no other suffix than that of its tier', () => {
  const name = /^[\w-]+(?:\.(?:sandbox|servers|lab))?\.test\.ts$/;
  expect(testFiles.filter((file) => !name.test(basename(file)))).toEqual([]);
});

test('each test belongs to a suite', () => {
  const isSeparate = (file: string): boolean => separateFolders.some((folder) => file.startsWith(folder));
  expect(testFiles.filter((file) => !isCheckedTest(file) && !isSeparate(file))).toEqual([]);
});

/** What the restrictions of a unit test cannot catch: it would be skipped in every run, or would bypass PATH. */
const needsMore =
  /\b(?:runIf|skipIf)\(.*(?:uid|[rR]oot|existsSync)|\b(?:spawn|execFile)(?:Sync)?\(\s*['"`]\/(?!bin\/sh\b)/;

test('no unit test is conditional on root or on a program, or starts a program by its absolute path', () => {
  const units = checked.filter((file) => tierOf(file) === 'unit' && join(root, file) !== import.meta.filename);
  expect(units.filter((file) => needsMore.test(read(file)))).toEqual([]);
  for (const source of ["it.runIf(isRoot)('x')", "test.skipIf(!existsSync('/x'))", "spawnSync('/usr/bin/python3')"]) {
    expect(source).toMatch(needsMore);
  }
});

test('a helper refuses a file whose name promises to need less', () => {
  expect(() => requireTier('sandbox', 'a sandbox')).toThrow(
    'test-layout.test.ts uses a sandbox: move this test to a file named test-layout.sandbox.test.ts',
  );
  expect(() => requireTier('unit', 'nothing')).not.toThrow();
});
