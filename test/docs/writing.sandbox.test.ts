import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { z } from 'zod';
import { plannedContent, planRole, resourceTitles } from '../../entries/testing.ts';
import { type Role, secret } from '../../lib/index.ts';
import { converge, shells } from '../support/resource-harness.ts';
import { applyRole, createRoleMachine } from '../support/role-machine.ts';
import { sandbox } from '../support/sandbox.ts';
import { consoleOf, filesOf, page, repository, runIn, typeProblems } from './pages.ts';

// Runs the examples in docs/extending as one user project.

const roleGuide = page('extending/roles.md');
const resourceGuide = page('extending/resources.md');

/** The mistakes that the role guide describes as compile errors. */
const invalidPlaybook = `
import { play, playbook } from 'konverge';
import type { inventory } from './hosts.ts';
import { journald } from './roles/journald/index.ts';

export const logs = playbook<typeof inventory>('logs', ({ group }) => [
  play('x', group('dbs'), []),
  play('x', group('db'), [journald({ maxUse: '1G', day: 7 })]),
  play('x', group('db'), [journald.for((host) => ({ maxUse: host.vars.journal.days }))]),
]);
`;

let folder: string;

beforeAll(() => {
  folder = repository(new Map([...filesOf(roleGuide), ...filesOf(resourceGuide), ['wrong.ts', invalidPlaybook]]));
});
afterAll(() => rmSync(folder, { recursive: true }));

type AnyRole = Role<z.ZodType>;
const isRole = (value: unknown): value is AnyRole => typeof value === 'function' && 'schema' in value;

async function loadRole(name: string): Promise<AnyRole> {
  const path = join(folder, 'roles', name, 'index.ts');
  const module: Readonly<Record<string, unknown>> = await import(pathToFileURL(path).href);
  const role = module[name];
  if (isRole(role)) return role;
  throw new Error(`${path} exports no role`);
}

it('the guides contain the expected example files', () => {
  expect([...filesOf(roleGuide).keys()]).toEqual([
    'tsconfig.json',
    'roles/journald/index.ts',
    'roles/journald/templates/limits.conf.ejs',
    'roles/app/index.ts',
    'roles/app/templates/app.conf.ejs',
    'hosts.ts',
    'group_vars/all.yaml',
    'playbooks/logs.ts',
    'roles/journald/index.test.ts',
  ]);
  expect([...filesOf(resourceGuide).keys()]).toEqual(['resources/group.ts', 'roles/operators/index.ts']);
});

it('the examples compile, and a wrong group, var or type does not', async () => {
  const problems = (await typeProblems(folder)).split('\n').filter((line) => /^\S.*error TS/.test(line));
  expect(problems).toEqual([
    expect.stringMatching(/^wrong\.ts\(7,.*'"dbs"'/),
    expect.stringMatching(/^wrong\.ts\(8,.*'day' does not exist/),
    expect.stringMatching(/^wrong\.ts\(9,.*'number' is not assignable to type 'string'/),
  ]);
});

const toNodeArguments = (command: string): readonly string[] => {
  expect(command).toMatch(/^npx (konverge|tsx) /);
  const [, program, ...rest] = command.split(' ');
  return program === 'tsx' ? ['--import', 'tsx', ...rest] : ['node_modules/konverge/dist/program.js', ...rest];
};

describe('the example playbook', () => {
  it('prints the documented task list', async () => {
    const [example] = consoleOf(roleGuide);
    expect(example?.command).toContain('--list-tasks');
    const { code, stdout, stderr } = await runIn(folder, 'node', toNodeArguments(example?.command ?? ''));
    expect({ code, stdout, stderr }).toEqual({
      code: 0,
      stdout: example?.prints,
      stderr: `inventory: ${folder}/hosts.ts\n`,
    });
  });

  it('passes the documented role tests', async () => {
    const [, example] = consoleOf(roleGuide);
    const { code, stdout, stderr } = await runIn(folder, 'node', toNodeArguments(example?.command ?? ''));
    expect({ code, stdout: stdout.trimEnd(), stderr }).toEqual({
      code: 0,
      stdout: example?.prints.trimEnd(),
      stderr: '',
    });
  });

  it('exits with 3 for vars that the role refuses', async () => {
    const args = ['--import', 'tsx', 'playbooks/logs.ts', '-e', 'journal.maxUse=0M'];
    const result = await runIn(folder, 'node', args);
    expect(result).toMatchObject({ code: 3, stderr: expect.stringContaining('a maxUse of 0') });
  });
});

describe('the journald role', () => {
  it('writes the limits and restarts journald only when they change', async () => {
    const journald = await loadRole('journald');
    const host = await createRoleMachine();
    const limits = '/etc/systemd/journald.conf.d/50-limits.conf';
    for (const family of ['debian', 'rhel'] as const) {
      const text = plannedContent(await planRole(journald({ maxUse: '500M' }), { family }), limits);
      expect(text).toContain('SystemMaxUse=500M\nMaxRetentionSec=30day\n');
    }
    const run = async (vars: object) => applyRole(host, journald(vars));
    const both = [`file ${limits}`, 'service systemd-journald.service'];
    expect(await run({ maxUse: '500M' })).toEqual(both);
    expect(await run({ maxUse: '500M' })).toEqual([]);
    expect(await run({ maxUse: '500M', days: 7 })).toEqual(both);
  });

  it('declares no resources in a container', async () => {
    const journald = await loadRole('journald');
    expect(resourceTitles(await planRole(journald({ maxUse: '1G' }), { facts: { container: 'podman' } }))).toEqual([]);
  });
});

it('the app role writes the secret, and runs its handler only when that changes', async () => {
  const app = await loadRole('app');
  const host = await createRoleMachine();
  const run = (password: string) => applyRole(host, app({ dir: '/etc/app', password: secret(password) }));
  const both = ['file /etc/app/app.conf', 'onChange reload'];
  expect(await run('first & <last>')).toEqual(both);
  expect(await host.get('/etc/app/app.conf')).toBe('password=first & <last>\n');
  expect(await run('first & <last>')).toEqual([]);
  expect(await run('another password')).toEqual(both);
});

describe.each(shells)('the group resource in %s', (shell) => {
  it('creates the group, corrects its gid and is idempotent', async () => {
    const operators = await loadRole('operators');
    const host = await sandbox();
    const run = async (vars: object) => {
      const {
        resources: [group],
      } = await planRole(operators(vars));
      return group === undefined ? [] : converge(shell, group, host.environment);
    };
    expect(await run({})).toEqual([{ path: 'gid', from: undefined, to: '2000' }]);
    expect(await host.get('/etc/group')).toMatch(/^operators:x:2000:$/m);
    expect(await run({})).toEqual([]);
    expect(await run({ gid: 2001 })).toEqual([{ path: 'gid', from: '2000', to: '2001' }]);
    expect(await host.get('/etc/group')).toMatch(/^operators:x:2001:$/m);
    expect(await run({ gid: 2001 })).toEqual([]);
  });
});

it('the group resource rejects an invalid name', async () => {
  const path = pathToFileURL(join(folder, 'resources/group.ts')).href;
  const { group }: Readonly<Record<string, unknown>> = await import(path);
  const create = (): unknown => (typeof group === 'function' ? group('a b', { gid: 2000 }) : undefined);
  expect(create).toThrow("'a b' is not a valid group name");
});
