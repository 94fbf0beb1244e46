import { expect, test, vi } from 'vitest';
import { firewallRule, firewallRuleAbsent } from '../../../../lib/index.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { expectChanges } from '../interrupt.ts';
import { machine } from '../machine.ts';
import { client, firewalldMachine, login, reachable, stranger, ufwMachine } from './hosts.ts';

vi.setConfig({ testTimeout: 300_000 });

const ports = [22, 8000, 8001];

test('ufw', async () => {
  const host = await ufwMachine();
  // Spares the test the time of asking the stopped firewalld.
  await host.sh(sh`mount --bind /dev/null /usr/bin/firewall-cmd`);
  await expectChanges(host, firewallRule('8000-8001/tcp'), ['add ufw rule allow']);
  await expectChanges(host, firewallRule('8000/tcp', { from: stranger, action: 'deny' }), ['add ufw rule deny']);
  expect([await reachable(host, client, ports), await reachable(host, stranger, ports)]).toEqual([
    '22 8000 8001',
    '22 8001',
  ]);
  await expectChanges(host, firewallRule('8000/tcp', { from: stranger }), ['add ufw rule allow']);
  await expectChanges(host, firewallRule('8000-8001/tcp', { action: 'deny' }), [
    'remove ufw rule allow',
    'add ufw rule deny',
  ]);
  await expectChanges(await machine('busybox sh', host), firewallRule('53/udp', { from: 'FD00:0::/64' }), [
    'add ufw rule allow',
  ]);
  await host.sh(sh`ufw limit log 25/tcp comment mail`);
  await expectChanges(host, firewallRuleAbsent('25/tcp'), ['remove ufw rule limit log']);

  await expect(host.ensure(firewallRuleAbsent('22/tcp'), login)).rejects.toThrow('would lock out this SSH login');
  await host.ensure(firewallRule('22/tcp', { from: client }), login);
  expect(await host.ensure(firewallRuleAbsent('22/tcp'), login)).toEqual(['remove ufw rule allow']);
  expect([await reachable(host, client, ports), await reachable(host, stranger, ports)]).toEqual(['22', '']);
});

test('firewalld', async () => {
  const host = await firewalldMachine();
  const inBoth = (what: string) => [`${what} in zone public (permanent)`, `${what} in zone public (runtime)`];
  await expectChanges(host, firewallRule('8000-8001/tcp'), inBoth('add port 8000-8001/tcp'));
  expect(await host.ensure(firewallRule('8000/tcp', { from: stranger, action: 'deny' }))).toEqual(
    inBoth('add rule deny'),
  );
  expect(await host.ensure(firewallRuleAbsent('8001-8002/tcp'))).toEqual(inBoth('remove port 8001/tcp'));
  expect([await reachable(host, client, ports), await reachable(host, stranger, ports)]).toEqual(['22 8000', '22']);

  await host.sh(sh`pid=$(cat /run/firewalld.pid); kill -KILL "$pid"`);
  await expect(host.ensure(firewallRule('80/tcp'))).rejects.toThrow('both installed and inactive');
  const offline = firewallRule('8000/tcp', { from: stranger, action: 'reject', firewall: 'firewalld' });
  expect(await (await machine('busybox sh', host)).ensure(offline)).toEqual([
    'add rule reject in zone public (permanent)',
    'remove rule deny in zone public (permanent)',
  ]);
});
