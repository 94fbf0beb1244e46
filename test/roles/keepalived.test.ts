import { createServer } from 'node:http';
import { describe, expect, onTestFinished, test } from 'vitest';
import { redact, secret, sh } from '../../lib/index.ts';
import { findResource, plannedContent, planRole, resourceTitles } from '../../lib/testing/index.ts';
import { haproxy } from '../../roles/haproxy/index.ts';
import { keepalived } from '../../roles/keepalived/index.ts';
import { findVipInterface } from '../../roles/keepalived/vip-interface.ts';
import { inventory } from '../support/kubernetes-hosts.ts';
import { runOn, shells } from '../support/resource-harness.ts';
import { writeFiles } from '../support/role-machine.ts';
import { sandbox } from '../support/sandbox.ts';

const members = inventory.slice(0, 3).map(({ name, address }, i) => ({ name, address, priority: 100 - i }));
const vars = {
  vip: '10.0.0.240',
  members,
  authPass: secret('s3cret.1'),
  livenessUrl: 'http://127.0.0.1:8404/alive',
};
const path = '/etc/keepalived/keepalived.conf';

describe('the plan', () => {
  test.each([
    ['debian', '/etc/keepalived/check-haproxy.sh'],
    ['rhel', '/usr/libexec/keepalived/check-haproxy.sh'],
  ] as const)('%s keeps the check in %s', async (family, script) => {
    expect(resourceTitles(await planRole(keepalived(vars), { hosts: inventory, family }))).toEqual([
      'pkg keepalived curl',
      `file ${script}`,
      `file ${path}`,
      'service keepalived.service',
    ]);
  });

  test('the password shows nowhere, addresses stay readable', async () => {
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
    [
      { members: members.map((each) => ({ ...each, priority: 100 })) },
      'priorities are not all different: 100, 100, 100',
    ],
    [{ vip: '10.0.0.22' }, 'the VIP 10.0.0.22 is the address of mn02'],
    [
      { weight: -2, members: members.map((each, i) => ({ ...each, priority: [100, 90, 70][i] ?? 1 })) },
      'cannot cause a failover: priorities differ by 30',
    ],
    [{ authPass: 'a#b' }, 'authPass holds a sign that keepalived cuts it at'],
    [{ authPass: 'a b' }, 'authPass holds a sign that keepalived cuts it at'],
  ])('%j is refused', async (odd, message) => {
    await expect(planRole(keepalived({ ...vars, ...odd }), { hosts: inventory })).rejects.toThrow(message);
  });

  test('one member alone needs no weight', async () => {
    const alone = { ...vars, members: members.slice(0, 1), weight: -1 };
    expect((await planRole(keepalived(alone), { hosts: inventory })).resources).not.toEqual([]);
  });

  test.each([
    [{ interface: 'ens9' }, 'no interface ens9; there are: eth0 (10.0.0.11/24)'],
    [{}, 'no interface with the address 10.0.0.11; there are: eth1 (172.16.0.1/12)'],
  ])('an interface that is not there is refused, %j', async (more, message) => {
    const facts =
      'interface' in more ? {} : { interfaces: [{ name: 'eth1', mac: undefined, addresses: ['172.16.0.1/12'] }] };
    await expect(planRole(keepalived({ ...vars, ...more }), { hosts: inventory, facts })).rejects.toThrow(message);
  });

  const card = (name: string, ...addresses: string[]) => ({ name, mac: undefined, addresses });
  const [address, vip] = ['10.1.0.11', '10.1.9.240'];
  test.each([
    ['a network that holds it', [card('eth0', '10.1.0.11/16')], undefined, 'eth0'],
    ['a smaller one', [card('eth0', '10.1.0.11/24')], undefined, 'outside the network of eth0, 10.1.0.11/24'],
    ['a smaller one, by its name', [card('eth0', '10.1.0.11/24')], 'eth0', 'outside the network of eth0'],
    [
      'another card by its name',
      [card('eth0', '10.1.0.11/16'), card('eth1', '10.2.0.1/16')],
      'eth1',
      'eth1 has not the address 10.1.0.11 of the host, eth0 has',
    ],
    ['a card without any address', [card('eth0', '10.1.0.11/16'), card('eth1')], 'eth1', 'eth1 has not the address'],
    [
      'a card of IPv6 alone',
      [card('eth0', '10.1.0.11/16'), card('eth1', 'fe80::1/64')],
      'eth1',
      'eth1 has not the address',
    ],
    ['a card that is not there', [card('eth0', '10.1.0.11/16')], 'bond0', 'no interface bond0'],
    ['two addresses on one card', [card('eth0', 'fe80::1/64', '10.9.0.1/24', '10.1.0.11/16')], 'eth0', 'eth0'],
    ['a route for each host', [card('eth0', '10.1.0.11/32')], undefined, 'eth0'],
  ])('where the virtual address goes: %s', (_, interfaces, wished, said) => {
    const place = findVipInterface({ interfaces }, { address, vip, interface: wished });
    expect('wrong' in place ? place.wrong : place.device).toContain(said);
  });
});

const layers = ['/usr/libexec'];

describe('the real keepalived', () => {
  test.each(['debian', 'rhel'] as const)('takes the settings, %s', async (family) => {
    const host = await sandbox({ layers });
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
    expect(text).toMatch(/unicast_src_ip 10.0.0.22\s+unicast_peer \{\s+10.0.0.11\s+10.0.0.33\s+\}/);
    expect(text).toContain('auth_pass s3cret.1');
    const mode = await runOn('dash', sh`stat -c %a ${path}`, host.environment);
    expect(mode.stdout.toString()).toBe('600\n');
  });

  test('multicast, no password, an interface by name', async () => {
    const host = await sandbox({ layers });
    const bare = { vip: vars.vip, livenessUrl: vars.livenessUrl, members, unicast: false, interface: 'eth0' };
    const interfaces = [{ name: 'eth0', mac: undefined, addresses: ['fe80::1/64', '10.0.0.11/16'] }];
    await writeFiles(await planRole(keepalived(bare), { hosts: inventory, facts: { interfaces } }), host);
    expect(await host.get(path)).not.toMatch(/unicast|auth/);
    // Of the address family of the VIP, whichever comes first.
    expect(await host.get(path)).toContain('10.0.0.240/16 dev eth0');
  });

  test('a control plane that is alone has nobody to tell', async () => {
    const host = await sandbox({ layers });
    const alone = { ...vars, members: members.slice(0, 1), interface: 'eth0' };
    await writeFiles(await planRole(keepalived(alone), { hosts: inventory }), host);
    expect(await host.get(path)).not.toContain('unicast');
  });

  test('refuses settings that it would take and then not do, such as a check that others may write to', async () => {
    const host = await sandbox({ layers });
    const plan = await planRole(keepalived(vars), { hosts: inventory });
    await host.put('/etc/keepalived/check-haproxy.sh', '#!/bin/sh\n', 0o777);
    const files = { ...plan, resources: [findResource(plan, `file ${path}`)] };
    await expect(writeFiles(files, host)).rejects.toThrow('validation failed');
    expect(await host.get(path)).toBeUndefined();
  });
});

describe('the check', () => {
  test.each(shells)('follows haproxy, and only haproxy, %s', async (shell) => {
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
    await host.put('/check.sh', plannedContent(plan, '/etc/keepalived/check-haproxy.sh'));
    const run = async () => (await runOn(shell, sh`. ${'/etc/check.sh'}`, host.environment)).code;
    await host.put('/etc/check.sh', plannedContent(plan, '/etc/keepalived/check-haproxy.sh'));
    expect(await run()).toBe(0);
    status = 503;
    expect(await run()).not.toBe(0);
    server.close();
    server.closeAllConnections();
    expect(await run()).not.toBe(0);
  });

  test('asks what haproxy answers', async () => {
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
