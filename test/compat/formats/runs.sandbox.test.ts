import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { konvergeVersion } from '../../../lib/core/package-version.ts';
import { installIn } from '../../support/install-package.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { fixture, testIdentity } from './fixtures.ts';

/** Recreates the project in which the fixtures of 4f2525c were written, with the current konverge. */
async function project() {
  const folder = await tempDir();
  cpSync(join(import.meta.dirname, 'project'), folder, { recursive: true });
  installIn(folder);
  const write = (path: string, text: string | Buffer) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  };
  write('group_vars/all.yaml', '{}\n');
  write('out/settings', 'other = 1\n');
  return {
    folder,
    write,
    read: (path: string) => readFileSync(join(folder, path), 'utf8'),
    has: (path: string) => existsSync(join(folder, path)),
    old: (name: string) => readFileSync(fixture(`4f2525c/${name}`), 'utf8').replaceAll('@PROJECT@', folder),
    run: (...args: string[]) => {
      // A private /run, so that the lock of the local host is not shared with other tests.
      const isolated = ['-m', 'sh', '-c', 'mount -t tmpfs none /run && exec "$@"', 'sh'];
      const env = { ...process.env, NO_COLOR: '1', KONVERGE_AGE_IDENTITY: testIdentity() };
      const program = [process.execPath, '--import', 'tsx', 'demo.ts', ...args];
      const result = spawnSync('unshare', [...isolated, ...program], { cwd: folder, env, encoding: 'utf8' });
      return { code: result.status, output: result.stdout + result.stderr };
    },
  };
}

const updated = `was made by konverge 0.1.0, and this is konverge ${konvergeVersion}`;
const exitsWith = (code: number, text: string) => ({ code, output: expect.stringContaining(text) });

describe('plans', () => {
  test('a plan of 4f2525c is applied', async () => {
    const { write, old, run, read } = await project();
    write('plan.json', old('plan.json'));
    write('out/ready', '');
    expect(run('--plan', 'plan.json')).toMatchObject({ code: 0 });
    expect(read('out/greeting')).toBe('hello\n');
  });

  test('a refused plan of another version names both versions', async () => {
    const { write, old, run, has } = await project();
    write('plan.json', old('plan.json'));
    expect(run('--plan', 'plan.json', '-e', 'greeting=other')).toEqual(exitsWith(3, `the plan ${updated}`));
    write('out/greeting', 'edited\n');
    expect(run('--plan', 'plan.json')).toEqual(exitsWith(2, `the plan ${updated}`));
    expect(has('out/done')).toBe(false);
  });

  test('a plan of 4f2525c is refused if a planned value has changed', async () => {
    const { write, old, run, has } = await project();
    write('plan.json', old('plan.json').replace('0644', '0600'));
    expect(run('--plan', 'plan.json')).toEqual(exitsWith(2, 'planned: file 0600'));
    expect(has('out/greeting')).toBe(false);
  });

  test('a new plan records both versions, and its refusal does not blame an update', async () => {
    const { run, read } = await project();
    run('--check', '--out', 'plan.json');
    expect(JSON.parse(read('plan.json'))).toMatchObject({ konvergePlan: 1, konverge: konvergeVersion });
    const refused = run('--plan', 'plan.json', '-e', 'greeting=other');
    expect(refused).toEqual(exitsWith(3, 'the same -e'));
    expect(refused.output).not.toContain('made by konverge');
  });

  test('a newer format is refused', async () => {
    const { write, run } = await project();
    write('plan.json', '{"konvergePlan":2,"konverge":"9.0.0"}');
    expect(run('--plan', 'plan.json')).toEqual(exitsWith(3, 'written by konverge 9.0.0 in plan format 2'));
  });
});

describe('journals', () => {
  test('--resume opens a journal of 4f2525c and runs every role again', async () => {
    const { write, old, run, has } = await project();
    write('.konverge/runs/1.jsonl', old('journal.jsonl'));
    write('out/ready', '');
    expect(run('--resume')).toEqual(exitsWith(0, `the last run ${updated}: every role runs again`));
    expect(has('out/greeting')).toBe(true);
  });

  test('--resume skips a finished role only if this version ran it', async () => {
    const { folder, write, read, run } = await project();
    run();
    write('out/greeting', 'edited\n');
    expect(run('--resume')).toEqual(exitsWith(2, '1 role already completed'));
    expect(read('out/greeting')).toBe('edited\n');
    const journal = `.konverge/runs/${readdirSync(join(folder, '.konverge/runs')).toSorted().at(-1)}`;
    write(journal, read(journal).replace(`"version":"${konvergeVersion}"`, '"version":"0.1.0"'));
    expect(run('--resume')).toEqual(exitsWith(2, updated));
    expect(read('out/greeting')).toBe('hello\n');
  });

  test('--resume refuses a newer format and does not fall back to an older journal', async () => {
    const { write, old, run } = await project();
    write('.konverge/runs/1.jsonl', old('journal.jsonl'));
    write('.konverge/runs/2.jsonl', '{"v":2,"version":"9.0.0"}\n');
    expect(run('--resume')).toEqual(exitsWith(3, 'written by konverge 9.0.0 in journal format 2'));
  });
});

/** `TYPE.path: typeof value` for each field of each event. */
function listFields(events: string): string[] {
  const walk = (value: unknown, path: string): string[] =>
    typeof value === 'object' && value !== null
      ? Object.entries(value).flatMap(([key, child]) =>
          walk(child, Array.isArray(value) ? `${path}[]` : `${path}.${key}`),
        )
      : [`${path}: ${typeof value}`];
  const parsed = events.split('\n').flatMap((line) => (line.startsWith('{') ? [JSON.parse(line)] : []));
  return [...new Set(parsed.flatMap((event) => walk(event, `v${event.v} ${event.type}`)))];
}

test('events have every field that 4f2525c printed for the same playbook', async () => {
  const { old, run, write } = await project();
  // Only a change with a previous value has `from`.
  write('out/greeting', 'edited\n');
  const before = listFields(old('events.jsonl'));
  expect(before).toContain('v1 resource.status: string');
  const now = listFields(run('--json').output);
  expect(before.filter((field) => !now.includes(field))).toEqual([]);
});

test('a block that 4f2525c wrote is recognised by its markers', async () => {
  const { write, old, read, run } = await project();
  write('out/settings', old('settings'));
  write('out/ready', '');
  expect(run()).toMatchObject({ code: 0 });
  expect(read('out/settings')).toBe(old('settings'));
});

test('a value and a vars file that 4f2525c encrypted are decrypted', async () => {
  const { write, old, run } = await project();
  write('group_vars/all.yaml', old('all.yaml'));
  write('group_vars/local.yaml.age', readFileSync(fixture('4f2525c/local.yaml.age')));
  write(
    'demo.ts',
    `import { loadInventory, reveal } from 'konverge';
import { inventory } from './hosts.ts';
const { hosts: [{ vars }] } = await loadInventory(inventory, { file: import.meta.dirname + '/hosts.ts' });
console.log(reveal(vars.password), reveal(vars.token));`,
  );
  expect(run()).toEqual({ code: 0, output: 'test-password test-token\n' });
});

test('two installed builds of one version count as different code', async () => {
  const { folder, write, run } = await project();
  const installed = 'other/node_modules/konverge';
  for (const file of ['lib', 'package.json']) {
    cpSync(join(folder, 'node_modules/konverge', file), join(folder, installed, file), { recursive: true });
  }
  symlinkSync(join(import.meta.dirname, '../../../node_modules'), join(folder, installed, 'node_modules'));
  expect(existsSync(join(folder, 'node_modules/konverge/dist/bundle.json'))).toBe(true);
  write(
    'demo.ts',
    `import { fingerprintCode } from './${installed}/lib/state/code-fingerprint.ts'; console.log(fingerprintCode('none', []).code);`,
  );
  const [first, second] = ['one', 'two'].map((build) => {
    write(`${installed}/dist/bundle.json`, build);
    return run().output;
  });
  expect(first).toMatch(/^[0-9a-f]{64}\n$/);
  expect(second).not.toBe(first);
});
