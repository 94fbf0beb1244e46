import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { execCommand } from '../../../commands/exec/command.ts';
import { factsCommand } from '../../../commands/facts/command.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import type { Command } from '../../../lib/cli/program.ts';
import { site } from '../../../playbooks/site.ts';
import { type CommandOutput, runInProcess } from '../../support/in-process.ts';

const root = resolve(import.meta.dirname, '../../..');

/** Runs a command against the unedited example inventory. */
const run = (name: string, command: Command, ...args: readonly string[]): Promise<CommandOutput> =>
  runInProcess(command, { folder: root, file: join(root, `playbooks/${name}.ts`), args });

test.each<[string, readonly string[], Command]>([
  ['site', [], playbookCommand(site)],
  ['site', ['--check', '--diff'], playbookCommand(site)],
  ['site', ['--tags', 'chrony', '--limit', 'k8s-wn01'], playbookCommand(site)],
  ['exec', ['--', 'uptime'], execCommand(['etcd'])],
  ['exec', ['--limit', 'k8s-wn01', '--', 'uptime'], execCommand(['etcd'])],
  ['facts', [], factsCommand(['etcd'])],
])('the example inventory: %s %j is rejected and names the files to edit', async (name, args, command) => {
  const { code, stdout, stderr } = await run(name, command, ...args);
  expect({ code, stdout }).toEqual({ code: 3, stdout: '' });
  expect(stderr).toMatch(/still has example addresses: k8s-(mn01 192\.0\.2\.11|wn01 192\.0\.2\.100)/);
  expect(stderr).toMatch(/fix:\s+set .* in hosts\.ts/);
});

test.each([['--validate'], ['--list-tasks'], ['--list-hosts'], ['--show-vars', 'k8s-mn01']])(
  'the example inventory: %s works, because it contacts no host',
  async (...args) => {
    expect(await run('site', playbookCommand(site), ...args)).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^inventory: \S+\/hosts\.ts\n$/),
    });
  },
);
