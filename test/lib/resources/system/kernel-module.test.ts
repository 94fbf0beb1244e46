import { release } from 'node:os';
import { describe, expect, test } from 'vitest';
import { kernelModule } from '../../../../lib/resources/system/kernel-module.ts';
import { converge, noPriorChanges, probeOn, shells } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

const modules = ['overlay', 'br-netfilter', 'sctp_diag'];

// busybox sh runs its own modprobe, never the stand-in.
describe.each(shells.filter((each) => each !== 'busybox sh'))('in %s', (shell) => {
  test('loaded once, named in one file, quiet afterwards', async () => {
    const it = await sandbox({ folders: ['/sys/module', '/proc/sys'] });
    await it.put('/sys/module/overlay/refcnt', '0');
    await it.put('/proc/sys/net/bridge/bridge-nf-call-iptables', '1');
    await it.stub('modprobe', 'mkdir -p /sys/module/"$2"');
    const wish = kernelModule(modules, { persist: 'k8s' });
    expect(await converge(shell, wish, it.environment)).toMatchObject([
      { path: 'sctp_diag', from: 'not loaded', to: 'loaded' },
      { path: 'file' },
    ]);
    expect(await it.get('/etc/modules-load.d/k8s.conf')).toBe('overlay\nbr-netfilter\nsctp_diag\n');
    expect(await converge(shell, wish, it.environment)).toEqual([]);
    expect(await converge(shell, kernelModule('sctp_diag'), it.environment)).toEqual([]);
    expect(await converge(shell, kernelModule('other'), it.environment)).toHaveLength(1);
  });

  test('only its file is missing: nothing is loaded', async () => {
    const it = await sandbox({ folders: ['/sys/module'] });
    await it.put('/sys/module/sctp/refcnt', '0');
    await it.stub('modprobe', 'exit 9');
    expect(await converge(shell, kernelModule('sctp', { persist: 'sctp' }), it.environment)).toMatchObject([
      { path: 'file' },
    ]);
  });

  test('what cannot be loaded is an error that says where to look', async () => {
    const it = await sandbox({ folders: ['/sys/module'] });
    await it.stub('modprobe', 'echo "FATAL: Module $2 not found" >&2; exit 1');
    await expect(converge(shell, kernelModule(['sctp']), it.environment)).rejects.toMatchObject({
      message: 'the kernel modules sctp cannot all be loaded',
      details: { said: 'FATAL: Module sctp not found', fix: expect.stringContaining('in a container') },
    });
  });
});

describe.each(shells)('in %s', (shell) => {
  test('built into the kernel, spelt either way', async () => {
    const it = await sandbox({ folders: ['/sys/module', '/proc/sys'], layers: ['/usr/lib'] });
    await it.put(
      `/usr/lib/modules/${release()}/modules.builtin`,
      'kernel/net/bridge/br_netfilter.ko\nkernel/fs/overlayfs/overlay-x.ko\n',
    );
    const missing = async (name: string): Promise<readonly string[]> =>
      (await probeOn(shell, kernelModule(name), it.environment)).missing;
    expect(await missing('br-netfilter')).toEqual([]);
    expect(await missing('overlay_x')).toEqual([]);
    expect(await missing('netfilter')).toEqual(['netfilter']);
  });
});

test('what others say in modprobe.d(5) against it is refused by name, in the words of the file', async () => {
  const it = await sandbox({ folders: ['/sys/module'], layers: ['/usr/lib'] });
  await it.put(`/usr/lib/modules/${release()}/modules.dep`, '');
  await it.put('/sys/module/overlay/refcnt', '0');
  await it.put('/sys/module/br_netfilter/refcnt', '0');
  const cases: readonly (readonly [string, string, boolean, boolean])[] = [
    // file, line, refused, and for this boot alone
    ['/etc/modprobe.d/cis.conf', 'install overlay /bin/false', true, true],
    ['/etc/modprobe.d/cis.conf', ' install\toverlay  /usr/bin/true', true, true],
    ['/usr/lib/modprobe.d/a.conf', 'install br-netfilter false', true, true],
    ['/usr/lib/modprobe.d/b.conf', 'install br_netfilter /bin/true', true, true],
    ['/etc/modprobe.d/a.conf', 'blacklist overlay', true, false],
    ['/etc/modprobe.d/a.conf', 'blacklist overlayfs', false, false],
    ['/etc/modprobe.d/a.conf', '# install overlay /bin/false', false, false],
    ['/etc/modprobe.d/a.conf', 'install overlay /sbin/modprobe --ignore-install overlay', false, false],
    ['/etc/modprobe.d/a.conf.old', 'install overlay /bin/false', false, false],
  ];
  const bars = async (options: { persist?: string }): Promise<readonly string[]> =>
    (await probeOn('dash', kernelModule(['overlay', 'br_netfilter'], options), it.environment)).barred;
  for (const [file, line, lasting, now] of cases) {
    await it.put(file, `${line}\n`);
    expect(await bars({ persist: 'k8s' })).toEqual(lasting ? [`${file}:${line}`] : []);
    expect(await bars({})).toEqual(now ? [`${file}:${line}`] : []);
    await it.put(file, '');
  }
  // Of two files of one name the one in /etc counts alone.
  await it.put('/usr/lib/modprobe.d/same.conf', 'blacklist overlay\n');
  await it.put('/etc/modprobe.d/same.conf', '');
  expect(await bars({ persist: 'k8s' })).toEqual([]);
  const barred = ['/etc/modprobe.d/cis.conf:install overlay /bin/false'];
  expect(kernelModule('overlay').refuse?.({ file: { type: 'absent' }, missing: [], barred })?.message).toBe(
    '/etc/modprobe.d/cis.conf keeps a kernel module from being loaded: install overlay /bin/false',
  );
});

test('the list is evidence; without a list there is none', () => {
  expect(kernelModule(modules, { persist: 'k8s' }).evidence?.paths).toEqual(['/etc/modules-load.d/k8s.conf']);
  expect(kernelModule('overlay').evidence).toBeUndefined();
  expect(kernelModule(modules).id).toBe('overlay br-netfilter sctp_diag');
  expect(kernelModule('overlay').diff({ file: { type: 'absent' }, missing: [], barred: [] }, noPriorChanges)).toEqual(
    [],
  );
});

test.each([['a b'], ['../x'], ['-r']])('refused: %s', (name) => {
  expect(() => kernelModule(name)).toThrow(expect.objectContaining({ code: 'BadInput' }));
  expect(() => kernelModule('overlay', { persist: name })).toThrow(expect.objectContaining({ code: 'BadInput' }));
});
