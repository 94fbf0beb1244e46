import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { execCommand } from '../../../lib/cli/adhoc/exec.ts';
import { factsCommand } from '../../../lib/cli/adhoc/facts.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import type { Command } from '../../../lib/cli/program.ts';
import { site } from '../../../playbooks/site.ts';
import { type CommandOutput, runInProcess } from '../../support/in-process.ts';

const root = resolve(import.meta.dirname, '../../..');

/** The program as somebody types it who has edited nothing yet. */
const typed = (name: string, command: Command, ...args: readonly string[]): Promise<CommandOutput> =>
  runInProcess(command, { folder: root, file: join(root, `playbooks/${name}.ts`), args });

test.each<[string, readonly string[], Command]>([
  ['site', [], playbookCommand(site)],
  ['site', ['--check', '--diff'], playbookCommand(site)],
  ['site', ['--tags', 'chrony', '--limit', 'k8s-wn01'], playbookCommand(site)],
  ['exec', ['--', 'uptime'], execCommand(['etcd'])],
  ['exec', ['--limit', 'k8s-wn01', '--', 'uptime'], execCommand(['etcd'])],
  ['facts', [], factsCommand(['etcd'])],
])('the example inventory: %s %j is refused with what to edit', async (name, args, command) => {
  const { code, stdout, stderr } = await typed(name, command, ...args);
  expect({ code, stdout }).toEqual({ code: 3, stdout: '' });
  expect(stderr).toMatch(/still has addresses of the example: k8s-(mn01 192\.0\.2\.11|wn01 192\.0\.2\.100)/);
  expect(stderr).toMatch(/fix:\s+write names and addresses of your machines into hosts\.ts/);
});

test.each([['--validate'], ['--list-tasks'], ['--list-hosts'], ['--show-vars', 'k8s-mn01']])(
  'the example inventory: %s contacts nobody, and works',
  async (...args) => {
    expect(await typed('site', playbookCommand(site), ...args)).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^inventory: \S+\/hosts\.ts\n$/),
    });
  },
);
