import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { checkCluster } from '../../../cluster/checks/index.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { kubernetesHooks } from '../../../commands/hooks.ts';
import { detectAnsibleInventory } from '../../../lib/ansible/from-ansible.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { loadInventory } from '../../../lib/inventory/load.ts';
import {
  baseVars,
  createInventoryFolder,
  loadFixture,
  loadProblems,
  noDns,
  rejectionMessage,
} from '../../support/inventory.ts';

// The node network is 192.168.10.0/24.

afterEach(() => vi.restoreAllMocks());

async function listProblems(lines: readonly string[]): Promise<readonly string[]> {
  const inventory = `[kube_control_plane]\n${lines.join('\n')}\n[kube_node]\n`;
  const folder = createInventoryFolder({
    '/own/all.yaml': baseVars.replace('typhaReplicas: 3', 'typhaReplicas: 1'),
    '/hosts.ini': inventory,
  });
  vi.spyOn(process, 'cwd').mockReturnValue(folder);
  const load = async () => {
    const project = { groups: { controlPlane: [], workers: [] }, vars: groupVars('own', clusterVars, checkCluster) };
    const definition = detectAnsibleInventory(join(folder, 'hosts.ini'), project, [], kubernetesHooks.conventions);
    return loadInventory(definition, { file: join(folder, 'hosts.ts'), cwd: folder, lookup: noDns });
  };
  return (await rejectionMessage(load()))
    .split('\n')
    .slice(1)
    .map((line) => line.trim());
}
const hosts = (count: number, line: (i: number) => string): readonly string[] =>
  Array.from({ length: count }, (_, i) => line(i + 1));

const addressFix = expect.stringMatching(/^fix: .*address in hosts\.ts, ip=….*cluster\.nodeNetwork$/);
const lookupFix = expect.stringMatching(/^fix: .*DNS record.*address in hosts\.ts, ip=…/);
const nameFix =
  "fix: give the host a name and set its address separately: address: '…' in hosts.ts, NAME ansible_host=… in an Ansible inventory";

describe('invalid host addresses', () => {
  it.each([
    [
      'public addresses without ip',
      hosts(3, (i) => `n${i} ansible_host=203.0.113.${i}`),
      'hosts.ini  3 hosts have an address that is not in cluster.nodeNetwork 192.168.10.0/24: n1 203.0.113.1, n2 203.0.113.2, n3 203.0.113.3',
      addressFix,
    ],
    [
      'many addresses outside the node network',
      hosts(7, (i) => `n${i} ansible_host=203.0.113.${i}`),
      'hosts.ini  7 hosts have an address that is not in cluster.nodeNetwork 192.168.10.0/24: n1 203.0.113.1, n2 203.0.113.2, n3 203.0.113.3, n4 203.0.113.4 and 3 more',
      addressFix,
    ],
    [
      'one address outside the node network',
      ['n1 ip=192.168.10.1', 'n2 ansible_host=203.0.113.2', 'n3 ip=192.168.10.3'],
      'hosts.ini:3:1  203.0.113.2 is not in cluster.nodeNetwork 192.168.10.0/24 (n2)',
      addressFix,
    ],
    [
      'hosts without addresses',
      hosts(3, (i) => `n${i}`),
      'hosts.ini  3 names do not resolve to an IPv4 address on this machine (ENOTFOUND): n1, n2, n3',
      lookupFix,
    ],
    [
      'a DNS name that does not resolve',
      ['n1 ansible_host=n1.lan'],
      'hosts.ini:2:1  n1.lan does not resolve to an IPv4 address on this machine (ENOTFOUND) (n1)',
      lookupFix,
    ],
    [
      'an address as the name',
      ['192.168.10.5'],
      "hosts.ini:2:1  the address 192.168.10.5 is used as a host name, which would become the machine's hostname (192.168.10.5)",
      nameFix,
    ],
    [
      'addresses as names',
      hosts(3, (i) => `192.168.10.${i}`),
      "hosts.ini:2:1  the address 192.168.10.1 and 2 more are used as a host name, which would become the machine's hostname (192.168.10.1)",
      nameFix,
    ],
    [
      'an IPv6 address as the name',
      ['2001:db8::1 ip=192.168.10.1'],
      "hosts.ini:2:1  the address 2001:db8::1 is used as a host name, which would become the machine's hostname (2001:db8::1)",
      nameFix,
    ],
  ])('reports one problem for %s', async (_, lines, problem, fix) => {
    expect(await listProblems(lines)).toEqual([problem, fix]);
  });
});

it('rejects an address as a host name in hosts.ts', async () => {
  const entries = { '192.168.10.11': { address: '192.168.10.11' } };
  const groups = { controlPlane: ['192.168.10.11'], workers: [] };
  expect((await loadProblems({ hosts: entries, groups })).join('\n')).toMatch(
    /^hosts\.ts {2}the address 192\.168\.10\.11 is used as a host name/m,
  );
});

it.each(['web_01', 'WEB01', '192.168.10.12'])('accepts the name %s only outside the cluster', async (name) => {
  const entries = { cp1: { address: '192.168.10.11' }, [name]: { address: '192.168.10.12' } };
  const files = { 'all.yaml': `${baseVars}nonClusterHosts: ignore\n` };
  const load = (workers: string[]) =>
    loadFixture({ files, hosts: entries, groups: { controlPlane: ['cp1'], workers } });
  expect((await load([])).hosts[1]?.name).toBe(name);
  await expect(load([name])).rejects.toThrow(/is not a valid host name|is used as a host name/);
});
