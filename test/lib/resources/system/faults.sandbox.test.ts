// Each resource is up to date here, and the host has something that keeps it from having an effect.

import { expect, it } from 'vitest';
import { absent, command, file, kernelModule, line, mount, sh, sysctls, timezone } from '../../../../lib/index.ts';
import { describeMount } from '../../../../lib/resources/system/mount-notes.ts';
import { sysctl } from '../../../../roles/sysctl/index.ts';
import { sandbox } from '../../../support/sandbox.ts';
import { sandboxHost } from '../../../support/sandbox-host.ts';
import { machine } from '../machine.ts';

const containing = (...texts: string[]) => texts.map((text) => expect.stringContaining(text));
const sysctlFolders = ['/proc/sys', '/etc/sysctl.d'];

it('sysctls fails for a misspelled key, and notes one that this host lacks or cannot set', async () => {
  const host = await machine('dash', await sandbox({ folders: sysctlFolders }));
  for (const key of ['vm/swappiness', 'net/ipv4/tcp_rmem', 'net/ipv4/gc_thresh1'])
    await host.put(`/proc/sys/${key}`, '1\n');
  await host.put('/proc/sys/vm/fixed', '1\n', 0o444);
  expect(await host.finalFaults(sysctls('90-a.conf', { 'vm.swapiness': 2 }))).toEqual([
    'sysctl-not-set: the kernel has no parameter vm.swapiness',
  ]);

  const missing = ['vm.other', 'net.ipv4.tcp_mem', 'net.ipv4.gc_thresh2', 'net.bridge.a'];
  const others = sysctls('90-b.conf', Object.fromEntries(['vm.fixed', ...missing].map((key) => [key, 2])));
  expect(await host.finalFaults(others)).toEqual([]);
  expect(await host.notes(others)).toEqual(
    expect.arrayContaining(containing('vm.fixed is 1 instead of 2', ...missing)),
  );
});

it('sysctls fails for a file that overrides a key at boot', async () => {
  const host = await machine('dash', await sandbox({ folders: sysctlFolders }));
  await host.put('/proc/sys/vm/a', '1\n');
  await host.put('/etc/sysctl.d/10-early.conf', 'vm.a = 3\n');
  await host.put('/etc/sysctl.d/95-same.conf', 'vm.a = 0x2\n');
  const own = sysctls('90-a.conf', { 'vm.a': 2 });
  expect(await host.finalFaults(own)).toEqual([]);
  await host.put('/etc/sysctl.d/99-late.conf', 'vm.a = 2\nvm/a = 4\n');
  expect(await host.finalFaults(own)).toEqual(
    containing('sysctl-overridden: /etc/sysctl.d/99-late.conf overrides vm.a with 4'),
  );

  await host.put('/etc/sysctl.conf', 'vm.a = 5\n');
  await host.put('/etc/ufw/sysctl.conf', 'vm/a=6\n');
  await host.put('/etc/default/ufw', 'IPT_SYSCTL=/etc/ufw/sysctl.conf\n');
  await host.put('/etc/ufw/ufw.conf', 'ENABLED=no\n');
  const last = sysctls('zz.conf', { 'vm.a': 2 });
  expect(await host.notes(last)).toEqual(
    containing('/etc/sysctl.conf overrides vm.a with 5 at each `sysctl --system`'),
  );
  expect(await host.finalFaults(last)).toEqual([]);
  await host.put('/etc/ufw/ufw.conf', 'ENABLED=yes\n');
  expect(await host.finalFaults(last)).toEqual(containing('with 6 whenever ufw starts'));
  await host.put('/etc/default/ufw', '#IPT_SYSCTL=/etc/ufw/sysctl.conf\n');
  expect(await host.finalFaults(last)).toEqual([]);
});

it("the role sysctl wins over Debian's files, and a run may remove, correct or declare a later one", async () => {
  const { box, run, shell } = await sandboxHost({ folders: sysctlFolders });
  await box.put('/proc/sys/fs/protected_fifos', '1\n');
  await box.put('/etc/sysctl.conf', 'fs.protected_fifos = 0\n');
  await shell(sh`ln -s ../sysctl.conf /etc/sysctl.d/99-sysctl.conf`);
  const settings = { 'fs.protected_fifos': 2 };
  const role = sysctl({ name: 'a', settings });
  expect(await run(role)).toEqual(containing('sysctls'));

  const late = '/etc/sysctl.d/zz.conf';
  const content = 'fs.protected_fifos = 0\n';
  await box.put(late, content);
  await expect(run(role)).rejects.toMatchObject({ code: 'NotInEffect', details: { id: 'sysctl-overridden' } });

  const own = sysctls('99-zz.conf', settings);
  await run(({ ensure }) => ensure(own, file(late, { content })));
  const correction = line(late, { line: 'fs.protected_fifos = 2', match: /^fs/ });
  expect(await run(({ ensure }) => ensure(own, correction))).toHaveLength(1);
  await box.put(late, content);
  expect(await run(({ ensure }) => ensure(own, absent(late)))).toHaveLength(1);
});

it('kernelModule fails for a rule that keeps a loaded module from loading at boot', async () => {
  const host = await machine('dash', await sandbox({ layers: ['/usr/lib'], folders: ['/sys/module'] }));
  await host.sh(sh`mkdir -p /lib/modules/$(uname -r) /sys/module/a_b /sys/module/c
echo kernel/built-in.ko >/lib/modules/$(uname -r)/modules.builtin`);
  // A stub with the output of kmod 30 for `modprobe -c`.
  const rules = 'blacklist a_b\\nblacklist built_in\\ninstall c /sbin/modprobe --ignore-install c\\n';
  await host.stub('modprobe', `printf '${rules}\\n# End of configuration files.\\n'`);
  expect(await host.finalFaults(kernelModule(['a-b', 'c', 'built_in'], { persist: 'a' }))).toEqual([
    'module-not-loaded-at-boot: a-b is not loaded at boot, because of "blacklist a_b"',
  ]);
});

it('kernelModule passes if a later step removes the rule', async () => {
  const { box, run, shell } = await sandboxHost({ layers: ['/usr/lib'], folders: ['/sys/module'] });
  await shell(sh`mkdir -p /lib/modules/$(uname -r) /sys/module/a`);
  // A stub for `modprobe -c`.
  await box.stub('modprobe', 'cat /etc/modprobe.d/*.conf');
  const [module, rule] = [kernelModule('a', { persist: 'a' }), '/etc/modprobe.d/cis.conf'];
  await run(({ ensure }) => ensure(module));

  await box.put(rule, 'install a exit 1\n');
  await expect(run(({ ensure }) => ensure(module))).rejects.toMatchObject({
    details: { id: 'module-not-loaded-at-boot' },
  });
  expect(await run(({ ensure }) => ensure(module, absent(rule)))).toEqual([`absent ${rule}`]);
});

it('timezone fails for a zone whose file has been removed, unless a later step installs it', async () => {
  const { run, shell } = await sandboxHost({ layers: ['/usr/share'] });
  const [oslo, path] = [timezone('Europe/Oslo'), '/usr/share/zoneinfo/Europe/Oslo'];
  await run(({ ensure }) => ensure(oslo));
  await shell(sh`rm ${path}`);
  await expect(run(({ ensure }) => ensure(oslo))).rejects.toMatchObject({ details: { id: 'timezone-missing' } });
  expect(await run(({ ensure }) => ensure(oslo, file(path, { content: 'TZif' })))).toHaveLength(1);
});

it('mount fails for a file system that is read-only, has other options or is hidden, and remounts none', async () => {
  const host = await machine();
  const tmpfs = (path: string, ...options: string[]) => mount(path, { source: 'tmpfs', type: 'tmpfs', options });
  const data = tmpfs('/srv/a b/data', 'size=2m');
  await host.ensure(tmpfs('/srv/a b/data', 'size=2m', 'noatime'));
  expect(await host.finalFaults(data)).toEqual([]);
  expect(await host.sh(sh`findmnt -n -o VFS-OPTIONS '/srv/a b/data'`)).toBe('rw,relatime');

  await host.sh(sh`mount -o remount,size=1m '/srv/a b/data'`);
  expect(await host.finalFaults(data)).toEqual(containing('mount-options-differ: /srv/a b/data has size=1024k'));
  const entry = { source: 'tmpfs', type: 'tmpfs', options: ['size=2m'], mounted: 'any' } as const;
  expect(await host.finalFaults(mount('/srv/a b/data', entry))).toEqual([]);

  await host.sh(sh`mount -o remount,ro '/srv/a b/data'`);
  expect(await host.finalFaults(data)).toEqual(containing('mount-read-only'));
  await host.ensure(tmpfs('/srv/a b', 'size=50%'));
  expect(await host.finalFaults(data)).toEqual(containing('hidden by the later mount at /srv/a b'));
  expect(await host.finalFaults(tmpfs('/srv/a b/other', 'ro'))).toEqual([]);
});

it('a hidden mount passes if a later step corrects the order', async () => {
  const { run, shell } = await sandboxHost({ folders: ['/srv', '/run'] });
  const data = mount('/srv/a/b', { source: 'tmpfs', type: 'tmpfs' });
  await run(({ ensure }) => ensure(data));
  await shell(sh`mount -t tmpfs cover /srv/a`);
  await expect(run(({ ensure }) => ensure(data))).rejects.toMatchObject({ details: { id: 'mount-hidden' } });

  const reorder = command('reorder', {
    unless: sh`test -d /srv/a/b`,
    run: sh`umount /srv/a /srv/a/b; mount -t tmpfs cover /srv/a; mkdir /srv/a/b; mount /srv/a/b`,
  });
  expect(await run(({ ensure }) => ensure(data, reorder))).toEqual(['command reorder']);
});

it.each([
  ['ext4', 'defaults', 'ro', ['mount-read-only']],
  ['squashfs', 'loop', 'ro', []],
  ['iso9660', 'defaults', 'ro', []],
  ['nfs4', 'vers=4,rsize=1048576', 'rw,vers=4.2,rsize=262144', []],
])('a mount of %s with %s, for which the kernel shows %s, has the faults %j', (type, options, live, ids) => {
  const entry = { source: 'a', path: '/srv/m', type, options, dump: 0, pass: 0 };
  const row = `2 1 0:1 / /srv/m ${live.slice(0, 2)} - ${type} a ${live}`;
  expect(describeMount(entry, [row]).map(({ id }) => id)).toEqual(ids);
});
