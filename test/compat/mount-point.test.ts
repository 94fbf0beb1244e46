import { describe, expect, test } from 'vitest';
import { type MountPointOptions, type MountPointState, mountPoint } from '../../lib/compat/mount-point.ts';
import { lines, sh } from '../../lib/script/sh.ts';
import { localWriter, noPriorChanges, probeOn, runOn, shells } from '../support/resource-harness.ts';
import { sandbox } from '../support/sandbox.ts';

const xfs: MountPointOptions = { source: '/dev/sdb1', fstype: 'xfs', options: 'noatime,nofail' };
const entry = '/dev/sdb1 /data xfs noatime,nofail 0 0\n';
const mounted = { source: '/dev/sdb1', fstype: 'xfs', options: ['rw', 'noatime'] };

describe('what differs', () => {
  test.each<[string, MountPointOptions, Partial<MountPointState>, readonly unknown[]]>([
    ['no difference', xfs, {}, []],
    ['not in fstab', xfs, { fstab: '' }, [{ path: '/etc/fstab', text: { before: '', after: entry } }]],
    ['not mounted', xfs, { mounted: undefined }, [{ path: 'mounted', to: '/dev/sdb1' }]],
    ['another device', xfs, { mounted: { ...mounted, source: '/dev/sdc1' } }, [{ path: 'mounted', from: '/dev/sdc1' }]],
    ['another type', xfs, { mounted: { ...mounted, fstype: 'ext4' } }, [{ path: 'mounted' }]],
    ['behind a link', xfs, { device: '/dev/dm-1', mounted: { ...mounted, source: '/dev/dm-1' } }, []],
    ['an option', xfs, { mounted: { ...mounted, options: ['rw'] } }, [{ path: 'options', from: 'rw', to: 'noatime' }]],
    [
      'a bind mount shows its device',
      { source: '/srv', fstype: 'none', options: 'bind' },
      { fstab: '/srv /data none bind 0 0\n', device: '/srv' },
      [],
    ],
    [
      'any type, no device',
      { source: 'server:/x', fstype: 'auto' },
      { fstab: 'server:/x /data auto defaults 0 0\n', device: 'server:/x' },
      [],
    ],
  ])('%s', (_name, resource, is, expected) => {
    const state = { fstab: entry, mounted, device: '/dev/sdb1', ...is };
    const changes = mountPoint('/data', resource).diff(state, noPriorChanges);
    expect(changes).toHaveLength(expected.length);
    expect(changes).toMatchObject(expected);
  });
});

describe.each(shells)('really, in %s', (shell) => {
  test('in fstab, mounted, remounted', async () => {
    const it = await sandbox();
    await it.put('/etc/fstab', '# mine\n');
    const path = '/var/lib/try me';
    const resource = mountPoint(path, { source: 'tmpfs', fstype: 'tmpfs', options: 'size=64k,nosuid' });
    const now = await probeOn(shell, resource, it.environment);
    expect(now).toEqual({ fstab: '# mine\n', mounted: undefined, device: 'tmpfs' });
    const writer = localWriter(shell, it.environment);
    await resource.apply(writer, now, noPriorChanges);
    expect(await it.get('/etc/fstab')).toBe('# mine\ntmpfs /var/lib/try\\040me tmpfs size=64k,nosuid 0 0\n');
    // Each script has a mount namespace of its own, so what it mounts is asked in the same one.
    const last = writer.scripts.at(-1) ?? sh``;
    const { stdout } = await runOn(shell, lines(last, resource.probe.script), it.environment);
    const after = resource.probe.parse(stdout);
    expect(after.mounted).toMatchObject({ source: 'tmpfs', fstype: 'tmpfs' });
    expect(resource.diff(after, noPriorChanges)).toEqual([]);

    // Nothing is mounted in that script's own namespace, so it fails there.
    await resource
      .apply(writer, { ...after, mounted: { source: 'tmpfs', fstype: 'tmpfs', options: [] } }, noPriorChanges)
      .catch(() => {});
    const remount = writer.scripts.at(-1) ?? sh``;
    const worse = sh`mount -o remount,suid ${path}`;
    const both = await runOn(shell, lines(last, worse, remount, resource.probe.script), it.environment);
    expect(resource.probe.parse(both.stdout).mounted?.options).toContain('nosuid');
  });

  test('UUID and LABEL lead to devices', async () => {
    const it = await sandbox();
    const at = (source: string) => probeOn(shell, mountPoint('/x', { source, fstype: 'xfs' }), it.environment);
    expect((await at('UUID="1-2"')).device).toBe('/dev/disk/by-uuid/1-2');
    expect((await at('LABEL=a b')).device).toBe('/dev/disk/by-label/a b');
    expect((await at('OTHER=1')).device).toBe('OTHER=1');
  });
});

test('something else that is mounted there is never unmounted', async () => {
  const resource = mountPoint('/data', xfs);
  const state = { fstab: entry, device: '/dev/sdb1', mounted: { ...mounted, source: '/dev/sdc1' } };
  await expect(resource.apply(localWriter(), state, noPriorChanges)).rejects.toMatchObject({
    message: '/data is a mount point of /dev/sdc1 (xfs)',
    details: { touched: false },
  });
});

test('nothing mounted, no fstab', () => {
  const state = { fstab: '', mounted: undefined, device: '' };
  expect(mountPoint('/data', xfs).probe.parse(Buffer.from(''))).toEqual(state);
  expect(mountPoint('/data', xfs).probe.parse(Buffer.from('d\nrw'))).toMatchObject({
    mounted: { source: '', fstype: '', options: ['rw', ''] },
  });
});
