import { release } from 'node:os';
import { describe, expect, test } from 'vitest';
import { kernelModule } from '../../../../lib/resources/system/kernel-module.ts';
import { converge, noPriorChanges, probeOn, shells } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

const modules = ['overlay', 'br-netfilter', 'sctp_diag'];

// busybox sh runs its built-in modprobe instead of the stub.
describe.each(shells.filter((shell) => shell !== 'busybox sh'))(
  'kernelModule with a modprobe stub, under %s',
  (shell) => {
    test('loads missing modules, lists them in one file and is idempotent', async () => {
      const box = await sandbox({ folders: ['/sys/module', '/proc/sys'] });
      await box.put('/sys/module/overlay/refcnt', '0');
      await box.put('/proc/sys/net/bridge/bridge-nf-call-iptables', '1');
      await box.stub('modprobe', 'mkdir -p /sys/module/"$2"');
      const resource = kernelModule(modules, { persist: 'k8s' });
      expect(await converge(shell, resource, box.environment)).toMatchObject([
        { path: 'load sctp_diag' },
        { path: 'create file' },
      ]);
      expect(await box.get('/etc/modules-load.d/k8s.conf')).toBe('overlay\nbr-netfilter\nsctp_diag\n');
      expect(await converge(shell, resource, box.environment)).toEqual([]);
      expect(await converge(shell, kernelModule('sctp_diag'), box.environment)).toEqual([]);
      expect(await converge(shell, kernelModule('other'), box.environment)).toHaveLength(1);
    });

    test('does not run modprobe if only the file is missing', async () => {
      const box = await sandbox({ folders: ['/sys/module'] });
      await box.put('/sys/module/sctp/refcnt', '0');
      await box.stub('modprobe', 'exit 9');
      expect(await converge(shell, kernelModule('sctp', { persist: 'sctp' }), box.environment)).toMatchObject([
        { path: 'create file' },
      ]);
    });

    test('fails with a fix if a module cannot be loaded', async () => {
      const box = await sandbox({ folders: ['/sys/module'] });
      await box.stub('modprobe', 'echo "FATAL: Module $2 not found" >&2; exit 1');
      await expect(converge(shell, kernelModule(['sctp']), box.environment)).rejects.toMatchObject({
        message: 'cannot load all of the kernel modules sctp',
        details: { said: 'FATAL: Module sctp not found', fix: expect.stringContaining('in a container') },
      });
    });
  },
);

describe.each(shells)('the kernelModule probe under %s', (shell) => {
  test('detects built-in modules with either - or _', async () => {
    const box = await sandbox({ folders: ['/sys/module', '/proc/sys'], layers: ['/usr/lib'] });
    await box.put(
      `/usr/lib/modules/${release()}/modules.builtin`,
      'kernel/net/bridge/br_netfilter.ko\nkernel/fs/overlayfs/overlay-x.ko\n',
    );
    const missing = async (name: string): Promise<readonly string[]> =>
      (await probeOn(shell, kernelModule(name), box.environment)).missing;
    expect(await missing('br-netfilter')).toEqual([]);
    expect(await missing('overlay_x')).toEqual([]);
    expect(await missing('netfilter')).toEqual(['netfilter']);
  });
});

test('kernelModule refuses a module that modprobe.d blocks, and quotes the rule', async () => {
  const box = await sandbox({ folders: ['/sys/module'], layers: ['/usr/lib'] });
  await box.put(`/usr/lib/modules/${release()}/modules.dep`, '');
  await box.put('/sys/module/overlay/refcnt', '0');
  await box.put('/sys/module/br_netfilter/refcnt', '0');
  const cases: readonly (readonly [string, string, boolean, boolean])[] = [
    // file, line, blocks with persist, blocks without persist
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
  const findRules = async (options: { persist?: string }): Promise<readonly string[]> =>
    (await probeOn('dash', kernelModule(['overlay', 'br_netfilter'], options), box.environment)).blockingRules;
  for (const [file, line, blocksAtBoot, blocksNow] of cases) {
    await box.put(file, `${line}\n`);
    expect(await findRules({ persist: 'k8s' })).toEqual(blocksAtBoot ? [`${file}:${line}`] : []);
    expect(await findRules({})).toEqual(blocksNow ? [`${file}:${line}`] : []);
    await box.put(file, '');
  }
  // A file in /etc overrides one with the same name in /usr/lib.
  await box.put('/usr/lib/modprobe.d/same.conf', 'blacklist overlay\n');
  await box.put('/etc/modprobe.d/same.conf', '');
  expect(await findRules({ persist: 'k8s' })).toEqual([]);
  const blockingRules = ['/etc/modprobe.d/cis.conf:install overlay /bin/false'];
  expect(kernelModule('overlay').refuse?.({ file: { type: 'absent' }, missing: [], blockingRules })?.message).toBe(
    '/etc/modprobe.d/cis.conf blocks a required kernel module: install overlay /bin/false',
  );
});

test('kernelModule has a restart trigger only with persist', () => {
  expect(kernelModule(modules, { persist: 'k8s' }).evidence?.paths).toEqual(['/etc/modules-load.d/k8s.conf']);
  expect(kernelModule('overlay').evidence?.paths).toEqual([]);
  expect(kernelModule(modules).id).toBe('overlay br-netfilter sctp_diag');
  expect(
    kernelModule('overlay').diff({ file: { type: 'absent' }, missing: [], blockingRules: [] }, noPriorChanges),
  ).toEqual([]);
});

test.each([['a b'], ['../x'], ['-r']])('kernelModule refuses %s', (name) => {
  expect(() => kernelModule(name)).toThrow(expect.objectContaining({ code: 'BadInput' }));
  expect(() => kernelModule('overlay', { persist: name })).toThrow(expect.objectContaining({ code: 'BadInput' }));
});
