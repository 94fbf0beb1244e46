import { expect, test, vi } from 'vitest';
import { type Ensurable, firewallEnabled, firewallRule, sh, tasks } from '../../../../lib/index.ts';
import { fixture } from '../../../compat/formats/fixtures.ts';
import { runLocalPlay } from '../../../support/local-play.ts';
import type { Machine } from '../machine.ts';
import { client, firewalldMachine, guest, notesOf, reachable, routeForGuest, ufwMachine } from './hosts.ts';

vi.setConfig({ testTimeout: 300_000 });

/** Returns the notes and the error. */
async function run(host: Machine, resources: Ensurable, check = false) {
  const step = tasks('firewall', async ({ ensure }) => {
    await ensure(resources);
  });
  const events = await runLocalPlay(step, 1, () => host.environment, check);
  return events.flatMap((event) => {
    if (event.type === 'note') return [event.text];
    return event.type === 'host-failed' ? [event.error.message] : [];
  });
}

const containing = (...texts: string[]) => texts.map((text) => expect.stringContaining(text));

const observe = async (host: Machine) => ({
  host: await reachable(host, client, [22, 8000]),
  guest: await reachable(host, client, [80], guest),
});

async function ufwOnlyMachine(): Promise<Machine> {
  const host = await ufwMachine();
  await host.sh(sh`for program in bin/firewall-cmd sbin/firewalld; do mount --bind /dev/null "/usr/$program"; done`);
  return host;
}

const listen = `import os, socket, time
sockets = [socket.create_server(address) for address in [('', 22), ('', 9000), ('', 9001), ('127.0.0.1', 9002)]]
if os.fork() == 0: time.sleep(60)`;

test('ufw names the traffic that it blocks, and blocks forwarded traffic only if the author says so', async () => {
  const host = await ufwOnlyMachine();
  await host.sh(sh`ufw disable; ${routeForGuest}`);
  expect(await observe(host)).toEqual({ host: '22 8000', guest: '80' });

  await host.sh(sh`python3 -c ${listen} >/dev/null 2>&1`);
  const predicted = await run(host, [firewallRule('9001/tcp'), firewallEnabled({ forwarded: 'allow' })], true);
  await host.sh(sh`kill $(ss -Hlntp sport 9000 | sed 's/.*pid=\([0-9]*\).*/\1/')`);
  expect(predicted).toEqual([expect.stringMatching(/would block 9000\/tcp \(python3\)$/)]);

  const refusal = containing('would block the traffic that this host forwards (eth0, guest0)');
  for (const check of [true, false]) expect(await run(host, firewallEnabled(), check)).toEqual(refusal);
  expect(await observe(host)).toEqual({ host: '22 8000', guest: '80' });

  expect(await run(host, firewallEnabled({ forwarded: 'deny' }))).toEqual([]);
  expect(await observe(host)).toEqual({ host: '22', guest: '' });

  expect(await run(host, firewallEnabled({ forwarded: 'allow' }))).toEqual([]);
  expect(await observe(host)).toEqual({ host: '22', guest: '80' });
  await host.sh(sh`ufw reload`);
  expect(await observe(host)).toEqual({ host: '22', guest: '80' });
});

test('ufw gets its new policy at once if it is active, but not enabled', async () => {
  const host = await ufwOnlyMachine();
  await host.sh(sh`sed -i s/ENABLED=yes/ENABLED=no/ /etc/ufw/ufw.conf`);
  expect(await run(host, firewallEnabled({ incoming: 'allow' }))).toEqual([]);
  expect(await reachable(host, client, [22, 8000])).toBe('22 8000');
});

test('ufw gets the policy of its settings again', async () => {
  const host = await ufwOnlyMachine();
  await host.sh(sh`iptables -P INPUT ACCEPT`);
  expect(await reachable(host, client, [22, 8000])).toBe('22 8000');
  expect(await run(host, firewallEnabled())).toEqual([]);
  expect(await reachable(host, client, [22, 8000])).toBe('22');
});

test("forwarded: 'deny' ends the forwarding within a zone of firewalld", async () => {
  const host = await firewalldMachine();
  await host.sh(sh`${routeForGuest}
firewall-cmd --permanent --add-interface=eth0 --add-interface=guest0
firewall-cmd --permanent --add-forward; firewall-cmd --reload`);
  expect(await observe(host)).toEqual({ host: '22', guest: '80' });

  expect(await run(host, firewallEnabled({ forwarded: 'deny' }))).toEqual([]);
  expect(await observe(host)).toEqual({ host: '22', guest: '' });
  await host.sh(sh`firewall-cmd --reload`);
  expect(await observe(host)).toEqual({ host: '22', guest: '' });
});

test('a login confirms the ufw that a killed run of 066a1e2f has turned on', async () => {
  const host = await ufwOnlyMachine();
  const listDeadlines = sh`find /var/lib/konverge/rollback -name deadline`;
  await host.sh(
    sh`mkdir -p /var/lib/konverge && tar -C /var/lib/konverge -xzf ${fixture('066a1e2f/rollback-ufw.tgz')}`,
  );
  expect(await host.sh(listDeadlines)).not.toBe('');

  expect(await run(host, firewallEnabled())).toEqual([]);
  expect(await host.sh(sh`ls /var/lib/konverge/rollback`)).toBe('');
});

test('ufw limits a port, and only `limit: false` ends that', async () => {
  const host = await ufwOnlyMachine();
  const limited = firewallRule('22/tcp', { limit: true });
  const countRejected = async () =>
    Number(await host.sh(sh`iptables -nvxL ufw-user-limit | awk '/REJECT/ { print $1 }'`));

  expect(await host.ensure(limited)).toEqual(['replace ufw rule allow with limit']);
  await reachable(host, client, [22, 22, 22, 22, 22]);
  expect(await countRejected()).toBe(0);
  await reachable(host, client, [22]);
  expect(await countRejected()).toBeGreaterThan(0);

  expect(await host.ensure(firewallRule('22/tcp'))).toEqual([]);
  expect(await host.ensure(firewallRule('22/tcp', { limit: false }))).toEqual([
    'replace ufw rule limit with allow, without its rate limit',
  ]);
  expect(await host.sh(sh`ufw status`)).not.toContain('LIMIT');

  await host.sh(sh`ufw prepend allow 22`);
  expect(await run(host, limited)).toEqual(containing('`allow from any to any port 22` comes first'));
});

test('a running firewalld does the same before and after a reload', async () => {
  const host = await firewalldMachine();
  await host.sh(sh`${routeForGuest}; firewall-cmd --permanent --set-target=ACCEPT; firewall-cmd --reload`);
  expect(await observe(host)).toEqual({ host: '22 8000', guest: '80' });

  expect(await run(host, firewallEnabled({ forwarded: 'deny' }))).toEqual(
    containing('while it runs with the target ACCEPT'),
  );
  expect(await run(host, firewallEnabled())).toEqual(containing('whose policy stays allow'));
  expect(await observe(host)).toEqual({ host: '22', guest: '80' });
  await host.sh(sh`firewall-cmd --reload`);
  expect(await observe(host)).toEqual({ host: '22', guest: '80' });

  // As 0.20 left it.
  await host.sh(sh`firewall-cmd --permanent --set-target=DROP
firewall-cmd --permanent --remove-rich-rule='rule priority="32767" drop'`);
  const [enabled] = firewallEnabled();
  expect(await host.check(enabled)).toEqual([]);
  expect(await notesOf(host, enabled)).toEqual(containing('is allow now, but deny after a reload or a reboot'));

  expect(await run(host, firewallEnabled({ forwarded: 'allow' }))).toEqual([]);
  await host.sh(sh`firewall-cmd --reload`);
  expect(await observe(host)).toEqual({ host: '22', guest: '80' });
});

test('a stopped firewalld is not asked', async () => {
  const host = await ufwMachine();
  await host.stub('firewall-cmd', 'echo "$*" >>/run/calls; exit 252');
  // The sandbox shares /proc with the machine, on which other tests run a firewalld.
  const { probe } = firewallRule('80/tcp');
  await host.sh(sh`: >/run/calls; unshare --pid --fork --mount-proc sh -c ${probe.script.text}`);
  expect(await host.sh(sh`cat /run/calls`)).toBe('');
});
