import { describe, expect, test } from 'vitest';
import type { Resource } from '../../../../lib/resources/contract.ts';
import { setSysctls } from '../../../../lib/resources/system/sysctl-apply.ts';
import {
  formatSysctls,
  normalizeSysctl,
  parseSysctls,
  sysctlKey,
  tokens,
} from '../../../../lib/resources/system/sysctl-values.ts';
import { type SysctlState, sysctls } from '../../../../lib/resources/system/sysctls.ts';
import { converge, localWriter, noPriorChanges, probeOn, shells } from '../../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../../support/sandbox.ts';

describe('keys and values', () => {
  test('what resets others comes first, the rest keeps its order', () => {
    const wishes = parseSysctls({ 'net.ipv4.conf.all.rp_filter': 0, 'net.ipv4.ip_forward': 1, 'vm.swappiness': '0' });
    expect(formatSysctls(wishes)).toBe('net.ipv4.ip_forward = 1\nnet.ipv4.conf.all.rp_filter = 0\nvm.swappiness = 0\n');
  });
  test.each([
    ['net.ipv4.ip_forward', 'net/ipv4/ip_forward'],
    ['net/ipv4/conf/eth0.1/rp_filter', 'net/ipv4/conf/eth0.1/rp_filter'],
    ['net.ipv4.conf.eth0/1.rp_filter', 'net/ipv4/conf/eth0.1/rp_filter'],
  ])('%s is %s', (key, path) => {
    expect(parseSysctls({ [key]: 1 })[0]?.path).toBe(path);
  });
  test('blanks and tabs are one', () => {
    expect(tokens(' 4096\t 87380   16777216\n')).toBe('4096 87380 16777216');
  });
  test.each([
    ['net/core/somaxconn', 'net.core.somaxconn'],
    ['net.core.somaxconn', 'net.core.somaxconn'],
    ['net/ipv4/conf/eth0.1/rp_filter', 'net.ipv4.conf.eth0/1.rp_filter'],
    ['net.ipv4.conf.eth0/1.rp_filter', 'net.ipv4.conf.eth0/1.rp_filter'],
    ['net.nf_conntrack_max', 'net.netfilter.nf_conntrack_max'],
    ['net/ipv4/conf/all/forwarding', 'net.ipv4.ip_forward'],
  ])('%s is spelt %s', (key, canonical) => expect(sysctlKey(key)).toBe(canonical));

  test.each([
    ['net/core/somaxconn', 'net.core.somaxconn', 'are one parameter'],
    ['net.ipv4.conf.eth0/1.rp_filter', 'net/ipv4/conf/eth0.1/rp_filter', 'are one parameter'],
    ['net.nf_conntrack_max', 'net.netfilter.nf_conntrack_max', 'are one parameter'],
    ['vm.dirty_ratio', 'vm/dirty_bytes', 'each sets the other one to 0'],
  ])('%s beside %s is refused', (one, other, why) => {
    expect(() => parseSysctls({ [one]: 1, [other]: 1 })).toThrow(why);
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
  ])('%s = %s is to the kernel %s', (key, value, printed) => {
    expect(parseSysctls({ [key]: value })).toHaveLength(1);
    expect(normalizeSysctl(key, value)).toBe(printed);
  });

  test.each(['30000-32767,40000', 'bbr', '-1', '|/bin/core %p', '32768 60999', '0'])('accepted: %s', (value) => {
    expect(parseSysctls({ 'a.b': value })[0]?.value).toBe(value);
  });
  test.each([
    ['a.b', '524288   。', 'not only ASCII'],
    ['a.b', '524288 # many', 'not a number to its end'],
    ['a.b', '1x', 'not a number to its end'],
    ['a.b', '090', 'an octal one to the kernel'],
    ['a.b', 2 ** 63, 'no longer exact'],
    ['a.b', 0.5, 'no longer exact'],
    ['a.b', '0x1g', 'not a number to its end'],
    ['a.b', ' ', 'there is no value'],
    ['a.b', 'é', 'not only ASCII'],
    ['ab', '1', 'not the name'],
    ['a.*.b', '1', 'not the name'],
    ['../a.b', '1', 'not the name'],
  ])('refused: %s = %s', (key, value, why) => {
    expect(() => sysctls('99-x.conf', { [key]: value })).toThrow(why);
  });
  test.each(['x', '../x.conf', '.conf'])('not a file of sysctl.d: %s', (name) => {
    expect(() => sysctls(name, {})).toThrow(expect.objectContaining({ code: 'BadInput' }));
  });
});

const kernel: Readonly<Record<string, string>> = {
  'net/ipv4/ip_forward': '0\n',
  'net/ipv4/ip_local_port_range': '32768\t60999\n',
  'vm/swappiness': '60\n',
};

async function host(): Promise<Sandbox> {
  const it = await sandbox({ folders: ['/proc/sys'] });
  for (const [key, value] of Object.entries(kernel)) await it.put(`/proc/sys/${key}`, value);
  return it;
}

const keysOf = async (
  shell: (typeof shells)[number],
  wish: Resource<SysctlState, unknown>,
  it: Sandbox,
): Promise<readonly string[]> =>
  wish.diff(await probeOn(shell, wish, it.environment), noPriorChanges).map(({ path }) => path);

describe.each(shells)('in %s', (shell) => {
  test('written, set, quiet afterwards; drift is put right without touching the file', async () => {
    const it = await host();
    const wish = sysctls('99-konverge.conf', { 'net.ipv4.ip_local_port_range': '32768 60999', 'vm.swappiness': 0 });
    expect(await converge(shell, wish, it.environment)).toMatchObject([
      { path: 'file' },
      { path: 'vm.swappiness', from: '60', to: '0' },
    ]);
    expect(await it.get('/etc/sysctl.d/99-konverge.conf')).toBe(
      'net.ipv4.ip_local_port_range = 32768 60999\nvm.swappiness = 0\n',
    );
    expect(await it.get('/proc/sys/vm/swappiness')).toBe('0\n');
    await it.put('/proc/sys/vm/swappiness', '10\n');
    expect(await converge(shell, wish, it.environment)).toEqual([{ path: 'vm.swappiness', from: '10', to: '0' }]);
    expect(await converge(shell, wish, it.environment)).toEqual([]);
    const wider = sysctls('99-konverge.conf', { 'net.ipv4.ip_local_port_range': '32768 60999' });
    expect(await converge(shell, wider, it.environment)).toMatchObject([{ path: 'content' }]);
  });

  test('a key that resets others: all are set', async () => {
    const it = await host();
    const wish = sysctls('99-x.conf', { 'vm.swappiness': 60, 'net.ipv4.ip_forward': 1, 'net.ipv4.absent': 1 });
    const now = await probeOn(shell, wish, it.environment);
    const writer = localWriter(shell, it.environment);
    const { notSettable } = await wish.apply(writer, now, noPriorChanges);
    expect(writer.scripts.some(({ text }) => text.includes('/proc/sys/vm/swappiness 60'))).toBe(true);
    expect(notSettable).toEqual(['net.ipv4.absent = 1: the kernel has no such key']);
  });

  test('read-only here: in the file, never a change of its own', async () => {
    const it = await host();
    await it.put('/proc/sys/net/core/rmem_max', '212992\n', 0o444);
    const wish = sysctls('99-x.conf', { 'net.core.rmem_max': 16777216 });
    const now = await probeOn(shell, wish, it.environment);
    const changes = wish.diff(now, noPriorChanges);
    expect(changes.map(({ path }) => path)).toEqual(['file']);
    expect(await wish.apply(localWriter(shell, it.environment), now, noPriorChanges)).toEqual({
      notSettable: ['net.core.rmem_max: read-only here'],
    });
    expect(await keysOf(shell, wish, it)).toEqual([]);
  });

  test('a /proc/sys that is mounted read-only', async () => {
    const it = await sandbox({ folders: ['/proc/sys'], readOnly: '/proc/sys' });
    await it.put('/proc/sys/vm/swappiness', '60\n');
    expect(await keysOf(shell, sysctls('99-x.conf', { 'vm.swappiness': 0 }), it)).toEqual(['file']);
  });

  test('not to be set from here, or unknown to the kernel: tried once, recorded, tried again when there is reason to', async () => {
    const it = await host();
    await it.put('/var/lib/konverge/sysctl-unsettable', 'other.key=1 denied\nnet.nosuch.key=7 absent\n');
    const denying = over(
      it,
      'mount --bind /proc/sys/vm/swappiness /proc/sys/vm/swappiness && mount -o remount,bind,ro /proc/sys/vm/swappiness',
    );
    const wish = sysctls('99-x.conf', { 'vm.swappiness': 100, 'net.nosuch.key': 1, 'vm.other.key': 2 });
    await converge(shell, sysctls('99-x.conf', { 'vm.swappiness': 60, 'net.nosuch.key': 1 }), it.environment);
    const now = await probeOn(shell, wish, it.environment);
    const changes = wish.diff(now, noPriorChanges);
    expect(changes.map(({ path }) => path)).toEqual(['content', 'vm.swappiness', 'vm.other.key']);
    expect(await wish.apply(localWriter(shell, denying), now, noPriorChanges)).toEqual({
      notSettable: [
        'vm.swappiness = 100: the kernel lets nobody set it from here',
        'vm.other.key = 2: the kernel has no such key',
      ],
    });
    expect(await it.get('/var/lib/konverge/sysctl-unsettable')).toBe(
      'other.key=1 denied\nnet.nosuch.key=1 absent\nvm.swappiness=100 denied\nvm.other.key=2 absent\n',
    );
    expect(await keysOf(shell, wish, it)).toEqual([]);
    // Another value, and a key whose module has come: both are tried.
    await it.put('/proc/sys/net/nosuch/key', '0\n');
    const next = sysctls('99-x.conf', { 'vm.swappiness': 10, 'net.nosuch.key': 1, 'vm.other.key': 2 });
    expect(await keysOf(shell, next, it)).toEqual(['content', 'vm.swappiness', 'net.nosuch.key']);
  });
});

/** Something more is done in the sandbox before each script. */
const over = (it: Sandbox, first: string) => ({
  ...it.environment,
  wrap: [...(it.environment.wrap ?? []), 'unshare', '--mount', 'sh', '-c', `${first} && exec "$@"`, 'sh'],
});

// The kernel of this machine itself, in a network of the test's own.
describe('the real kernel', () => {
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
  const applied = async (key: string, value: string) => {
    const [wish] = parseSysctls({ [key]: value });
    if (wish === undefined) throw new Error('no wish');
    return setSysctls(localWriter('dash', network), [wish]);
  };

  test.each([
    ['net.ipv4.ip_local_reserved_ports', '30000-32767,8443'],
    ['net.ipv4.ip_local_reserved_ports', '5,1-3,4'],
    ['net.ipv4.ip_local_port_range', '0x8000 60999'],
    ['net/ipv4/tcp_fin_timeout', '036'],
    ['net.ipv4.tcp_rmem', '4096\t87380 6291456'],
  ])('%s = %s is taken, and found as wished', async (key, value) => {
    expect(await applied(key, value)).toEqual([]);
  });

  test.each([
    ['net.ipv4.tcp_congestion_control', 'bbrr', 'No such file or directory'],
    ['net.ipv4.ip_local_port_range', '60999 32768', 'Invalid argument'],
    ['net.ipv4.ip_default_ttl', '256', 'Invalid argument'],
    ['net.ipv4.ip_local_reserved_ports', '70000', 'Invalid argument'],
  ])('%s = %s is a failure, in the words of the kernel', async (key, value, said) => {
    await expect(applied(key, value)).rejects.toMatchObject({
      code: 'CommandFailed',
      message: `the kernel does not take ${key} = ${value}: ${said}`,
      details: { fix: expect.stringContaining('write a value') },
    });
  });

  test.each(['net.ipv4.route.flush', 'vm.compact_memory'])('%s keeps nothing, and is refused', async (key) => {
    const wish = sysctls('99-x.conf', { [key]: 1 });
    const state = await probeOn('dash', wish, network);
    expect(wish.refuse?.(state)?.message).toContain(`sysctl ${key} keeps no value`);
  });
});

test('a value that the kernel makes another one of', async () => {
  const it = await host();
  const rounding = over(it, 'mount --bind /dev/zero /proc/sys/vm/swappiness');
  const wishes = parseSysctls({ 'vm.swappiness': 5 });
  await it.stub('tr', 'echo 8');
  await expect(setSysctls(localWriter('dash', rounding), wishes)).rejects.toThrow(
    'vm.swappiness = 5: the kernel makes 8 of it',
  );
});

test('state of a key that was not asked is no change', () => {
  const wish = sysctls('99-x.conf', { 'vm.swappiness': 0 });
  const [first] = wish.diff({ file: { type: 'absent' }, live: new Map() }, noPriorChanges);
  expect(first?.path).toBe('file');
  expect(wish.diff({ file: { type: 'absent' }, live: new Map() }, noPriorChanges)).toHaveLength(1);
  expect(wish.evidence?.paths).toEqual(['/etc/sysctl.d/99-x.conf']);
});

test('no keys at all are a state too', async () => {
  const none = sysctls('99-none.conf', {});
  expect(none.diff(await probeOn('dash', none), noPriorChanges).map(({ path }) => path)).toEqual(['file']);
});
