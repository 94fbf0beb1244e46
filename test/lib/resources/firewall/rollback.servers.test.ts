import { expect, test, vi } from 'vitest';
import {
  command,
  type Ensurable,
  firewallEnabled,
  firewallRule,
  firewallRuleAbsent,
  sh,
  tasks,
  waitFor,
  withRollback,
} from '../../../../lib/index.ts';
import { runLocalPlay } from '../../../support/local-play.ts';
import type { Machine } from '../machine.ts';
import { client, firewalldMachine, reachable, server, ufwMachine } from './hosts.ts';

vi.setConfig({ testTimeout: 300_000 });

async function run(host: Machine, ...resources: Ensurable[]) {
  const step = tasks('firewall', async ({ ensure }) => {
    await ensure(resources);
  });
  const events = await runLocalPlay(step, 1, () => host.environment);
  return events.flatMap((event) => {
    if (event.type === 'note') return [event.id];
    return event.type === 'host-failed' ? [`${event.error.message}${event.error.details.said ?? ''}`] : [];
  });
}

/** Copies the saved state, so that the test can repeat the rollback. */
const failing = waitFor('a check', {
  until: sh`rm -rf /run/copy; cp -a /var/lib/konverge/rollback/group-* /run/copy; false`,
  seconds: 0,
  fix: 'none',
});
const rolledBack = [expect.stringMatching(/; rolled back firewall/)];
const repeatRollback = sh`sh /run/copy/restore /run/copy roll_back`;

test('ufw returns to its rules, and to being inactive', async () => {
  const host = await ufwMachine();
  await host.sh(sh`for program in bin/firewall-cmd sbin/firewalld; do mount --bind /dev/null "/usr/$program"; done`);
  const observe = () =>
    host.sh(sh`cat /etc/default/ufw /etc/ufw/ufw.conf /etc/ufw/*.rules; iptables -S | grep -v -e '-[Nj] ufw' | sort`);

  const active = await observe();
  const changes = [firewallRule('8000/tcp'), firewallEnabled({ incoming: 'reject' }), firewallRuleAbsent('22/tcp')];
  expect(await run(host, withRollback(changes, failing))).toEqual(rolledBack);
  expect([await observe(), await reachable(host, client, [22, 8000])]).toEqual([active, '22']);

  // As Docker sets them.
  await host.sh(sh`ufw disable; iptables -P FORWARD DROP; iptables -A FORWARD -i docker0 -j ACCEPT`);
  const inactive = await observe();
  expect(await run(host, withRollback(firewallEnabled(), failing))).toEqual(rolledBack);
  await host.sh(repeatRollback);
  expect([await observe(), await reachable(host, client, [22, 8000])]).toEqual([inactive, '22 8000']);

  const enable = command('enable', { unless: sh`grep -qx ENABLED=yes /etc/ufw/ufw.conf`, run: sh`ufw --force enable` });
  expect(await run(host, firewallRule('22/tcp'))).toEqual(['firewall-inactive']);
  const blocked = firewallRule('8000/tcp', { action: 'deny' });
  expect(await run(host, blocked)).toEqual([expect.stringContaining('[firewall-inactive]')]);
  expect(await run(host, firewallRule('22/tcp'), blocked, enable)).toEqual([]);
});

test('firewalld keeps its runtime rules and ICMP, and returns to its rules', async () => {
  const host = await firewalldMachine();
  await host.sh(sh`firewall-cmd --add-port=7990-8005/tcp`);
  const observe = () => host.sh(sh`firewall-cmd --list-all; firewall-cmd --permanent --list-all`);

  const before = await observe();
  expect(await run(host, withRollback(firewallRule('8000-8010/tcp'), firewallEnabled(), failing))).toEqual(rolledBack);
  await host.sh(repeatRollback);
  expect(await observe()).toBe(before);

  expect(await run(host, firewallEnabled())).toEqual([]);
  expect(await reachable(host, client, [22, 8000, 8010])).toBe('22 8000');
  const ping = `import socket
s = socket.socket(socket.AF_INET, socket.SOCK_RAW, 1); s.settimeout(5)
s.sendto(bytes.fromhex('0800f7ff00000000'), ('${server}', 0)); print(s.recv(64)[20])`;
  const echoReply = '0';
  expect(await host.sh(sh`nsenter --net=/run/netns/outside python3 -c ${ping}`)).toBe(echoReply);
});
