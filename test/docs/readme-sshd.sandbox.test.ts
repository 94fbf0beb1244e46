import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { sh } from '../../lib/index.ts';
import { root } from '../architecture/imports.ts';
import { machine } from '../lib/resources/machine.ts';
import { sandbox } from '../support/sandbox.ts';
import { textOf } from './markdown.ts';
import { repository } from './pages.ts';

const [, resource = '', shown = ''] = /`(line\(.*\))`[\s\S]*?```text\n([\s\S]*?)```/.exec(textOf('README.md')) ?? [];

const inventory = `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({})),
  hosts: { web1: { address: '127.0.0.1', local: true, become: { method: 'none' } } },
  groups: {},
});`;

const playbook = `import { line, main, play, playbook, tasks } from 'konverge';
const sshd = tasks('sshd', ({ ensure }) => ensure(${resource}));
await main(import.meta, playbook('site', ({ all }) => [play('Configure sshd', all, [sshd])]));`;

const joinLines = (text: string): string => text.replaceAll(/\s+/g, ' ').trim();

it("the README's setting of sshd fails with the output that it shows", async () => {
  const folder = repository(
    new Map([
      ['hosts.ts', inventory],
      ['group_vars/all.yaml', '{}\n'],
      ['playbooks/site.ts', playbook],
    ]),
  );
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const host = await machine('dash', await sandbox({ folders: ['/run', '/etc/ssh'] }));
  await host.sh(sh`mkdir /run/sshd; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key`);
  await host.put('/etc/ssh/sshd_config', 'Include /etc/ssh/sshd_config.d/*.conf\n');
  await host.put('/etc/ssh/sshd_config.d/50-cloud-init.conf', 'PasswordAuthentication yes\n');

  const output = await host.sh(sh`cd ${folder}
KONVERGE_TYPE_CHECK=0 ${process.execPath} ${join(root, 'dist/program.js')} site 2>&1 || echo "exit $?"`);

  expect(output).toMatch(/^exit 2$/m);
  expect(shown).toContain('sshd-setting-ignored');
  expect(joinLines(output)).toContain(joinLines(shown));
});
