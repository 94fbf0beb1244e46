import { existsSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { firewallRule, firewallRuleAbsent } from '../../../../lib/index.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { expectChanges } from '../interrupt.ts';
import { machine } from '../machine.ts';
import { client, firewalldMachine, login, notesOf, reachable, stranger, ufwMachine } from './hosts.ts';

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
  await expectChanges(host, firewallRule('8000/tcp', { from: stranger }), [
    'remove ufw rule deny',
    'add ufw rule allow',
  ]);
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

test('ufw moves a rule that blocks between an exception and the rule that allows all of its traffic', async () => {
  const host = await ufwMachine();
  await host.sh(sh`mount --bind /dev/null /usr/bin/firewall-cmd
printf '[Shop]\ntitle=Shop\ndescription=Shop\nports=8000/udp|8000/tcp\n' >/etc/ufw/applications.d/shop
ufw allow out Shop; ufw allow from ${client}; ufw allow in on wg0; ufw allow Shop; ufw allow 25; ufw deny 8000/tcp`);
  const readOpenPorts = async () => [await reachable(host, client, [8000]), await reachable(host, stranger, [8000])];
  expect(await readOpenPorts()).toEqual(['8000', '8000']);
  const blocked = firewallRule('8000/tcp', { action: 'deny' });
  await expectChanges(host, blocked, ['move ufw rule deny before the rules that allow its traffic']);
  expect(await readOpenPorts()).toEqual(['8000', '']);
  for (const rules of ['user.rules', 'user6.rules'])
    expect(await host.sh(sh`grep '^### tuple' /etc/ufw/${rules}`)).toMatch(/in_wg0\n.* deny tcp 8000 .*\n.* Shop /);
});

test('ufw keeps a rule that blocks before those that allow, and a note names what keeps a port open', async () => {
  const host = await ufwMachine();
  await host.sh(sh`mount --bind /dev/null /usr/bin/firewall-cmd
ufw allow 8000; ufw deny log from ${stranger} to any port 8000 proto tcp comment 'a guest'`);
  const blocked = firewallRule('8000/tcp', { from: stranger, action: 'deny' });
  await expectChanges(host, blocked, ['move ufw rule deny before the rules that allow its traffic']);
  await host.sh(sh`ufw prepend deny 8000/tcp`);
  await host.ensure(firewallRule('8000/tcp'));
  expect([await reachable(host, client, [8000]), await reachable(host, stranger, [8000])]).toEqual(['8000', '']);
  expect(await host.sh(sh`ufw status`)).toMatch(/DENY +10.77.0.6 +\(log\) # a guest/);
  expect(await notesOf(host, blocked)).toEqual([]);

  await host.sh(sh`iptables -A ufw-before-input -p tcp --dport 8001 -j ACCEPT
iptables -N DOCKER; iptables -t nat -N DOCKER
iptables -t nat -A DOCKER ! -i docker0 -p tcp --dport 8001 -j DNAT --to-destination 172.17.0.2:80`);
  expect(await notesOf(host, firewallRuleAbsent('8000-8001/tcp'))).toEqual([
    "8000-8001/tcp: Docker's published port 8001 still admits this traffic",
    '8000-8001/tcp: the iptables rule `-A ufw-before-input -p tcp -m tcp --dport 8001 -j ACCEPT` still admits this traffic',
    '8000-8001/tcp: the ufw rule `allow from any to any port 8000` still admits this traffic',
  ]);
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

  const logged = `rule family=ipv4 source address=${client} port port=8001 protocol=tcp log prefix=" drop" accept`;
  await host.sh(sh`firewall-cmd --add-rich-rule=${logged}`);
  expect(await host.ensure(firewallRuleAbsent('8001/tcp', { from: client }))).toEqual([
    'remove rule allow in zone public (runtime)',
  ]);
  expect(await reachable(host, client, ports)).toBe('22 8000');
  expect(await notesOf(host, firewallRuleAbsent('22/tcp'))).toEqual([
    '22/tcp: the service ssh of zone public still admits this traffic',
  ]);

  await host.sh(sh`pid=$(cat /run/firewalld.pid); kill -KILL "$pid"`);
  // A stub for a machine without ufw.
  if (!existsSync('/usr/sbin/ufw')) await host.stub('ufw', 'echo Status: inactive');
  await expect(host.ensure(firewallRule('80/tcp'))).rejects.toThrow('both installed and inactive');
  const offline = firewallRule('8000/tcp', { from: stranger, action: 'reject', firewall: 'firewalld' });
  expect(await (await machine('busybox sh', host)).ensure(offline)).toEqual([
    'add rule reject in zone public (permanent)',
    'remove rule deny in zone public (permanent)',
  ]);
  await host.sh(sh`firewall-offline-cmd --add-port=5500-6850/tcp`);
  await host.ensure(firewallRuleAbsent('6000/tcp', { firewall: 'firewalld' }));
  expect(await host.sh(sh`grep -o 'port="[56][^"]*' /etc/firewalld/zones/public.xml`)).toBe(
    'port="5500-5999\nport="6001-6850',
  );
});

test('ufw keeps a working exception above a rule that blocks', async () => {
  const host = await ufwMachine();
  const blocked = firewallRule('8000/tcp', { action: 'deny', firewall: 'ufw' });
  await host.sh(sh`ufw deny 8000/tcp; ufw insert 1 allow in on eth0 from ${client}`);
  expect(await host.ensure(blocked)).toEqual([]);
  expect([await reachable(host, client, [8000]), await reachable(host, stranger, [8000])]).toEqual(['8000', '']);
});
