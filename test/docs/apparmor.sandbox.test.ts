import { rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { expect, onTestFinished, test } from 'vitest';
import { sh } from '../../lib/index.ts';
import { printSecurityModules } from '../../roles/preflight/host-notes.ts';
import { unpackedPackage } from '../support/debian-package.ts';
import { runOn } from '../support/resource-harness.ts';
import { sandbox } from '../support/sandbox.ts';
import { filesOf, page, repository } from './pages.ts';

const project = {
  'hosts.ts': `import { defineInventory, groupVars } from 'konverge';
import { clusterVars } from 'konverge/cluster';
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars),
  hosts: { cp1: { address: '127.0.0.1', local: true } },
  groups: { controlPlane: ['cp1'], workers: [] },
});`,
  'group_vars/all.yaml': 'versions: { kubernetes: "1.34.3" }',
};

test("the recipe installs a profile that Debian's parser compiles, and ends the note (the kernel is a stub)", async () => {
  const folder = repository(new Map([...Object.entries(project), ...filesOf(page('operations/apparmor.md'))]));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const box = await sandbox({ folders: ['/run', '/sys/module', '/usr/local/sbin'] });
  await box.put('/sys/module/apparmor/parameters/enabled', 'Y\n');
  await box.put('/etc/os-release', 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="26.04"\n');
  const apparmor = unpackedPackage('apparmor');
  // The real parser, which never loads the profile.
  await box.put(
    '/usr/local/sbin/apparmor_parser',
    `#!/bin/sh
echo "$1" >>${box.memory}/calls
exec ${apparmor}/sbin/apparmor_parser -Q -b ${apparmor}/etc/apparmor.d -M ${apparmor}/etc/apparmor.d/abi/3.0 "$@"`,
    0o755,
  );
  const shell = (script) => runOn('dash', script, box.environment);
  const program = [process.execPath, 'node_modules/konverge/dist/program.js', 'site', '--tags', 'apparmor'];
  const runSite = async () => {
    const { code, stdout } = await shell(sh`cd ${folder} && KONVERGE_TYPE_CHECK=0 ${program} 2>&1`);
    expect({ code, output: String(stdout) }).toEqual({ code: 0, output: expect.any(String) });
  };
  expect(String((await shell(printSecurityModules)).stdout)).toBe('apparmor yes\n');

  await shell(sh`mkdir -p /etc/apparmor.d`);
  await runSite();
  await runSite();
  expect(await readFile(`${box.memory}/calls`, 'utf8')).toBe('--skip-kernel-load\n--replace\n');
  expect(String((await shell(sh`apparmor_parser --names /etc/apparmor.d/cri-containerd`)).stdout)).toBe(
    'cri-containerd.apparmor.d\n',
  );
  expect(String((await shell(printSecurityModules)).stdout)).toBe('');
});
