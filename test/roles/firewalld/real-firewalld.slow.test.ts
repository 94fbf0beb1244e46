import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Script, sh } from '../../../lib/index.ts';
import { definePort } from '../../../lib/kubernetes/internal.ts';
import { anyonesService, hostsService, opened, openToAnyone, policies } from '../../../roles/firewalld/rules.ts';
import { converge, runOn, shells } from '../../support/resource-harness.ts';
import { type Firewall, from, startFirewall, to } from './real-firewalld.ts';

/** A real firewalld, in this order: each test begins where the one before ended. */

const tried = '22/tcp 6443/tcp 2379/tcp 4789/udp 9100/tcp 323/udp';

let wall: Firewall;
const run = async (script: Script): Promise<void> =>
  expect(await runOn('dash', script, wall.surroundings)).toMatchObject({ code: 0 });
const letIn = (ports = tried, target?: string): readonly string[] =>
  [from.stranger, from.host, from.pod].map((source) => wall.letIn(source, ports, target));

beforeAll(async () => {
  wall = await startFirewall();
  const files = [
    opened(anyonesService, [definePort('6443/tcp', 'x')]),
    opened(hostsService, [definePort('2379/tcp', 'x'), definePort('4789/udp', 'x')]),
    ...policies({ nodeNetwork: '10.77.0.0/24', podSubnet: '10.244.0.0/16' }),
  ];
  for (const each of files) await converge('dash', each, wall.surroundings);
  await run(sh`firewall-cmd --reload`);
}, 60_000);
afterAll(() => wall.end());

test('each is let in to what he may ask, now and after a reload', async () => {
  expect(letIn()[0]).toBe('22/tcp');
  expect(await converge('dash', openToAnyone(), wall.surroundings)).toHaveLength(1);
  const wished = ['22/tcp 6443/tcp', '22/tcp 6443/tcp 2379/tcp 4789/udp', tried];
  expect(letIn()).toEqual(wished);
  await run(sh`firewall-cmd --reload`);
  expect(letIn()).toEqual(wished);
  for (const shell of shells) expect(await converge(shell, openToAnyone(), wall.surroundings)).toEqual([]);
});

test('hosts and pods reach the pods of this host, nobody else does', () => {
  const all = '8080/tcp 53/udp';
  expect(letIn(all, to.pod)).toEqual(['', all, all]);
});

test('what is sent on to a pod, as a NodePort is, was never the firewall’s to keep out', async () => {
  await run(sh`iptables -t nat -A PREROUTING -p tcp --dport 30080 -j DNAT --to ${`${to.pod}:8080`}`);
  expect(letIn('30080/tcp 30081/tcp')[0]).toBe('30080/tcp');
});

test.each([
  ['of what is in force', sh`firewall-cmd --remove-service=konverge`],
  ['of what is kept', sh`firewall-cmd --permanent --remove-service=konverge`],
  ['by another default zone', sh`firewall-cmd --set-default-zone=work`],
])('a loss %s is mended', async (_, harm) => {
  await run(harm);
  expect(await converge('busybox sh', openToAnyone(), wall.surroundings)).toHaveLength(1);
  expect(await converge('dash', openToAnyone(), wall.surroundings)).toEqual([]);
});

test('while firewalld does not run, what is kept is enough', async () => {
  await run(sh`kill $(cat /run/firewalld.pid); while firewall-cmd --state; do sleep 0.1; done`);
  expect(await converge('dash', openToAnyone(), wall.surroundings)).toEqual([]);
  await run(sh`rm /etc/firewalld/zones/work.xml`);
  await expect(converge('dash', openToAnyone(), wall.surroundings)).rejects.toThrow('exit 252');
});
