import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { root } from '../architecture/imports.ts';
import { typeProblems } from '../docs/pages.ts';
import { checkoutWithDeclarations, installIn } from '../support/install-package.ts';

// projects/ holds frozen copies of each release's example project and guide examples. Never edit them.

const folder = mkdtempSync(join(tmpdir(), 'konverge-compat-'));
afterAll(() => rmSync(folder, { recursive: true }));
cpSync(join(import.meta.dirname, 'projects'), folder, { recursive: true });
const releases = readdirSync(folder).filter((release) => existsSync(join(folder, release, 'guides')));
installIn(folder, checkoutWithDeclarations);

function node(cwd: string, ...args: string[]) {
  const options = { cwd: join(folder, cwd), encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--import', 'tsx', ...args], options);
  return { status, output: stdout + stderr };
}

const notesIn = (output: string) => output.match(/(?<=DeprecationWarning: konverge: ).*/g) ?? [];

test('the projects compile, apart from the older arguments of apply', { timeout: 300_000 }, async () => {
  writeFileSync(join(folder, 'tsconfig.json'), readFileSync(join(root, 'starter/cluster/tsconfig.json')));
  expect((await typeProblems(folder)).trim().split('\n')).toEqual([
    expect.stringMatching(/^4f2525c\/guides\/resource\/resources\/group\.ts.*'gid' does not exist on type/),
  ]);
});

test('4f2525c: site validates, with one note for each deprecated form', () => {
  const { status, output } = node('4f2525c', 'playbooks/site.ts', '--validate');
  expect({ status, output }).toMatchObject({ status: 0 });
  expect(notesIn(output)).toEqual([
    expect.stringContaining('role preflight'),
    expect.stringContaining('role firewalld'),
    expect.stringContaining('role calico'),
  ]);
});

test.each([
  ['4f2525c', 'verify'],
  ...['site', 'verify', 'backup', 'defrag', 'renew', 'upgrade'].map((name) => ['c4248c2', name]),
  ['c4248c2', 'reset', '--whole-cluster'],
  ['c4248c2/guides/role', 'logs'],
])('%s: %s validates without a note', (project = '', name, ...flags) => {
  const { status, output } = node(project, `playbooks/${name}.ts`, '--validate', ...flags);
  expect({ status, output, notes: notesIn(output) }).toMatchObject({ status: 0, notes: [] });
});

test("4f2525c: the role guide's playbook validates", () => {
  expect(node('4f2525c/guides/role', 'playbooks/logs.ts', '--validate')).toMatchObject({ status: 0 });
});

test("c4248c2: the role guide's test passes", () => {
  expect(node('c4248c2/guides/role', '--test', 'roles/journald/index.test.ts')).toMatchObject({ status: 0 });
});

test.each(releases)("%s: the resource guide's role validates, or is stopped for its apply", (release) => {
  const playbook = `import { main, play, playbook } from 'konverge';
import { operators } from '../../resource/roles/operators/index.ts';
await main(import.meta, playbook('x', ({ all }) => [play('x', all, [operators({ gid: 1500 })])]));`;
  const file = join(folder, release, 'guides/role/playbooks/operators.mjs');
  writeFileSync(file, playbook);
  const stopped = { status: 3, output: expect.stringContaining('has become apply(host, state, prior)') };
  expect(node(`${release}/guides/role`, file, '--validate')).toMatchObject(
    release === '4f2525c' ? stopped : { status: 0 },
  );
});

test('the deprecated entry points export the current values, and each prints one note', () => {
  const script = `import assert from 'node:assert';
import * as konverge from 'konverge';
import * as cluster from 'konverge/cluster';
import * as kubernetes from 'konverge/kubernetes';
import { clusterVars } from 'konverge/vars';
import { artifact } from 'konverge/roles/artifact';
import { noConflictingPackages } from 'konverge/roles/conflicting-packages';
import { planned, removal, statusForgotten } from 'konverge/roles/kubeadm';
assert.equal(clusterVars, cluster.clusterVars);
assert.equal(artifact, konverge.artifact);
assert.equal(noConflictingPackages, konverge.noConflictingPackages);
assert.equal(planned, konverge.planned);
assert.equal(removal, kubernetes.removal);
assert.equal(statusForgotten('a', 'apiEndpoints: { b: {} }'), undefined);`;
  const { status, output } = node('.', '--input-type=module', '--eval', script);
  expect({ status, output }).toMatchObject({ status: 0 });
  expect(notesIn(output)).toHaveLength(4);
});
