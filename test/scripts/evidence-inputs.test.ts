import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { parseDeclaration } from '../../scripts/evidence/declarations.ts';
import { digestOfTest } from '../../scripts/evidence/inputs.ts';

const own = 'test/faults/a.lab.test.ts';
const files = {
  [own]: `/* evidence
needs: no lab
covers: [roles/a, playbooks/a.ts]
proves: { A: API server }
*/
import { sh } from '../../lib/index.ts';
import { lab } from './helper.ts';
playbook('test/faults/playbook.ts', ...labInventory('pair'));
const generated = "import './missing.ts'";`,
  'test/faults/helper.ts': "export * from '../e2e/site.ts';\nrun('test/lab/cli.ts');",
  'test/e2e/site.ts': "import '../faults/helper.ts';",
  'test/faults/playbook.ts': '',
  'test/faults/other-helper.ts': '',
  'test/faults/b.lab.test.ts': "import './other-helper.ts';",
  'test/lab/cli.ts': '',
  'test/lab/variants/pair.ts': "groupVars('pair_vars', clusterVars);",
  'test/lab/variants/pair_vars/all.yaml': '',
  'lib/index.ts': '',
  'playbooks/a.ts': '',
  'roles/a/README.md': '',
  'roles/a/templates/a.ejs': '',
  'roles/ab/index.ts': '',
};

const repository = process.cwd();
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'konverge-test-'));
  process.chdir(folder);
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
});

afterEach(() => {
  process.chdir(repository);
  rmSync(folder, { recursive: true });
});

const digest = (path = own): string =>
  digestOfTest(parseDeclaration(path, readFileSync(path, 'utf8')) ?? expect.unreachable('no declaration'));

function changesDigest(change: () => void): boolean {
  const before = digest();
  change();
  return digest() !== before;
}

test('only the test, its helpers and what it covers are part of its digest', () => {
  expect(Object.keys(files).filter((path) => changesDigest(() => appendFileSync(path, '\n')))).toEqual([
    own,
    'test/faults/helper.ts',
    'test/e2e/site.ts',
    'test/faults/playbook.ts',
    'test/lab/variants/pair.ts',
    'test/lab/variants/pair_vars/all.yaml',
    'playbooks/a.ts',
    'roles/a/templates/a.ejs',
  ]);
});

const editTest = (from: string, to: string) => () => writeFileSync(own, files[own].replace(from, to));

test.each([
  ['a new file in a covered folder', true, () => writeFileSync('roles/a/new.ts', '')],
  ['a deleted file', true, () => rmSync('roles/a/templates/a.ejs')],
  ['a renamed file', true, () => renameSync('roles/a/templates/a.ejs', 'roles/a/templates/b.ejs')],
  ['another covered folder', true, editTest('roles/a,', 'roles/a, lib,')],
  ['a new name of a feature', false, editTest('{ A:', '{ B:')],
])('%s changes the digest: %s', (_, expected, change) => {
  expect(changesDigest(change)).toBe(expected);
});

test('a renamed test keeps its digest', () => {
  const before = digest();
  renameSync(own, 'test/faults/a.servers.test.ts');
  expect(digest('test/faults/a.servers.test.ts')).toBe(before);
});
