import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { root } from '../architecture/imports.ts';
import { writeFiles } from '../package/project.ts';
import { installIn } from '../support/install-package.ts';

const folder = mkdtempSync(join(tmpdir(), 'konverge-hooks-'));
afterAll(() => rmSync(folder, { recursive: true }));

const hosts = `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.object({})),
  hosts: { here: { address: '127.0.0.1', local: true } },
  groups: { controlPlane: ['here'] },
});`;

// The probe is a stub of a failed preflight check.
const site = `import { main, play, playbook, sh, tasks } from 'konverge';
const script = sh\`echo '[preflight] Some fatal errors occurred:'; echo '[ERROR Mem]: too little'; exit 1\`;
const step = tasks('stub', async ({ read }) => { await read({ script, parse: () => 0, assumed: 0 }); });
await main(import.meta, playbook('site', ({ group }) => [play('Fail', group('controlPlane'), [step])]));`;

const status = `import { runReadCommand, z } from 'konverge';
await runReadCommand(import.meta, {
  about: 'Lists the control plane.',
  flags: z.strictObject({}),
  look: async ({ groups }) => ({ text: String(groups.get('controlPlane')), exitCode: 0 }),
});`;

beforeAll(() => {
  installIn(folder);
  writeFiles(folder, [
    ['hosts.ts', hosts],
    ['group_vars/all.yaml', '{}'],
    ['playbooks/site.ts', site],
    ['playbooks/status.ts', status],
    ['kubespray/hosts.ini', '[kube_control_plane]\nnode1 ansible_host=127.0.0.1\n'],
  ]);
});

function konverge(...args: readonly string[]): string {
  const options = { cwd: folder, encoding: 'utf8' } as const;
  const { stdout, stderr } = spawnSync(process.execPath, [join(root, 'dist/program.js'), ...args], options);
  return stdout + stderr;
}

it("main gives the fix for kubeadm's preflight error", () => {
  expect(konverge('site', '--check')).toContain('give the host at least 1700 MB of RAM');
});

it.each([
  ['main', ['site', '--list-hosts']],
  ['runReadCommand', ['status']],
])("%s recognizes Kubespray's groups in --inventory", (_, args) => {
  expect(konverge(...args, '-i', 'kubespray/hosts.ini')).toMatch(/^ *node1\b/m);
});
