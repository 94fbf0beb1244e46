import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { definePort } from '../../../kube/ports.ts';
import { type Script, sh } from '../../../lib/index.ts';
import { detectOs } from '../../../lib/resources/facts/os.ts';
import {
  hasFirewalld2,
  hostsService,
  podZone,
  policies,
  publicService,
  publicServiceEnabled,
  serviceFile,
} from '../../../roles/firewalld/rules.ts';
import { converge, runOn, shells } from '../../support/resource-harness.ts';
import { type Firewall, from, fromIpv6, startFirewall, to, toIpv6 } from './real-firewalld.ts';

/** The tests share one real firewalld and depend on their order. */

const testedPorts = '22/tcp 6443/tcp 2379/tcp 4789/udp 9100/tcp 323/udp';

let firewall: Firewall;
const run = async (script: Script): Promise<void> =>
  expect(await runOn('dash', script, firewall.environment)).toMatchObject({ code: 0 });
const allowedPorts = (ports = testedPorts, target?: string): readonly string[] =>
  [from.external, from.host, from.pod].map((source) => firewall.allowedPorts(source, ports, target));

beforeAll(async () => {
  firewall = await startFirewall();
  const podSubnets = ['10.244.0.0/16', 'fd00:244::/32'];
  const files = [
    serviceFile(publicService, [definePort('6443/tcp', 'x')], 'debian'),
    serviceFile(
      hostsService,
      [definePort('2379/tcp', 'x'), definePort('4789/udp', 'x'), definePort('ipencap', 'x')],
      'debian',
    ),
    ...policies(['172.20.0.0/24', '10.77.0.0/24', `${fromIpv6.host}/128`], podSubnets),
    ...(hasFirewalld2(detectOs(readFileSync('/etc/os-release', 'utf8'))) ? [podZone(podSubnets)] : []),
  ];
  for (const file of files) await converge('dash', file, firewall.environment);
  await run(sh`firewall-cmd --reload`);
});
afterAll(() => firewall.end());

test('allows each source its ports, at runtime and after a reload', async () => {
  expect(allowedPorts()[0]).toBe('22/tcp');
  expect(await converge('dash', publicServiceEnabled(), firewall.environment)).toHaveLength(1);
  const expected = ['22/tcp 6443/tcp', '22/tcp 6443/tcp 2379/tcp 4789/udp', testedPorts];
  expect(allowedPorts()).toEqual(expected);
  await run(sh`firewall-cmd --reload`);
  expect(allowedPorts()).toEqual(expected);
  for (const shell of shells) expect(await converge(shell, publicServiceEnabled(), firewall.environment)).toEqual([]);
});

test('applies the same rules to IPv6, and does not trust the neighbor of a host', () => {
  const ports = '6443/tcp 2379/tcp 9100/tcp';
  const allowed = [fromIpv6.external, fromIpv6.host, fromIpv6.pod].map((source) =>
    firewall.allowedPorts(source, ports, toIpv6),
  );
  expect(allowed).toEqual(['6443/tcp', '6443/tcp 2379/tcp', ports]);
});

test('forwards traffic to pods only from hosts and pods', () => {
  const all = '8080/tcp 53/udp';
  expect(allowedPorts(all, to.pod)).toEqual(['', all, all]);
});

test('does not block traffic that is DNATed to a pod, as for a NodePort', async () => {
  await run(sh`iptables -t nat -A PREROUTING -p tcp --dport 30080 -j DNAT --to ${`${to.pod}:8080`}`);
  expect(allowedPorts('30080/tcp 30081/tcp')[0]).toBe('30080/tcp');
});

test.each([
  ['the runtime configuration', sh`firewall-cmd --remove-service=konverge`],
  ['the permanent configuration', sh`firewall-cmd --permanent --remove-service=konverge`],
  ['a new default zone', sh`firewall-cmd --set-default-zone=work`],
])('adds the service again if it is missing from %s', async (_, breakConfig) => {
  await run(breakConfig);
  expect(await converge('busybox sh', publicServiceEnabled(), firewall.environment)).toHaveLength(1);
  expect(await converge('dash', publicServiceEnabled(), firewall.environment)).toEqual([]);
});

test('checks only the permanent configuration while firewalld is stopped', async () => {
  await run(sh`kill $(cat /run/firewalld.pid); while firewall-cmd --state; do sleep 0.1; done`);
  expect(await converge('dash', publicServiceEnabled(), firewall.environment)).toEqual([]);
  await run(sh`rm /etc/firewalld/zones/work.xml`);
  await expect(converge('dash', publicServiceEnabled(), firewall.environment)).rejects.toThrow('exit 252');
});
