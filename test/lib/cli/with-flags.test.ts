import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { requireConfirmation } from '../../../lib/cli/prompts.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { command, defineRole, play, playbook, sh, withFlags } from '../../../lib/index.ts';
import { type CommandOutput, runInProcess } from '../../support/in-process.ts';
import { type RejectingServer, startRejectingServer } from '../../support/rejecting-server.ts';

const emptied = defineRole({
  name: 'emptied',
  vars: z.strictObject({ folder: z.string() }),
  run: async ({ ensure }, { folder }) => {
    await ensure(command(folder, { unless: sh`false`, run: sh`rm -r ${folder}` }));
  },
});
const program = withFlags({
  flags: z.strictObject({
    folder: z
      .string()
      .describe('what is emptied')
      .meta({ examples: ['/srv/old'] }),
    all: z.boolean().default(false).describe('more than one'),
  }),
  book: ({ folder }) => playbook('empty', ({ all }) => [play('It is empty', all, [emptied({ folder })])]),
  consent: (hosts, { folder }) => ({ name: 'lab', what: `${folder} is deleted on ${hosts.length} hosts` }),
});

let door: RejectingServer;
let folder: string;
beforeAll(async () => {
  door = await startRejectingServer();
  folder = door.createProject({});
});
afterAll(() => door.close());

const run = (...args: readonly string[]): Promise<CommandOutput> =>
  runInProcess(playbookCommand(program), { folder, file: join(folder, 'empty.ts'), args });

describe('flags of a playbook of its own', () => {
  test('stand in its help', async () => {
    const { stdout } = await run('--help');
    expect(stdout).toContain('Options of empty\n      --folder FOLDER    what is emptied\n');
    expect(stdout).toMatch(/--all .*\n {6}--yes NAME .*\n\nSelection/);
  });

  test.each([
    [[], '--folder is needed', 'type for example --folder /srv/old'],
    [['--foldr', 'x'], "unknown option '--foldr'", 'did you mean --folder?'],
    [['--all=yes', '--folder', 'x'], '--all takes no value', 'type --all alone'],
    [['--folder', 'x'], 'x is deleted on 5 hosts: nobody has agreed to that', '--yes lab'],
    [['--folder', 'x', '--yes', 'lap'], "what was typed is not 'lab'", '--yes lab'],
  ])('%j is refused before anything is contacted', async (args, wrong, fix) => {
    const before = door.connections();
    const { code, stderr } = await run(...args);
    expect(stderr).toContain(wrong);
    expect(stderr).toContain(fix);
    expect({ code, visitors: door.connections() - before }).toEqual({ code: 3, visitors: 0 });
  });

  test('agreed to, or a check: the hosts are contacted', async () => {
    expect((await run('--folder', 'x', '--yes', 'lab')).code).toBe(4);
    expect((await run('--folder', 'x', '--check')).code).toBe(4);
  });
});

test('typed on a terminal', async () => {
  const typing = (text: string) => ({ input: new PassThrough().end(text), output: new PassThrough() });
  const wish = { name: 'lab', what: 'all is lost' };
  await expect(requireConfirmation(wish, undefined, typing('lab\n'))).resolves.toBeUndefined();
  await expect(requireConfirmation(wish, undefined, typing('yes\n'))).rejects.toThrow("what was typed is not 'lab'");
  await expect(requireConfirmation(wish, undefined, typing(''))).rejects.toThrow('nobody has agreed');
});
