import { createServer } from 'node:http';
import { describe, expect, onTestFinished, test } from 'vitest';
import { findResource, plannedContent, planRole, resourceTitles } from '../../../entries/testing.ts';
import { findVipInterface } from '../../../kube/endpoint/vip-interface.ts';
import { redact, secret, sh } from '../../../lib/index.ts';
import { haproxy } from '../../../roles/haproxy/index.ts';
import { keepalived } from '../../../roles/keepalived/index.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { writeFiles } from '../../support/role-machine.ts';
import { type Sandbox, sandbox } from '../../support/sandbox.ts';

const members = inventory.slice(0, 3).map(({ name, address }, i) => ({ name, address, priority: 100 - i }));
const vars = { vip: '10.0.0.240', members, authPass: secret('s3cret.1'), livenessUrl: 'http://127.0.0.1:8404/alive' };
const path = '/etc/keepalived/keepalived.conf';

describe('the plan', () => {
  test.each([
    ['debian', '/etc/keepalived/check-haproxy.sh'],
    ['rhel', '/usr/libexec/keepalived/check-haproxy.sh'],
  ] as const)('on %s, installs the check script as %s', async (family, script) => {
    expect(resourceTitles(await planRole(keepalived(vars), { hosts: inventory, family }))).toEqual([
      'takeover keepalived',
      'pkg keepalived curl',
      `file ${script}`,
      `file ${path}`,
      'service keepalived.service',
    ]);
  });

  test('hides the password but not the addresses', async () => {
    const [change] = findResource(await planRole(keepalived(vars), { hosts: inventory }), `file ${path}`).diff(
      { type: 'absent' },
      { changed: () => false },
    );
    expect(change?.text).toBeUndefined();
    expect(JSON.stringify(change)).not.toContain('s3cret');
    expect(redact('10.0.0.22 auth_pass s3cret.1')).toBe('10.0.0.22 auth_pass •••••');
  });

  test.each([
    [{ members: members.slice(1) }, 'mn01 is not among the members'],
    [{ members: members.map((member) => ({ ...member, priority: 100 })) }, 'priorities are not unique: 100, 100, 100'],
    [{ vip: '10.0.0.22' }, 'the VIP 10.0.0.22 is the address of mn02'],
    [
      { weight: -2, members: members.map((member, i) => ({ ...member, priority: [100, 90, 70][i] ?? 1 })) },
      'cannot cause a failover: priorities differ by 30',
    ],
    [{ authPass: 'a#b' }, 'authPass contains a character'],
    [{ authPass: 'a b' }, 'authPass contains a character'],
  ])('%j is refused', async (overrides, message) => {
    await expect(planRole(keepalived({ ...vars, ...overrides }), { hosts: inventory })).rejects.toThrow(message);
  });

  test('accepts VRRP only from the peers, but does not rewrite a file for that alone', async () => {
    const box = await sandbox();
    const write = async (more: object = {}) => {
      await writeFiles(await planRole(keepalived({ ...vars, ...more }), { hosts: inventory }), box);
      return (await box.get(path)) ?? '';
    };
    await box.stub('keepalived', ':');
    const current = await write();
    const earlier = current.replace('    check_unicast_src\n', '');
    expect(earlier).not.toBe(current);
    await runOn('dash', sh`sed -i /check_unicast_src/d ${path}`, box.environment);
    expect(await write()).toBe(earlier);
    expect(await write({ rise: 7 })).toContain('check_unicast_src');
    const elsewhere = members.map((member, i) => ({ ...member, address: `10.9.0.${i + 1}` }));
    expect(await write({ members: elsewhere })).not.toContain('check_unicast_src');
  });

  test('accepts any weight for a single member', async () => {
    const singleMember = { ...vars, members: members.slice(0, 1), weight: -1 };
    expect((await planRole(keepalived(singleMember), { hosts: inventory })).resources).not.toEqual([]);
  });

  test.each([
    [{ interface: 'ens9' }, 'no interface ens9; available interfaces: eth0 (10.0.0.11/24)'],
    [{}, 'no interface with the address 10.0.0.11; available interfaces: eth1 (172.16.0.1/12)'],
  ])('rejects a missing interface, given %j', async (more, message) => {
    const facts =
      'interface' in more ? {} : { interfaces: [{ name: 'eth1', mac: undefined, addresses: ['172.16.0.1/12'] }] };
    await expect(planRole(keepalived({ ...vars, ...more }), { hosts: inventory, facts })).rejects.toThrow(message);
  });

  const nic = (name: string, ...addresses: string[]) => ({ name, mac: undefined, addresses });
  const [address, vip] = ['10.1.0.11', '10.1.9.240'];
  test.each([
    ['a network that contains the VIP', [nic('eth0', '10.1.0.11/16')], undefined, 'eth0'],
    [
      'a network that excludes the VIP',
      [nic('eth0', '10.1.0.11/24')],
      undefined,
      'outside the network of eth0, 10.1.0.11/24',
    ],
    [
      'a named interface whose network excludes the VIP',
      [nic('eth0', '10.1.0.11/24')],
      'eth0',
      'outside the network of eth0',
    ],
    [
      'a named interface with another address',
      [nic('eth0', '10.1.0.11/16'), nic('eth1', '10.2.0.1/16')],
      'eth1',
      "eth1 does not have the host's address 10.1.0.11; eth0 has it",
    ],
    [
      'an interface without addresses',
      [nic('eth0', '10.1.0.11/16'), nic('eth1')],
      'eth1',
      "eth1 does not have the host's address",
    ],
    [
      'an IPv6-only interface',
      [nic('eth0', '10.1.0.11/16'), nic('eth1', 'fe80::1/64')],
      'eth1',
      "eth1 does not have the host's address",
    ],
    ['a missing interface', [nic('eth0', '10.1.0.11/16')], 'bond0', 'no interface bond0'],
    ['several addresses on one interface', [nic('eth0', 'fe80::1/64', '10.9.0.1/24', '10.1.0.11/16')], 'eth0', 'eth0'],
    ['a /32 address', [nic('eth0', '10.1.0.11/32')], undefined, 'eth0'],
  ])('findVipInterface handles %s', (_, interfaces, configured, expected) => {
    const result = findVipInterface({ interfaces }, { address, vip, interface: configured });
    expect('message' in result ? result.message : result.device).toContain(expected);
  });
});

const layers = ['/usr/libexec'];

/** keepalived checks that its interface exists, so it runs in a network namespace that has one of that name. */
async function hostWithEth0(): Promise<Sandbox> {
  const host = await sandbox({ layers });
  const script = 'ip link add eth0 type veth && exec /usr/sbin/keepalived "$@"';
  await host.stub('keepalived', `exec unshare --net sh -c '${script}' sh "$@"`);
  return host;
}

describe('the real keepalived', () => {
  test.each(['debian', 'rhel'] as const)('accepts the configuration on %s', async (family) => {
    const host = await hostWithEth0();
    const interfaces = [
      { name: 'lo', mac: undefined, addresses: ['127.0.0.1/8'] },
      { name: 'eth0', mac: undefined, addresses: ['172.16.0.5/16', '10.0.0.22/24'] },
    ];
    await writeFiles(
      await planRole(keepalived(vars), { hosts: inventory, family, on: 'mn02', facts: { interfaces } }),
      host,
    );
    const text = (await host.get(path)) ?? '';
    expect(text).toContain('10.0.0.240/24 dev eth0');
    expect(text).toMatch(/state BACKUP\s+interface eth0\s+virtual_router_id 51\s+priority 99/);
    expect(text).toMatch(/unicast_src_ip 10.0.0.22\s+check_unicast_src\s+unicast_peer \{\s+10.0.0.11\s+10.0.0.33\s+\}/);
    expect(text).toContain('auth_pass s3cret.1');
    const mode = await runOn('dash', sh`stat -c %a ${path}`, host.environment);
    expect(mode.stdout.toString()).toBe('600\n');
  });

  test('accepts multicast without a password on a named interface', async () => {
    const host = await hostWithEth0();
    const multicast = { vip: vars.vip, livenessUrl: vars.livenessUrl, members, unicast: false, interface: 'eth0' };
    const interfaces = [{ name: 'eth0', mac: undefined, addresses: ['fe80::1/64', '10.0.0.11/16'] }];
    await writeFiles(await planRole(keepalived(multicast), { hosts: inventory, facts: { interfaces } }), host);
    expect(await host.get(path)).not.toMatch(/unicast|auth/);
    // The prefix comes from the IPv4 address, although the IPv6 address is listed first.
    expect(await host.get(path)).toContain('10.0.0.240/16 dev eth0');
  });

  test('omits unicast peers for a single member', async () => {
    const host = await hostWithEth0();
    const singleMember = { ...vars, members: members.slice(0, 1), interface: 'eth0' };
    await writeFiles(await planRole(keepalived(singleMember), { hosts: inventory }), host);
    expect(await host.get(path)).not.toContain('unicast');
  });

  test('rejects settings that it would ignore, such as a world-writable check script', async () => {
    const host = await hostWithEth0();
    const plan = await planRole(keepalived(vars), { hosts: inventory });
    await host.put('/etc/keepalived/check-haproxy.sh', '#!/bin/sh\n', 0o777);
    const files = { ...plan, resources: [findResource(plan, `file ${path}`)] };
    await expect(writeFiles(files, host)).rejects.toThrow('validation failed');
    expect(await host.get(path)).toBeUndefined();
  });
});

describe('the check script', () => {
  test.each(shells)('succeeds only while the liveness URL returns 200, in %s', async (shell) => {
    let status = 200;
    const server = createServer((_request, response) => {
      response.statusCode = status;
      response.end();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void server.close());
    const address = server.address();
    if (address === null || typeof address === 'string') throw new Error('no port');
    const livenessUrl = `http://127.0.0.1:${address.port}/alive`;
    const host = await sandbox();
    const plan = await planRole(keepalived({ ...vars, livenessUrl }), { hosts: inventory });
    const run = async () => (await runOn(shell, sh`. ${'/etc/check.sh'}`, host.environment)).code;
    await host.put('/etc/check.sh', plannedContent(plan, '/etc/keepalived/check-haproxy.sh'));
    expect(await run()).toBe(0);
    status = 503;
    expect(await run()).not.toBe(0);
    server.close();
    server.closeAllConnections();
    expect(await run()).not.toBe(0);
  });

  test('requests the liveness URL that haproxy serves', async () => {
    const plan = await planRole(haproxy({ backends: [{ name: 'a', address: '172.16.0.1' }] }), { hosts: inventory });
    const settings = plannedContent(plan, '/etc/haproxy/haproxy.cfg');
    const check = plannedContent(
      await planRole(keepalived(vars), { hosts: inventory }),
      '/etc/keepalived/check-haproxy.sh',
    );
    const port = /bind (127\.0\.0\.1:\d+)\n +monitor-uri (\S+)/.exec(settings);
    expect(check).toContain(`'http://${port?.[1]}${port?.[2]}'`);
  });
});
