import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { requireConfirmation } from '../../../lib/cli/prompts.ts';
import { command, defineRole, play, playbook, sh, withFlags } from '../../../lib/index.ts';
import { type CommandOutput, runInProcess } from '../../support/in-process.ts';
import { type RejectingServer, startRejectingServer } from '../../support/rejecting-server.ts';

const removeDirectory = defineRole({
  name: 'remove-directory',
  vars: z.strictObject({ folder: z.string() }),
  run: async ({ ensure }, { folder }) => {
    await ensure(command(folder, { unless: sh`false`, run: sh`rm -r ${folder}` }));
  },
});
const program = withFlags({
  flags: z.strictObject({
    folder: z
      .string()
      .describe('directory to remove')
      .meta({ examples: ['/srv/old'] }),
    all: z.boolean().default(false).describe('remove several'),
  }),
  book: ({ folder }) =>
    playbook('empty', ({ all }) => [play('Remove the directory', all, [removeDirectory({ folder })])]),
  consent: (hosts, { folder }) => ({ name: 'lab', what: `${folder} is deleted on ${hosts.length} hosts` }),
});

let server: RejectingServer;
let folder: string;
beforeAll(async () => {
  server = await startRejectingServer();
  folder = server.createProject({});
});
afterAll(() => server.close());

const run = (...args: readonly string[]): Promise<CommandOutput> =>
  runInProcess(playbookCommand(program), { folder, file: join(folder, 'empty.ts'), args });

describe('custom playbook flags', () => {
  test('appear in --help', async () => {
    const { stdout } = await run('--help');
    expect(stdout).toContain('Options of empty\n      --folder FOLDER    directory to remove\n');
    expect(stdout).toMatch(/--all .*\n {6}--yes NAME .*(\n {25}.*)?\n\nSelection/);
  });

  test.each([
    [[], '--folder is required', '--folder /srv/old'],
    [['--foldr', 'x'], "unknown option '--foldr'", 'did you mean --folder?'],
    [['--all=yes', '--folder', 'x'], '--all takes no value', '--all without a value'],
    [['--folder', 'x'], 'confirmation required: x is deleted on 5 hosts', '--yes lab'],
    [['--folder', 'x', '--yes', 'lap'], "does not match 'lab'", '--yes lab'],
  ])('%j is rejected before any host is contacted', async (args, message, fix) => {
    const before = server.connections();
    const { code, stderr } = await run(...args);
    expect(stderr).toContain(message);
    expect(stderr).toContain(fix);
    expect({ code, connections: server.connections() - before }).toEqual({ code: 3, connections: 0 });
  });

  test('hosts are contacted after --yes, or with --check', async () => {
    expect((await run('--folder', 'x', '--yes', 'lab')).code).toBe(4);
    expect((await run('--folder', 'x', '--check')).code).toBe(4);
  });
});

test('a confirmation on a terminal must match the name', async () => {
  const typing = (text: string) => ({ input: new PassThrough().end(text), output: new PassThrough() });
  const confirmation = { name: 'lab', what: 'this deletes all data' };
  await expect(requireConfirmation(confirmation, undefined, typing('lab\n'))).resolves.toBeUndefined();
  await expect(requireConfirmation(confirmation, undefined, typing('yes\n'))).rejects.toThrow("does not match 'lab'");
  await expect(requireConfirmation(confirmation, undefined, typing(''))).rejects.toThrow('confirmation required');
});
