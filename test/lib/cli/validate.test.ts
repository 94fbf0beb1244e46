import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { playbookFlags } from '../../../lib/cli/flags.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import type { Command } from '../../../lib/cli/program.ts';
import { backups } from '../../../playbooks/backup.ts';
import { defrag } from '../../../playbooks/defrag.ts';
import { mirrors } from '../../../playbooks/mirror.ts';
import { removing } from '../../../playbooks/remove.ts';
import { renew } from '../../../playbooks/renew.ts';
import { resetting } from '../../../playbooks/reset.ts';
import { restoring } from '../../../playbooks/restore.ts';
import { site } from '../../../playbooks/site.ts';
import { upgrade } from '../../../playbooks/upgrade.ts';
import { proof } from '../../../playbooks/verify.ts';
import { read, root, sources } from '../../architecture/imports.ts';
import { runInProcess } from '../../support/in-process.ts';
import { fiveHosts } from '../../support/inventory.ts';
import { type RejectingServer, startRejectingServer } from '../../support/rejecting-server.ts';

let door: RejectingServer;
let folder: string;
beforeAll(async () => {
  door = await startRejectingServer();
  folder = door.createProject({
    hosts: { ...fiveHosts, old: { address: '192.168.10.44', state: 'leaving' } },
    files: { 'workers.yaml': '{}\n' },
  });
  writeFileSync(join(folder, 'backup.tgz'), 'x');
});
afterAll(() => door.close());

const books: Readonly<Record<string, readonly [command: Command, ...args: readonly string[]]>> = {
  backup: [playbookCommand(backups)],
  defrag: [playbookCommand(defrag)],
  mirror: [playbookCommand(mirrors), '-e', 'mirror=http://192.168.10.11:5080'],
  remove: [playbookCommand(removing)],
  renew: [playbookCommand(renew)],
  reset: [playbookCommand(resetting)],
  restore: [playbookCommand(restoring), '--from', 'backup.tgz'],
  site: [playbookCommand(site)],
  upgrade: [playbookCommand(upgrade)],
  verify: [playbookCommand(proof)],
};

test.each(Object.entries(books))('%s --validate contacts nobody', async (name, [command, ...args]) => {
  const file = join(root, 'playbooks', `${name}.ts`);
  const ended = await runInProcess(command, { folder, file, args: ['-i', 'hosts.ts', '--validate', ...args] });
  expect(ended).toMatchObject({ code: 0, stdout: expect.stringContaining('Nothing was contacted.'), stderr: '' });
  expect(door.connections()).toBe(0);
});

test('no playbook is missing here', () => {
  const run = sources(['playbooks']).filter((file) => /^await main\(/m.test(read(file)));
  expect(run).toEqual(Object.keys(books).map((name) => `playbooks/${name}.ts`));
});

/** How a flag is typed that takes a word: its own example, with hosts that there are here. */
const typed = (name: string, spec: { readonly type: string; readonly example?: string }): readonly string[] =>
  spec.type === 'boolean'
    ? [`--${name}`]
    : (spec.example ?? '')
        .replaceAll(/k8s-(?=[mw]n)/g, '')
        .replaceAll("'", '')
        .split(' ');

test.each(Object.entries(playbookFlags))('with --%s as well', async (name, spec) => {
  const args = ['-i', 'hosts.ts', '--validate', ...typed(name, spec)];
  const { code } = await runInProcess(playbookCommand(site), { folder, file: join(root, 'playbooks/site.ts'), args });
  // Some contradict it, or need what is not there.
  expect([0, 3]).toContain(code);
  expect(door.connections()).toBe(0);
});
