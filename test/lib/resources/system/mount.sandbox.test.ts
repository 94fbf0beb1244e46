import { hash } from 'node:crypto';
import { expect, it, onTestFinished } from 'vitest';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import { archive } from '../../../../lib/resources/files/archive.ts';
import { disks, mounts } from '../../../../lib/resources/probes/storage.ts';
import { type MountOptions, mount, mountAbsent } from '../../../../lib/resources/system/mount.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { serve } from '../../../support/file-server.ts';
import { converge, type Shell, shells } from '../../../support/resource-harness.ts';
import { sandboxHost } from '../../../support/sandbox-host.ts';
import { badInput, expectFailure, type Machine, machine } from '../machine.ts';
import { prepareSshfs, sshfs } from './sshfs.ts';

const tmpfs = { source: 'tmpfs', type: 'tmpfs' };
const bind = (source: string, ...options: string[]): MountOptions => ({
  source,
  type: 'none',
  options: ['bind', ...options],
});
const other = '# comment\nUUID=1  /  ext4  defaults  0  1\n';
const everything = sh`cat /etc/fstab; findmnt -rn | grep -E '^/(srv|home)/' || :; find /srv`;

async function withFstab(shell?: Shell): Promise<Machine> {
  const host = await machine(shell);
  await host.put('/etc/fstab', other);
  await host.sh(sh`mkdir /srv/a /srv/b; touch /srv/a/in-a /srv/b/in-b`);
  return host;
}

it.each(shells)('mounts, remounts and removes under %s', async (shell) => {
  const host = await withFstab(shell);
  const path = '/srv/new/a b';
  const options = sh`findmnt -no OPTIONS -M ${path}`;
  const first = mount(path, { ...tmpfs, options: ['size=1m', 'noexec'] });
  expect(await host.ensure(first)).toEqual(['mount tmpfs', 'update /etc/fstab']);
  expect(await host.get('/etc/fstab')).toBe(`${other}tmpfs /srv/new/a\\040b tmpfs size=1m,noexec 0 0\n`);
  await host.sh(sh`echo kept >${path}/file; mount -o remount,exec ${path}`);
  expect(await host.ensure(first)).toEqual(['remount with size=1m,noexec']);
  await host.ensure(mount(path, { ...tmpfs, options: ['size=2m'] }));
  expect(await host.sh(options)).toMatch(/^rw,relatime,size=2048k/);
  expect(await host.sh(sh`cat ${path}/file`)).toBe('kept');
  expect(await host.ensure(mountAbsent(path))).toEqual(['unmount tmpfs', 'remove from /etc/fstab']);
  expect(await host.get('/etc/fstab')).toBe(other);
});

it('replaces a listed bind mount, and puts it back if the new one fails', async () => {
  const host = await withFstab();
  await host.ensure(mount('/srv/m', bind('/srv/a', 'ro')));
  await expectFailure(host, mount('/srv/m', { source: '/dev/none', type: 'ext4' }), 'CommandFailed', everything);
  await expectFailure(host, mount('/srv/m', bind('/srv/none')), 'CommandFailed', everything);
  expect(await host.ensure(mount('/srv/m', bind('/srv/b')))).toHaveLength(3);
  expect(await host.sh(sh`ls /srv/m`)).toBe('in-b');
});

it.each(shells)('refuses to hide files, also with --check, under %s', async (shell) => {
  const host = await withFstab(shell);
  await host.sh(sh`mkdir /srv/source`);
  const hides = { code: 'Refused', details: { id: 'mount-hides-files' } };
  const data = mount('/srv/a', bind('/srv/source'));
  await expect(converge(shell, data, { ...host.environment, check: true })).rejects.toMatchObject(hides);
  await expect(host.ensure(data)).rejects.toMatchObject(hides);
  await expect(host.ensure(mount('/srv/a', { ...bind('/srv/source'), mounted: 'any' }))).rejects.toMatchObject(hides);
  expect(await host.sh(sh`ls /srv/a; ! grep /srv/a /etc/fstab`)).toBe('in-a');

  const predicted: string[] = [];
  const afterChange = { check: true, changed: [mountAbsent('/x')], note: (text: string) => predicted.push(text) };
  await converge(shell, data, { ...host.environment, ...afterChange });
  expect(predicted).toEqual([expect.stringContaining('may fail')]);
});

it.each(shells)('mounts where it hides nothing of value, under %s', async (shell) => {
  const host = await withFstab(shell);
  await host.put('/etc/skel/.config/a b', 'default');
  await host.sh(sh`mkdir -p /srv/source /srv/home/lost+found /srv/home/empty; touch /srv/home/lost+found/1
cp -a /etc/skel/. /srv/home; cp -a /srv/home /srv/used; echo mine >'/srv/used/.config/a b'`);
  expect(await host.notes(mount('/srv/home', bind('/srv/source')))).toEqual([]);
  await expect(host.ensure(mount('/srv/used', bind('/srv/source')))).rejects.toMatchObject({ code: 'Refused' });

  expect(await host.ensure(mount('/srv/a', tmpfs))).toContain('hide the files in the directory');
  expect(await host.check(mount('/srv/b', bind('/srv/b')))).toEqual(['mount /srv/b', 'update /etc/fstab']);
});

it('mounts the new source of a FUSE file system, and names one that fstab already has', async () => {
  const host = await withFstab();
  onTestFinished(async () => {
    await host.sh(sh`umount /srv/m`);
  });
  await host.sh(prepareSshfs);
  await host.ensure(mount('/srv/m', sshfs('/srv/a')));
  expect(await host.ensure(mount('/srv/m', sshfs('/srv/b')))).toEqual([
    'unmount files:/srv/a',
    'mount files:/srv/b',
    'update /etc/fstab',
  ]);
  expect(await host.sh(sh`ls /srv/m`)).toBe('in-b');
  expect(await host.ensure(mount('/srv/m', sshfs('/srv/b/')))).toEqual(['update /etc/fstab']);
  expect(await host.notes(mount('/srv/m', sshfs('/srv/b/')))).toEqual([]);

  expect(await host.finalFaults(mount('/srv/m', { ...sshfs('/srv/a'), mounted: 'any' }))).toEqual([]);
  expect(await host.finalFaults(mount('/srv/m', sshfs('/srv/a')))).toEqual([
    expect.stringContaining('is mounted from files:/srv/b, unlike /etc/fstab'),
  ]);
});

it('names the options that a remount cannot change', async () => {
  const host = await withFstab();
  onTestFinished(async () => {
    await host.sh(sh`umount /srv/fuse`);
  });
  await host.ensure(mount('/srv/m', { ...tmpfs, options: ['size=1m', 'nodiratime', 'nofail'] }));
  expect(await host.notes(mount('/srv/m', tmpfs))).toEqual([expect.stringContaining('does not remove size;')]);
  expect(await host.sh(sh`findmnt -no OPTIONS /srv/m`)).toMatch(/^rw,relatime,size=1024k/);

  const share = sshfs('/srv/a');
  await host.sh(prepareSshfs);
  await host.ensure(mount('/srv/fuse', share));
  const flags = await host.sh(sh`findmnt -no OPTIONS /srv/fuse`);
  expect(await host.notes(mount('/srv/fuse', { ...share, options: [...share.options, 'ro', 'allow_other'] }))).toEqual([
    expect.stringContaining('does not set allow_other;'),
  ]);
  expect(await host.sh(sh`findmnt -no OPTIONS /srv/fuse`)).toBe(flags.replace('rw', 'ro'));
});

it.each([
  [['nosuid', 'nodev'], ['nodev'], 'rw,nodev,relatime'],
  [['users'], [], 'rw,relatime'],
])('clears the flags of a FUSE file system whose options change from %j to %j', async (before, after, flags) => {
  const host = await withFstab();
  onTestFinished(async () => {
    await host.sh(sh`umount /srv/m`);
  });
  await host.sh(prepareSshfs);
  // With this type, mount.fuse(8) starts the program, and allows suid and dev by default.
  const share = (options: string[]) =>
    mount('/srv/m', { source: 'sshfs#files:/srv/a', type: 'fuse', options: ['ssh_command=/srv/sftp', ...options] });
  const readFlags = sh`findmnt -no VFS-OPTIONS /srv/m`;

  await host.ensure(share(before));
  expect(await host.sh(readFlags)).toContain('nosuid,nodev');
  await host.ensure(share(after));
  expect(await host.sh(readFlags)).toBe(flags);
  expect(await host.sh(sh`umount /srv/m && mount /srv/m && ${readFlags}`)).toBe(flags);
});

it('keeps the contents of a tmpfs that gets another label', async () => {
  const host = await withFstab();
  await host.ensure(mount('/srv/m', tmpfs));
  await host.sh(sh`echo kept >/srv/m/file`);
  expect(await host.ensure(mount('/srv/m', { ...tmpfs, source: 'none' }))).toEqual(['update /etc/fstab']);
  expect(await host.sh(sh`cat /srv/m/file`)).toBe('kept');
});

it('can manage the entry alone, and keeps its formatting', async () => {
  const host = await withFstab();
  const entry = 'tmpfs\t/srv/m/\ttmpfs\tdefaults\n';
  await host.put('/etc/fstab', `${entry}${other}old /srv/m ext4 ro 0 0\n`);
  expect(await host.ensure(mount('/srv/m', { ...tmpfs, mounted: 'any' }))).toEqual(['update /etc/fstab']);
  expect(await host.get('/etc/fstab')).toBe(entry + other);
  expect(await host.ensure(mount('/srv/m', tmpfs))).toEqual(['mount tmpfs']);
  expect(await host.ensure(mount('/srv/m', { ...tmpfs, mounted: false }))).toEqual(['unmount tmpfs']);
});

it("mounts in a user's directory", async () => {
  const host = await withFstab();
  await host.sh(sh`install -d -o daemon /home/d`);
  await host.ensure(mount('/home/d/m', bind('/srv/a', 'ro', 'nosuid')));
  expect(await host.sh(sh`ls /home/d/m; findmnt -no VFS-OPTIONS /home/d/m`)).toMatch(/^in-a\nro,nosuid/);
});

it('does not apply X-mount.mode to the covered directory of a user', async () => {
  const host = await withFstab();
  await host.sh(sh`install -d -m 755 -o daemon /home/d /home/d/m`);
  // Debian 12 ignores the option, and Debian 13 fails.
  await Promise.allSettled([host.ensure(mount('/home/d/m', { ...tmpfs, options: ['X-mount.mode=0700'] }))]);
  expect(await host.sh(sh`umount /home/d/m || :; stat -c %a /home/d/m`)).toBe('755');
});

const userLink = sh`install -d -o daemon /home/d; ln -s /srv/a /home/d/m; chown -h daemon /home/d/m`;

it.each<[string, AnyResource, string, Script?]>([
  ['a wrong option', mount('/srv/m', { ...tmpfs, options: ['size=x'] }), 'CommandFailed'],
  [
    'a missing device, even with nofail',
    mount('/srv/m', { source: 'LABEL=konverge-none', type: 'ext4', options: ['nofail'] }),
    'CommandFailed',
  ],
  ['a file as the mount point', mount('/srv/a/in-a', tmpfs), 'CommandFailed'],
  ["a user's link", mount('/home/d/m', tmpfs), 'CommandFailed', userLink],
  [
    'a busy mount',
    mountAbsent('/srv/a'),
    'CommandFailed',
    sh`mount -t tmpfs x /srv/a; mkdir /srv/a/x; mount -t tmpfs y /srv/a/x`,
  ],
  ['an unlisted mount', mount('/srv/a', bind('/srv/b')), 'Refused', sh`mount -t tmpfs x /srv/a`],
  ['a symlinked fstab', mount('/srv/a', tmpfs), 'Refused', sh`mv /etc/fstab /etc/f; ln -s f /etc/fstab`],
])('changes nothing for %s', async (_, resource, code, prepare = sh`:`) => {
  const host = await withFstab();
  await host.sh(prepare);
  await expectFailure(host, resource, code, everything);
});

it.each<Partial<MountOptions>>([
  { source: '' },
  { source: '-o' },
  { source: 'a\nb' },
  { type: 'a b' },
  { type: 'swap' },
  { options: [''] },
  { options: ['ro, noexec'] },
  { options: ['user=a,password=b'] },
  { pass: -1 },
])('refuses %j', (options) => {
  expect(() => mount('/srv/m', { ...tmpfs, ...options })).toThrow(badInput);
});

it('refuses to unmount the root', () => {
  expect(() => mountAbsent('/')).toThrow(badInput);
});

it.each([
  [['mode=0700'], ['mode=0755']],
  [['mode=0700'], ['size=1m']],
  [['size=1m'], ['uid=1']],
])('fails if a tmpfs with %j ignores %j', async (before, after) => {
  const host = await withFstab();
  await host.ensure(mount('/srv/m', { ...tmpfs, options: before }));
  await expectFailure(host, mount('/srv/m', { ...tmpfs, options: after }), 'CommandFailed', sh`cat /etc/fstab`);
  expect(await host.ensure(mount('/srv/m', { ...tmpfs, options: [...before, 'noexec'] }))).toHaveLength(2);
});

it('reads the mounts and the disks', async () => {
  const host = await withFstab();
  await host.ensure(mount('/srv/a b', { ...tmpfs, options: ['size=1m', 'noexec'] }));
  expect(await host.read(mounts())).toContainEqual({
    ...tmpfs,
    path: '/srv/a b',
    options: expect.arrayContaining(['noexec']),
    size: 2 ** 20,
    available: 2 ** 20,
  });
  const listed = await host.sh(sh`lsblk -nrbp -o NAME,TYPE,SIZE`);
  const found = await host.read(disks());
  expect(found.map(({ path, type, size }) => `${path} ${type} ${size}`).join('\n')).toBe(listed);
});

it('unmounts a volume that an archive of the same run has filled', async () => {
  const { run, shell } = await sandboxHost({ folders: ['/srv', '/run', '/var/cache'] });
  await shell(sh`cd /run; echo 1 >tool; tar -cf /run/tool.tar tool`);
  const body = Buffer.from(await shell(sh`base64 /run/tool.tar`), 'base64');
  const { url } = await serve({ '/tool.tar': { body } });
  const source = { urls: [`${url}/tool.tar`], sha256: hash('sha256', body) };

  const changed = await run(({ ensure }) =>
    ensure(
      mount('/srv/volume', tmpfs),
      archive('/srv/volume/bin', { ...source, name: 'tool', members: { tool: 'tool' } }),
      mountAbsent('/srv/volume'),
    ),
  );
  expect(changed).toHaveLength(3);
  expect(await shell(sh`findmnt /srv/volume; ls /srv/volume`)).toBe('');
});
