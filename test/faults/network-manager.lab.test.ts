/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [roles/sysctl]
proves:
  Hosts with NetworkManager: hosts without a cluster
*/

import { beforeAll, expect, it, vi } from 'vitest';
import { resetHosts, run } from '../e2e/cluster.ts';
import { changed, ssh } from '../e2e/site.ts';

/** A host of the RHEL stub, whose NetworkManager writes /etc/resolv.conf. The operator has added a name server by hand. */

const shape = { controlPlane: ['xn01'] } as const;
const onHost = (command: string): string => ssh('xn01', command);
const readState = (device: string): string => onHost(`nmcli -g GENERAL.STATE device show ${device}`);
const readServers = (): string => onHost("sed -n 's/^nameserver //p' /etc/resolv.conf | xargs");
const patience = { timeout: 20_000 };
const runRole = () => changed(run(shape, 'site', '--tags', 'sysctl'));

beforeAll(() => {
  vi.stubEnv('KONVERGE_LAB_SYSTEMS', 'el9');
  resetHosts(shape);
  onHost(`set -e
umount /etc/resolv.conf
ip link add lan0 type veth peer name veth-switch
ip link add cali0 type veth peer name veth-pod
nmcli connection add type ethernet ifname lan0 con-name lan ipv6.method disabled ipv4.addresses 10.77.9.1/24 \\
  ipv4.method manual ipv4.dns 127.0.0.2
ip link set veth-switch up
nmcli connection up lan
echo nameserver 127.0.0.3 >>/etc/resolv.conf`);
});

it("NetworkManager stops managing the pod network's interfaces, and keeps its connection and the name servers", async () => {
  expect(readState('cali0')).not.toContain('unmanaged');

  expect(runRole()).toContain('xn01 sysctl service NetworkManager');

  await expect.poll(() => readState('cali0'), patience).toContain('unmanaged');
  expect(readState('lan0')).toContain('(connected)');
  expect(readServers()).toBe('127.0.0.2 127.0.0.3');
  expect(runRole()).toEqual([]);
});

it("the unit's own reload would have removed the name server", async () => {
  onHost('systemctl reload NetworkManager');
  await expect.poll(readServers, patience).toBe('127.0.0.2');
});
