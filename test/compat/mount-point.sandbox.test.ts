import { describe, expect, test } from 'vitest';
import { type MountPointOptions, type MountPointState, mountPoint } from '../../compat/mount-point.ts';
import { lines, sh } from '../../lib/script/sh.ts';
import { localWriter, noPriorChanges, probeOn, runOn, shells } from '../support/resource-harness.ts';
import { sandbox } from '../support/sandbox.ts';

const xfs: MountPointOptions = { source: '/dev/sdb1', fstype: 'xfs', options: 'noatime,nofail' };
const entry = '/dev/sdb1 /data xfs noatime,nofail 0 0\n';
const mounted = { source: '/dev/sdb1', fstype: 'xfs', options: ['rw', 'noatime'] };

describe('mountPoint diff', () => {
  test.each<[string, MountPointOptions, Partial<MountPointState>, readonly unknown[]]>([
    ['no difference', xfs, {}, []],
    ['not in fstab', xfs, { fstab: '' }, [{ path: '/etc/fstab', text: { before: '', after: entry } }]],
    ['not mounted', xfs, { mounted: undefined }, [{ path: 'mounted', to: '/dev/sdb1' }]],
    ['another device', xfs, { mounted: { ...mounted, source: '/dev/sdc1' } }, [{ path: 'mounted', from: '/dev/sdc1' }]],
    ['another type', xfs, { mounted: { ...mounted, fstype: 'ext4' } }, [{ path: 'mounted' }]],
    [
      'a source that is a symbolic link',
      xfs,
      { device: '/dev/dm-1', mounted: { ...mounted, source: '/dev/dm-1' } },
      [],
    ],
    [
      'a missing option',
      xfs,
      { mounted: { ...mounted, options: ['rw'] } },
      [{ path: 'options', from: 'rw', to: 'noatime' }],
    ],
    [
      'a bind mount ignores the device',
      { source: '/srv', fstype: 'none', options: 'bind' },
      { fstab: '/srv /data none bind 0 0\n', device: '/srv' },
      [],
    ],
    [
      'fstype auto with a network source',
      { source: 'server:/x', fstype: 'auto' },
      { fstab: 'server:/x /data auto defaults 0 0\n', device: 'server:/x' },
      [],
    ],
  ])('%s', (_name, resource, overrides, expected) => {
    const state = { fstab: entry, mounted, device: '/dev/sdb1', ...overrides };
    const changes = mountPoint('/data', resource).diff(state, noPriorChanges);
    expect(changes).toHaveLength(expected.length);
    expect(changes).toMatchObject(expected);
  });
});

describe.each(shells)('mountPoint in %s', (shell) => {
  test('writes fstab, mounts and remounts', async () => {
    const box = await sandbox();
    await box.put('/etc/fstab', '# mine\n');
    const path = '/var/lib/try me';
    const resource = mountPoint(path, { source: 'tmpfs', fstype: 'tmpfs', options: 'size=64k,nosuid' });
    const before = await probeOn(shell, resource, box.environment);
    expect(before).toEqual({ fstab: '# mine\n', mounted: undefined, device: 'tmpfs' });
    const writer = localWriter(shell, box.environment);
    await resource.apply(writer, before, noPriorChanges);
    expect(await box.get('/etc/fstab')).toBe('# mine\ntmpfs /var/lib/try\\040me tmpfs size=64k,nosuid 0 0\n');
    // Each script has its own mount namespace, so the probe must run in the same script.
    const last = writer.scripts.at(-1) ?? sh``;
    const { stdout } = await runOn(shell, lines(last, resource.probe.script), box.environment);
    const after = resource.probe.parse(stdout);
    expect(after.mounted).toMatchObject({ source: 'tmpfs', fstype: 'tmpfs' });
    expect(resource.diff(after, noPriorChanges)).toEqual([]);

    // This apply fails, because nothing is mounted in its namespace. Only its script is needed.
    await resource
      .apply(writer, { ...after, mounted: { source: 'tmpfs', fstype: 'tmpfs', options: [] } }, noPriorChanges)
      .catch(() => {});
    const remount = writer.scripts.at(-1) ?? sh``;
    const dropNosuid = sh`mount -o remount,suid ${path}`;
    const result = await runOn(shell, lines(last, dropNosuid, remount, resource.probe.script), box.environment);
    expect(resource.probe.parse(result.stdout).mounted?.options).toContain('nosuid');
  });

  test('resolves UUID and LABEL to devices', async () => {
    const box = await sandbox();
    const probeSource = (source: string) =>
      probeOn(shell, mountPoint('/x', { source, fstype: 'xfs' }), box.environment);
    expect((await probeSource('UUID="1-2"')).device).toBe('/dev/disk/by-uuid/1-2');
    expect((await probeSource('LABEL=a b')).device).toBe('/dev/disk/by-label/a b');
    expect((await probeSource('OTHER=1')).device).toBe('OTHER=1');
  });
});

test('mountPoint never unmounts another file system', async () => {
  const resource = mountPoint('/data', xfs);
  const state = { fstab: entry, device: '/dev/sdb1', mounted: { ...mounted, source: '/dev/sdc1' } };
  await expect(resource.apply(localWriter(), state, noPriorChanges)).rejects.toMatchObject({
    message: '/data is a mount point of /dev/sdc1 (xfs)',
    details: { touched: false },
  });
});

test('the mountPoint probe parses empty and truncated output', () => {
  const state = { fstab: '', mounted: undefined, device: '' };
  expect(mountPoint('/data', xfs).probe.parse(Buffer.from(''))).toEqual(state);
  expect(mountPoint('/data', xfs).probe.parse(Buffer.from('d\nrw'))).toMatchObject({
    mounted: { source: '', fstype: '', options: ['rw', ''] },
  });
});
