import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { checkCluster } from '../../../cluster/checks/index.ts';
import { clusterVars } from '../../../cluster/schema/index.ts';
import { detectAnsibleInventory } from '../../../lib/ansible/from-ansible.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { loadInventory } from '../../../lib/inventory/load.ts';
import { baseVars, createInventoryFolder, loadProblems, rejectionMessage } from '../../support/inventory.ts';

// What is wrong with the addresses of hosts is told once, with the file that has them. The cluster is in 192.168.10.0/24.

afterEach(() => vi.restoreAllMocks());

async function told(lines: readonly string[]): Promise<readonly string[]> {
  const inventory = `[kube_control_plane]\n${lines.join('\n')}\n[kube_node]\n`;
  const folder = createInventoryFolder({
    '/own/all.yaml': baseVars.replace('typhaReplicas: 3', 'typhaReplicas: 1'),
    '/hosts.ini': inventory,
  });
  vi.spyOn(process, 'cwd').mockReturnValue(folder);
  const load = async () => {
    const own = { groups: { controlPlane: [], workers: [] }, vars: groupVars('own', clusterVars, checkCluster) };
    const definition = detectAnsibleInventory(join(folder, 'hosts.ini'), own);
    return loadInventory(definition, { file: join(folder, 'hosts.ts'), cwd: folder });
  };
  return (await rejectionMessage(load()))
    .split('\n')
    .slice(1)
    .map((line) => line.trim());
}
const hosts = (count: number, of: (i: number) => string): readonly string[] =>
  Array.from({ length: count }, (_, i) => of(i + 1));

const inside =
  'fix: write the address inside the cluster: address in hosts.ts, ip=… in an Ansible inventory; or mend cluster.nodeNetwork';
const named =
  "fix: name it, and say the address beside the name: address: '…' in hosts.ts, NAME ansible_host=… in an Ansible inventory";

describe('one mistake, one problem', () => {
  it.each([
    [
      'reached from outside, no ip',
      hosts(3, (i) => `n${i} ansible_host=203.0.113.${i}`),
      'hosts.ini  3 hosts have an address that is not in cluster.nodeNetwork 192.168.10.0/24: n1 203.0.113.1, n2 203.0.113.2, n3 203.0.113.3',
      inside,
    ],
    [
      'many of them',
      hosts(7, (i) => `n${i} ansible_host=203.0.113.${i}`),
      'hosts.ini  7 hosts have an address that is not in cluster.nodeNetwork 192.168.10.0/24: n1 203.0.113.1, n2 203.0.113.2, n3 203.0.113.3, n4 203.0.113.4 and 3 more',
      inside,
    ],
    [
      'one of them',
      ['n1 ip=192.168.10.1', 'n2 ansible_host=203.0.113.2', 'n3 ip=192.168.10.3'],
      'hosts.ini:3:1  203.0.113.2 is not in cluster.nodeNetwork 192.168.10.0/24 (n2)',
      inside,
    ],
    [
      'no address at all',
      hosts(3, (i) => `n${i}`),
      'hosts.ini  3 hosts have an address that is no IPv4 address: n1 n1, n2 n2, n3 n3',
      inside,
    ],
    ['names that only DNS knows', ['n1 ansible_host=n1.lan'], 'hosts.ini:2:1  n1.lan is no IPv4 address (n1)', inside],
    [
      'an address as the name',
      ['192.168.10.5'],
      "hosts.ini:2:1  192.168.10.5 is an address, which would become the machine's host name",
      named,
    ],
    [
      'addresses as names',
      hosts(3, (i) => `192.168.10.${i}`),
      "hosts.ini:2:1  192.168.10.1 is an address, which would become the machine's host name, and so are 2 more names",
      named,
    ],
    [
      'an address of IPv6 as the name',
      ['2001:db8::1 ip=192.168.10.1'],
      "hosts.ini:2:1  2001:db8::1 is an address, which would become the machine's host name",
      named,
    ],
  ])('%s', async (_, lines, problem, fix) => {
    expect(await told(lines)).toEqual([problem, fix]);
  });
});

it('in hosts.ts too', async () => {
  const own = { '192.168.10.11': { address: '192.168.10.11' } };
  const groups = { controlPlane: ['192.168.10.11'], workers: [] };
  expect((await loadProblems({ hosts: own, groups })).join('\n')).toMatch(
    /^hosts\.ts {2}192\.168\.10\.11 is an address/m,
  );
});
