import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, test } from 'vitest';
import * as k from '../../../lib/index.ts';
import { type AnyResource, sh } from '../../../lib/index.ts';
import { localProject } from '../../support/local-project.ts';

const folder = mkdtempSync(join(tmpdir(), 'konverge-rollback-'));
const run = localProject(folder, ['h1', 'h2']);
const path = (name: string, host = 'h1'): string => join(folder, 'hosts', host, name);
const read = (name: string): string => readFileSync(path(name), 'utf8');

afterAll(() => rmSync(folder, { recursive: true, force: true }));

beforeEach(() => {
  rmSync(join(folder, 'hosts'), { recursive: true, force: true });
  for (const host of ['h1', 'h2']) {
    mkdirSync(path('', host), { recursive: true });
    symlinkSync('v1', path('current', host));
    writeFileSync(path('conf', host), 'port=1\n', { mode: 0o644 });
  }
});

type Steps = (at: (name: string) => string) => readonly [readonly AnyResource[], readonly AnyResource[]];

/** Saves and applies a plan for the first resources. A health check then fails, and the role ensures the second ones. */
async function deploy(steps: Steps) {
  const role = k.tasks('deploy', async ({ ensure, host }) => {
    const [forward, back] = steps((name) => path(name, host.name));
    try {
      await ensure(forward, k.waitFor('health', { until: sh`false`, seconds: 0, fix: 'read the log' }));
    } catch (error) {
      await ensure(back);
      throw error;
    }
  });
  const book = k.playbook('site', ({ all }) => [k.play('Deploy', all, [role], { serial: 1 })]);
  expect((await run(book, '--check', '--out', 'plan.json')).code).toBe(0);
  return run(book, '--plan', 'plan.json');
}

test('a broken release is rolled back with its handler, and the next host is spared and named', async () => {
  const { code, stdout, stderr } = await deploy((at) => {
    const next = k.symlink(at('current'), 'v2');
    const restart = k.onChange('restart', { of: [next], run: sh`readlink ${at('current')} >>${at('started')}` });
    return [
      [next, restart],
      [k.symlink(at('current'), 'v1'), restart],
    ];
  });
  expect(code).toBe(2);
  expect(read('started')).toBe('v2\nv1\n');
  expect(['h1', 'h2'].map((host) => readlinkSync(path('current', host)))).toEqual(['v1', 'v1']);
  expect(existsSync(path('started', 'h2'))).toBe(false);
  expect(stdout).toMatch(/waitFor health: timed out[^]*\n {2}not reached: h2\n/);
  expect(stdout + stderr).not.toMatch(/not in the plan|--limit|--resume/);
  expect(stderr).toContain('create a new plan');
});

const conf = (at: (name: string) => string, content: string | k.Secret<string>, mode = 0o644) =>
  k.file(at('conf'), { content, mode });
const touch = (at: (name: string) => string) => sh`touch ${at('extra')}`;

/** A resource whose probe only tells whether the value is the desired one, and which one it is otherwise. */
const setting = (file: string, value: string): k.Resource<string> => ({
  kind: 'setting',
  id: 'port',
  probe: { script: sh`grep -v -x ${`port=${value}`} ${file} | cut -d = -f 2`, parse: (out) => out.toString().trim() },
  diff: (other) => (other === '' ? [] : [{ path: 'port', from: other, to: value }]),
  apply: async (host) => {
    await host.run(sh`echo ${`port=${value}`} >${file}`);
  },
});

test.each<[string, Steps]>([
  ['a file', (at) => [[conf(at, 'port=2\n')], [conf(at, 'port=1\n')]]],
  ['a secret file', (at) => [[conf(at, k.secret('hunter-two'), 0o600)], [conf(at, 'port=1\n')]]],
  ['an edit, by a file', (at) => [[k.line(at('conf'), { line: 'debug' })], [conf(at, 'port=1\n')]]],
  ['a custom resource', (at) => [[setting(at('conf'), '2')], [setting(at('conf'), '1')]]],
  [
    'a new directory',
    (at) => [[k.file(at('extra/app'), { content: 'x' })], [k.absent(at('extra'), { recursive: true })]],
  ],
  [
    'a file with a new handler',
    (at) => {
      const old = conf(at, 'port=1\n');
      return [[conf(at, 'port=2\n')], [old, k.onChange('reload', { of: [old], run: sh`true` })]];
    },
  ],
])('%s can be restored', async (_, steps) => {
  expect((await deploy(steps)).stdout).not.toContain('not in the plan');
  expect([read('conf'), existsSync(path('extra'))]).toEqual(['port=1\n', false]);
});

test.each<[string, string, Steps]>([
  ['a third target', 'symlink', (at) => [[k.symlink(at('current'), 'v2')], [k.symlink(at('current'), 'v0')]]],
  ['the old content with another mode', 'file', (at) => [[conf(at, 'port=2\n')], [conf(at, 'port=1\n', 0o600)]]],
  ['a third value', 'setting', (at) => [[setting(at('conf'), '2')], [setting(at('conf'), '3')]]],
  ['the removal of a file that existed', 'absent', (at) => [[conf(at, 'port=2\n')], [k.absent(at('conf'))]]],
  [
    'a command after a rollback',
    'command',
    (at) => [
      [conf(at, 'port=2\n')],
      [conf(at, 'port=1\n'), k.command('clean', { run: touch(at), unless: sh`test -e ${at('extra')}` })],
    ],
  ],
  [
    'the handler of a resource that was not restored',
    'onChange',
    (at) => {
      const next = k.symlink(at('current'), 'v2');
      return [
        [conf(at, 'port=2\n'), next],
        [conf(at, 'port=1\n'), k.onChange('other', { of: [next], run: touch(at) })],
      ];
    },
  ],
])('%s is still refused', async (_, kind, steps) => {
  expect((await deploy(steps)).stdout).toMatch(new RegExp(`: ${kind} \\S+ would change, but is not in the plan`));
  expect(existsSync(path('extra'))).toBe(false);
});
