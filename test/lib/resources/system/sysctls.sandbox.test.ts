import { describe, expect, test } from 'vitest';
import type { Resource } from '../../../../lib/resources/contract.ts';
import {
  formatSysctls,
  normalizeSysctl,
  normalizeWhitespace,
  parseSysctls,
  sysctlKey,
} from '../../../../lib/resources/system/sysctl-values.ts';
import { type SysctlState, setSysctls, sysctls } from '../../../../lib/resources/system/sysctls.ts';
import { converge, localWriter, noPriorChanges, probeOn, shells } from '../../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../../support/sandbox.ts';

describe('sysctl keys and values', () => {
  test('keys that reset others come first, and the rest keep their order', () => {
    const settings = parseSysctls({ 'net.ipv4.conf.all.rp_filter': 0, 'net.ipv4.ip_forward': 1, 'vm.swappiness': '0' });
    expect(formatSysctls(settings)).toBe(
      'net.ipv4.ip_forward = 1\nnet.ipv4.conf.all.rp_filter = 0\nvm.swappiness = 0\n',
    );
  });
  test.each([
    ['net.ipv4.ip_forward', 'net/ipv4/ip_forward'],
    ['net/ipv4/conf/eth0.1/rp_filter', 'net/ipv4/conf/eth0.1/rp_filter'],
    ['net.ipv4.conf.eth0/1.rp_filter', 'net/ipv4/conf/eth0.1/rp_filter'],
  ])('%s has the path %s', (key, path) => {
    expect(parseSysctls({ [key]: 1 })[0]?.path).toBe(path);
  });
  test('whitespace is normalized', () => {
    expect(normalizeWhitespace(' 4096\t 87380   16777216\n')).toBe('4096 87380 16777216');
  });
  test.each([
    ['net/core/somaxconn', 'net.core.somaxconn'],
    ['net.core.somaxconn', 'net.core.somaxconn'],
    ['net/ipv4/conf/eth0.1/rp_filter', 'net.ipv4.conf.eth0/1.rp_filter'],
    ['net.ipv4.conf.eth0/1.rp_filter', 'net.ipv4.conf.eth0/1.rp_filter'],
    ['net.nf_conntrack_max', 'net.netfilter.nf_conntrack_max'],
    ['net/ipv4/conf/all/forwarding', 'net.ipv4.ip_forward'],
  ])('%s is normalized to %s', (key, canonical) => expect(sysctlKey(key)).toBe(canonical));

  test.each([
    ['net/core/somaxconn', 'net.core.somaxconn', 'are the same parameter'],
    ['net.ipv4.conf.eth0/1.rp_filter', 'net/ipv4/conf/eth0.1/rp_filter', 'are the same parameter'],
    ['net.nf_conntrack_max', 'net.netfilter.nf_conntrack_max', 'are the same parameter'],
    ['vm.dirty_ratio', 'vm/dirty_bytes', 'resets the other to 0'],
  ])('refuses %s together with %s', (one, other, reason) => {
    expect(() => parseSysctls({ [one]: 1, [other]: 1 })).toThrow(reason);
  });

  test.each([
    ['a.b', '30000-32767,8443', '8443,30000-32767'],
    ['a.b', '5,1-3,4,2-3', '1-5'],
    ['a.b', '7-7', '7'],
    ['a.b', '0x1f', '31'],
    ['a.b', '017', '15'],
    ['a.b', '-1 0x10\t0', '-1 16 0'],
    ['a.b', '9007199254740993', '9007199254740993'],
    ['net.core.flow_limit_cpu_bitmap', '00000000,0000000F', 'f'],
    ['kernel.core_pattern', '|/bin/core  %p', '|/bin/core %p'],
    ['net.ipv4.tcp_congestion_control', 'bbr', 'bbr'],
  ])('the kernel prints %s = %s as %s', (key, value, printed) => {
    expect(parseSysctls({ [key]: value })).toHaveLength(1);
    expect(normalizeSysctl(key, value)).toBe(printed);
  });

  test.each(['30000-32767,40000', 'bbr', '-1', '|/bin/core %p', '32768 60999', '0'])('accepts %s', (value) => {
    expect(parseSysctls({ 'a.b': value })[0]?.value).toBe(value);
  });
  test.each([
    ['a.b', '524288   。', 'not ASCII'],
    ['a.b', '524288 # many', 'not a valid number'],
    ['a.b', '1x', 'not a valid number'],
    ['a.b', '090', 'as octal'],
    ['a.b', 2 ** 63, 'not a safe integer'],
    ['a.b', 0.5, 'not a safe integer'],
    ['a.b', '0x1g', 'not a valid number'],
    ['a.b', ' ', 'the value is empty'],
    ['a.b', 'é', 'not ASCII'],
    ['ab', '1', 'not a valid kernel parameter name'],
    ['a.*.b', '1', 'not a valid kernel parameter name'],
    ['../a.b', '1', 'not a valid kernel parameter name'],
  ])('refuses %s = %s', (key, value, reason) => {
    expect(() => sysctls('99-x.conf', { [key]: value })).toThrow(reason);
  });
  test.each(['x', '../x.conf', '.conf'])('refuses the file name %s', (name) => {
    expect(() => sysctls(name, {})).toThrow(expect.objectContaining({ code: 'BadInput' }));
  });
});

const kernel: Readonly<Record<string, string>> = {
  'net/ipv4/ip_forward': '0\n',
  'net/ipv4/ip_local_port_range': '32768\t60999\n',
  'vm/swappiness': '60\n',
};

async function host(): Promise<Sandbox> {
  const box = await sandbox({ folders: ['/proc/sys'] });
  for (const [key, value] of Object.entries(kernel)) await box.put(`/proc/sys/${key}`, value);
  return box;
}

const changedPaths = async (
  shell: (typeof shells)[number],
  resource: Resource<SysctlState, unknown>,
  box: Sandbox,
): Promise<readonly string[]> =>
  resource.diff(await probeOn(shell, resource, box.environment), noPriorChanges).map(({ path }) => path);

describe.each(shells)('sysctls under %s', (shell) => {
  test('writes and sets the keys, and repairs drift without touching the file', async () => {
    const box = await host();
    const resource = sysctls('99-konverge.conf', { 'net.ipv4.ip_local_port_range': '32768 60999', 'vm.swappiness': 0 });
    expect(await converge(shell, resource, box.environment)).toMatchObject([
      { path: 'create file' },
      { path: 'vm.swappiness', from: '60', to: '0' },
    ]);
    expect(await box.get('/etc/sysctl.d/99-konverge.conf')).toBe(
      'net.ipv4.ip_local_port_range = 32768 60999\nvm.swappiness = 0\n',
    );
    expect(await box.get('/proc/sys/vm/swappiness')).toBe('0\n');
    await box.put('/proc/sys/vm/swappiness', '10\n');
    expect(await converge(shell, resource, box.environment)).toEqual([{ path: 'vm.swappiness', from: '10', to: '0' }]);
    expect(await converge(shell, resource, box.environment)).toEqual([]);
    const wider = sysctls('99-konverge.conf', { 'net.ipv4.ip_local_port_range': '32768 60999' });
    expect(await converge(shell, wider, box.environment)).toMatchObject([
      { path: 'content' },
      { path: 'remove vm.swappiness from the file', isDetail: true },
    ]);
  });

  test('says that a dropped key keeps its value', async () => {
    const box = await host();
    const notes: string[] = [];
    const environment = { ...box.environment, note: (text: string) => void notes.push(text) };
    const kept = { 'net.ipv4.ip_local_port_range': '32768 60999' };
    await converge(shell, sysctls('99-x.conf', { ...kept, 'vm.swappiness': 0 }), environment);
    await converge(shell, sysctls('99-x.conf', kept), environment);
    expect(notes.filter((text) => text.includes('no longer'))).toEqual([
      expect.stringContaining('99-x.conf no longer sets vm.swappiness, but the kernel keeps'),
    ]);
  });

  test('sets all keys if one of them resets others', async () => {
    const box = await host();
    const resource = sysctls('99-x.conf', { 'vm.swappiness': 60, 'net.ipv4.ip_forward': 1, 'net.ipv4.absent': 1 });
    const state = await probeOn(shell, resource, box.environment);
    const writer = localWriter(shell, box.environment);
    // Simulates the reset between the probe and the apply.
    await box.put('/proc/sys/vm/swappiness', '0\n');
    const { notSettable } = await resource.apply(writer, state, noPriorChanges);
    expect(await box.get('/proc/sys/vm/swappiness')).toBe('60\n');
    expect(notSettable).toEqual(['net.ipv4.absent = 1: the kernel has no such key']);
  });

  test('writes a read-only key to the file without reporting it as a change', async () => {
    const box = await host();
    await box.put('/proc/sys/net/core/rmem_max', '212992\n', 0o444);
    const resource = sysctls('99-x.conf', { 'net.core.rmem_max': 16777216 });
    const state = await probeOn(shell, resource, box.environment);
    const changes = resource.diff(state, noPriorChanges);
    expect(changes.map(({ path }) => path)).toEqual(['create file']);
    expect(await resource.apply(localWriter(shell, box.environment), state, noPriorChanges)).toEqual({
      notSettable: ['net.core.rmem_max: read-only on this host'],
    });
    expect(await changedPaths(shell, resource, box)).toEqual([]);
  });

  test('reports no key changes if /proc/sys is mounted read-only', async () => {
    const box = await sandbox({ folders: ['/proc/sys'], readOnly: '/proc/sys' });
    await box.put('/proc/sys/vm/swappiness', '60\n');
    expect(await changedPaths(shell, sysctls('99-x.conf', { 'vm.swappiness': 0 }), box)).toEqual(['create file']);
  });

  test('sets the keys of a writable mount below a read-only /proc/sys, as in LXC', async () => {
    const box = await host();
    // LXC mounts the network's keys first, and moves them into place.
    const lxc = withSetUp(
      box,
      'mount --bind /proc/sys/net /proc/tty && mount --bind -o ro /proc/sys /proc/sys && mount --move /proc/tty /proc/sys/net',
    );
    const notes: string[] = [];
    const resource = sysctls('99-x.conf', { 'net.ipv4.ip_forward': 1, 'vm.swappiness': 0 });
    const changes = await converge(shell, resource, { ...lxc, note: (text) => void notes.push(text) });
    expect(changes.map(({ path }) => path)).toEqual(['create file', 'net.ipv4.ip_forward']);
    expect(await box.get('/proc/sys/net/ipv4/ip_forward')).toBe('1\n');
    expect(notes.filter((text) => text.includes('cannot be set'))).toEqual([
      expect.stringMatching(/^vm.swappiness is 60/),
    ]);
  });

  test('records denied and unknown keys, and retries them only if something changes', async () => {
    const box = await host();
    await box.put('/var/lib/konverge/sysctl-unsettable', 'other.key=1 denied\nnet.nosuch.key=7 absent\n');
    const denying = withSetUp(
      box,
      'mount --bind /proc/sys/vm/swappiness /proc/sys/vm/swappiness && mount -o remount,bind,ro /proc/sys/vm/swappiness',
    );
    const resource = sysctls('99-x.conf', { 'vm.swappiness': 100, 'net.nosuch.key': 1, 'vm.other.key': 2 });
    await converge(shell, sysctls('99-x.conf', { 'vm.swappiness': 60, 'net.nosuch.key': 1 }), box.environment);
    const state = await probeOn(shell, resource, box.environment);
    const changes = resource.diff(state, noPriorChanges);
    expect(changes.map(({ path }) => path)).toEqual(['content', 'vm.swappiness', 'vm.other.key']);
    expect(await resource.apply(localWriter(shell, denying), state, noPriorChanges)).toEqual({
      notSettable: [
        'vm.swappiness = 100: permission denied by the kernel',
        'vm.other.key = 2: the kernel has no such key',
      ],
    });
    expect(await box.get('/var/lib/konverge/sysctl-unsettable')).toBe(
      'other.key=1 denied\nnet.nosuch.key=1 absent\nvm.swappiness=100 denied\nvm.other.key=2 absent\n',
    );
    expect(await changedPaths(shell, resource, box)).toEqual([]);
    // A new value is retried, and so is a key whose module has been loaded.
    await box.put('/proc/sys/net/nosuch/key', '0\n');
    const next = sysctls('99-x.conf', { 'vm.swappiness': 10, 'net.nosuch.key': 1, 'vm.other.key': 2 });
    expect(await changedPaths(shell, next, box)).toEqual(['content', 'vm.swappiness', 'net.nosuch.key']);
  });
});

/** Returns an environment that runs `setUp` in the sandbox before each script. */
const withSetUp = (box: Sandbox, setUp: string) => ({
  ...box.environment,
  wrap: [...(box.environment.wrap ?? []), 'unshare', '--mount', 'sh', '-c', `${setUp} && exec "$@"`, 'sh'],
});

// Uses this machine's kernel in a private network namespace.
describe('setSysctls on the real kernel', () => {
  const network = {
    wrap: [
      'unshare',
      '--net',
      '--mount',
      'sh',
      '-c',
      'mount -t tmpfs none /etc/sysctl.d 2>/dev/null || mkdir -p /etc/sysctl.d; exec "$@"',
      'sh',
    ],
  };
  const setOne = async (key: string, value: string) => {
    const [setting] = parseSysctls({ [key]: value });
    if (setting === undefined) throw new Error('no setting');
    return setSysctls(localWriter('dash', network), [setting]);
  };

  test.each([
    ['net.ipv4.ip_local_reserved_ports', '30000-32767,8443'],
    ['net.ipv4.ip_local_reserved_ports', '5,1-3,4'],
    ['net.ipv4.ip_local_port_range', '0x8000 60999'],
    ['net/ipv4/tcp_fin_timeout', '036'],
    ['net.ipv4.tcp_rmem', '4096\t87380 6291456'],
  ])('sets %s = %s', async (key, value) => {
    expect(await setOne(key, value)).toEqual([]);
  });

  test.each([
    ['net.ipv4.tcp_congestion_control', 'bbrr', 'No such file or directory'],
    ['net.ipv4.ip_local_port_range', '60999 32768', 'Invalid argument'],
    ['net.ipv4.ip_default_ttl', '256', 'Invalid argument'],
    ['net.ipv4.ip_local_reserved_ports', '70000', 'Invalid argument'],
  ])("fails for %s = %s with the kernel's error", async (key, value, output) => {
    await expect(setOne(key, value)).rejects.toMatchObject({
      code: 'CommandFailed',
      message: `the kernel rejected ${key} = ${value}: ${output}`,
      details: { fix: expect.stringContaining('use a value') },
    });
  });

  test.each(['net.ipv4.route.flush', 'vm.compact_memory'])('refuses the write-only key %s', async (key) => {
    const resource = sysctls('99-x.conf', { [key]: 1 });
    const state = await probeOn('dash', resource, network);
    expect(resource.refuse?.(state)?.message).toContain(`sysctl ${key} is write-only`);
  });
});

test('setSysctls fails if the kernel alters a value', async () => {
  const box = await host();
  const rounding = withSetUp(box, 'mount --bind /dev/zero /proc/sys/vm/swappiness');
  const settings = parseSysctls({ 'vm.swappiness': 5 });
  await box.stub('tr', 'echo 8');
  await expect(setSysctls(localWriter('dash', rounding), settings)).rejects.toThrow(
    'vm.swappiness = 5: reads back as 8',
  );
});

test('sysctls reports no change for a key that is missing from the state', () => {
  const resource = sysctls('99-x.conf', { 'vm.swappiness': 0 });
  const [first] = resource.diff({ file: { type: 'absent' }, live: new Map() }, noPriorChanges);
  expect(first?.path).toBe('create file');
  expect(resource.diff({ file: { type: 'absent' }, live: new Map() }, noPriorChanges)).toHaveLength(1);
  expect(resource.evidence?.paths).toEqual(['/etc/sysctl.d/99-x.conf']);
});

test('sysctls accepts an empty set of keys', async () => {
  const none = sysctls('99-none.conf', {});
  expect(none.diff(await probeOn('dash', none), noPriorChanges).map(({ path }) => path)).toEqual(['create file']);
});
