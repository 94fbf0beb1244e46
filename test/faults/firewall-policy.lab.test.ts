/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [lib/resources/firewall]
proves:
  A firewall does the same before and after its restart: hosts without a cluster
*/

import { beforeAll, expect, test, vi } from 'vitest';
import { expectSuccess, lab, playbook, ssh } from '../e2e/site.ts';

vi.setConfig({ testTimeout: 300_000 });

type Host = 'en12' | 'en13';

function run(host: Host, change: string) {
  vi.stubEnv('FIREWALL_CHANGE', change);
  return playbook(
    'test/faults/firewall-policy/site.ts',
    '--inventory',
    'test/faults/firewall-policy/hosts.ts',
    '--limit',
    host,
  );
}

const routeForGuests = `set -e
echo 1 >/proc/sys/net/ipv4/ip_forward
for i in 1 2; do
  ip netns add guest$i; ip link add guest$i type veth peer name eth0 netns guest$i
  ip address add 10.88.$i.1/24 dev guest$i; ip link set guest$i up
  ip -n guest$i address add 10.88.$i.2/24 dev eth0; ip -n guest$i link set eth0 up
  ip -n guest$i route add default via 10.88.$i.1
done`;

/** Nothing listens, so an address that the packet reaches refuses the connection. */
const reaches = (host: Host, address: string): boolean =>
  ssh(host, `ip netns exec guest1 timeout 2 bash -c ': </dev/tcp/${address}/8000' 2>&1 || :`).includes('refused');

const observe = (host: Host) => ({ host: reaches(host, '10.88.1.1'), guest: reaches(host, '10.88.2.2') });

beforeAll(() => void lab('reset', 'en12', 'en13'), 300_000);

test.each<[string, Host]>([
  ['ufw', 'en12'],
  ['firewalld', 'en13'],
])('%s keeps forwarded traffic if the author says so, also after a restart', (name, host) => {
  ssh(host, `apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -qy ${name}`);
  // A firewalld that is stopped while it starts leaves its rules.
  if (name === 'firewalld') ssh(host, `timeout 60 sh -c 'until firewall-cmd --state; do sleep 1; done'`);
  ssh(host, `systemctl stop ${name}`);
  ssh(host, routeForGuests);
  const readUnit = () => ssh(host, `systemctl is-active ${name} || :`);
  expect(observe(host)).toEqual({ host: true, guest: true });

  expect(run(host, 'undeclared').failures[0]?.error.message).toContain('firewall-forwarding');
  expect([observe(host), readUnit()]).toEqual([{ host: true, guest: true }, 'inactive']);

  const failed = run(host, 'failing');
  expect(failed.failures[0]?.error.message).toContain('rolled back');
  expect([observe(host), readUnit()]).toEqual([{ host: true, guest: true }, 'inactive']);

  expect(expectSuccess('site', run(host, 'allow')).stdout).not.toContain('"type":"note"');
  expect([observe(host), readUnit()]).toEqual([{ host: false, guest: true }, 'active']);

  ssh(host, `systemctl restart ${name}`);
  expect(expectSuccess('site', run(host, 'allow')).recap[0]?.changed).toBe(0);
  expect(observe(host)).toEqual({ host: false, guest: true });
});

test('a handler restarts ufw, so that loginCheck sees a change of its files', () => {
  ssh('en12', 'ufw disable && systemctl stop ufw');
  expectSuccess('site', run('en12', 'undeclared'));

  expect(run('en12', 'lockout').failures[0]?.error.message).toMatch(/login.*rolled back/s);
  expect(ssh('en12', 'cat /etc/ufw/before.rules; iptables -S')).not.toContain(
    '--dport 22 -m conntrack --ctstate NEW -j DROP',
  );
});
