import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { playbookFlags } from '../../../lib/cli/flags.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import type { Command } from '../../../lib/cli/program.ts';
import { createCluster } from '../../../lib/inventory/index.ts';
import { adoptCommand } from '../../../playbooks/adopt.ts';
import { backupPlaybook } from '../../../playbooks/backup.ts';
import { changeNodesCommand } from '../../../playbooks/change-nodes.ts';
import { defrag } from '../../../playbooks/defrag.ts';
import { mirrorPlaybook } from '../../../playbooks/mirror.ts';
import { patch } from '../../../playbooks/patch.ts';
import { removeCommand } from '../../../playbooks/remove.ts';
import { renew } from '../../../playbooks/renew.ts';
import { resetCommand } from '../../../playbooks/reset.ts';
import { restoreCommand } from '../../../playbooks/restore.ts';
import { rotateCaCommand } from '../../../playbooks/rotate-ca.ts';
import { rotateKey } from '../../../playbooks/rotate-key.ts';
import { site } from '../../../playbooks/site.ts';
import { upgrade } from '../../../playbooks/upgrade.ts';
import { verifyPlaybook } from '../../../playbooks/verify.ts';
import { read, root, sources } from '../../architecture/imports.ts';
import { runInProcess } from '../../support/in-process.ts';
import { fiveHosts, loadFixture } from '../../support/inventory.ts';
import { type RejectingServer, startRejectingServer } from '../../support/rejecting-server.ts';

let server: RejectingServer;
let folder: string;
beforeAll(async () => {
  server = await startRejectingServer();
  folder = server.createProject({
    hosts: { ...fiveHosts, old: { address: '192.168.10.44', state: 'leaving' } },
    files: { 'workers.yaml': '{}\n' },
  });
  writeFileSync(join(folder, 'backup.tgz'), 'x');
});
afterAll(() => server.close());

const playbooks: Readonly<Record<string, readonly [command: Command, ...args: readonly string[]]>> = {
  adopt: [playbookCommand(adoptCommand)],
  backup: [playbookCommand(backupPlaybook)],
  'change-nodes': [playbookCommand(changeNodesCommand)],
  defrag: [playbookCommand(defrag)],
  mirror: [playbookCommand(mirrorPlaybook), '-e', 'mirror=http://192.168.10.11:5080'],
  patch: [playbookCommand(patch)],
  remove: [playbookCommand(removeCommand)],
  renew: [playbookCommand(renew)],
  reset: [playbookCommand(resetCommand)],
  restore: [playbookCommand(restoreCommand), '--from', 'backup.tgz'],
  'rotate-ca': [playbookCommand(rotateCaCommand)],
  'rotate-key': [playbookCommand(rotateKey), '-e', 'security.encryption=true'],
  site: [playbookCommand(site)],
  upgrade: [playbookCommand(upgrade)],
  verify: [playbookCommand(verifyPlaybook)],
};

test.each(Object.entries(playbooks))('%s --validate contacts no host', async (name, [command, ...args]) => {
  const file = join(root, 'playbooks', `${name}.ts`);
  // adopt refuses an inventory with a leaving host.
  const project = name === 'adopt' ? server.createProject({ hosts: fiveHosts }) : folder;
  const result = await runInProcess(command, {
    folder: project,
    file,
    args: ['-i', 'hosts.ts', '--validate', ...args],
  });
  expect(result).toMatchObject({ code: 0, stdout: expect.stringContaining('No host was contacted.'), stderr: '' });
  expect(server.connections()).toBe(0);
});

test('every playbook is covered', () => {
  const run = sources(['playbooks']).filter((file) => /^await main\(/m.test(read(file)));
  expect(run).toEqual(Object.keys(playbooks).map((name) => `playbooks/${name}.ts`));
});

/** Returns the arguments for a flag, using its example value adapted to the test hosts. */
const exampleArguments = (
  name: string,
  spec: { readonly type: string; readonly example?: string },
): readonly string[] =>
  spec.type === 'boolean'
    ? [`--${name}`]
    : (spec.example ?? '')
        .replaceAll(/k8s-(?=[mw]n)/g, '')
        .replaceAll("'", '')
        .split(' ');

test.each(Object.entries(playbookFlags))('--validate with --%s contacts no host', async (name, spec) => {
  const args = ['-i', 'hosts.ts', '--validate', ...exampleArguments(name, spec)];
  const { code } = await runInProcess(playbookCommand(site), { folder, file: join(root, 'playbooks/site.ts'), args });
  // Some flags are rejected because they need another flag, a file or a terminal.
  expect([0, 3]).toContain(code);
  expect(server.connections()).toBe(0);
});

test.each([
  [{}, false],
  [{ 'delete-unmanaged-pods': true }, true],
])('remove with %j sets deleteUnmanagedPods to %s', async (flags, deleteUnmanagedPods) => {
  const inventory = await loadFixture({ hosts: { ...fiveHosts, old: { address: '192.168.10.44', state: 'leaving' } } });
  const plays = removeCommand.book(flags).build(createCluster(inventory, ['etcd']));
  const step = plays.flatMap(({ steps }) => steps).find(({ role }) => role === 'kubeadm-leave');
  const vars = inventory.hosts.slice(0, 1).map((host) => step?.prepare(host, inventory.hosts).vars);
  expect(vars).toMatchObject([{ deleteUnmanagedPods }]);
});
