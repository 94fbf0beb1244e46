import { describe, expect, test } from 'vitest';
import { checkCluster } from '../../../cluster/checks/index.ts';
import { servesBundle } from '../../../cluster/core/topology.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import type { Lookup } from '../../../lib/inventory/resolve-names.ts';
import { createInventoryFolder, type Hosts, loadFromFolder, rejectionMessage } from '../../support/inventory.ts';

const dualStack = "podSubnet: [10.244.0.0/16, 'fd00:10:244::/56'], serviceSubnet: '10.96.0.0/16,fd00:10:96::/112'";
const twoHosts: Hosts = {
  cp1: { address: '192.168.1.11', ipv6Address: 'fd00:1::11' },
  wn1: { address: '172.20.0.21', ipv6Address: 'FD00:2:0::21' },
};

interface Setup {
  /** The content of the flow map `cluster`. */
  readonly cluster?: string;
  readonly vars?: string;
  readonly hosts?: Hosts;
  /** The stub resolver's answers by `NAME FAMILY`: addresses, or an error code. */
  readonly dns?: Readonly<Record<string, readonly string[] | string>>;
  readonly offline?: boolean;
  readonly asked?: string[];
}

function load({ cluster, vars = '', hosts, dns = {}, offline = false, asked = [] }: Setup) {
  const lookup: Lookup = (name, family) => {
    asked.push(name);
    const answer = dns[`${name} ${family}`] ?? 'ENOTFOUND';
    return typeof answer === 'string'
      ? Promise.reject(Object.assign(new Error(answer), { code: answer }))
      : Promise.resolve(answer);
  };
  const all = `versions: { kubernetes: 1.34.3 }\nchrony: { pools: [pool.test] }\n${cluster === undefined ? '' : `cluster: { ${cluster} }`}\n${vars}`;
  const entries = { ...twoHosts, ...hosts };
  const groups = { controlPlane: ['cp1'], workers: Object.keys(entries).filter((name) => name.startsWith('wn')) };
  const definition = { vars: groupVars('group_vars', clusterVars, checkCluster), hosts: entries, groups };
  return loadFromFolder(createInventoryFolder({ 'all.yaml': all }), definition, { lookup, offline });
}

const worker = (address: string, ipv6Address?: string): Hosts => ({
  wn1: { address, ...(ipv6Address !== undefined && { ipv6Address }) },
});
const subnets = (pods: string, services = 'fd00:10:96::/112'): string =>
  `podSubnet: [10.244.0.0/16, '${pods}'], serviceSubnet: [10.96.0.0/16, '${services}']`;
const flags = (text: string): string => `kubeadm: { controllerManagerExtraArgs: { ${text} } }`;

test.each<[string, Setup, object]>([
  ['no cluster vars', {}, { nodeNetwork: 'auto', podSubnet: '10.244.0.0/16', serviceSubnet: '10.96.0.0/16' }],
  [
    'a list',
    { cluster: 'nodeNetwork: [192.168.1.0/24, 172.20.0.0/24]' },
    { nodeNetwork: '192.168.1.0/24,172.20.0.0/24' },
  ],
  ['hosts on both sides of the subnets', { hosts: { cp1: { address: '10.10.0.1' }, ...worker('10.250.0.1') } }, {}],
  ['dual stack', { cluster: dualStack }, { podSubnet: '10.244.0.0/16,fd00:10:244::/56' }],
  ['another notation', { cluster: subnets('FD00:0010:0::/64') }, { podSubnet: '10.244.0.0/16,fd00:10::/64' }],
  ['a small IPv6 pod subnet', { cluster: subnets('fd00:10::/112') }, {}],
  ['a large IPv6 pod subnet', { cluster: subnets('fd10::/32') }, {}],
  ['only IPv6 networks listed', { cluster: `${dualStack}, nodeNetwork: 'fd00::/30'` }, {}],
  [
    'a mask for each family',
    { cluster: dualStack, vars: flags("node-cidr-mask-size-ipv4: '25', node-cidr-mask-size-ipv6: '72'") },
    {},
  ],
  ['an unused IPv6 address twice', { hosts: worker('10.0.0.1', 'fd00:1::11') }, {}],
])('accepts %s', async (_, setup, cluster) => {
  expect((await load(setup)).hosts[0]?.vars.cluster).toMatchObject(cluster);
});

test.each<[Setup, string]>([
  [{ hosts: worker('10.244.3.4') }, 'cluster.podSubnet: 10.244.0.0/16 contains the address of a host: wn1'],
  [{ hosts: worker('10.96.0.4') }, 'cluster.serviceSubnet: 10.96.0.0/16 contains the address of a host: wn1'],
  [{ cluster: 'endpoint: { vip: 10.96.0.9 }' }, '10.96.0.9 is in cluster.serviceSubnet'],
  [{ hosts: worker('127.0.0.1') }, 'reserved range 127.0.0.0/8'],
  [{ hosts: worker('10.0.0.256') }, '10.0.0.256 is not a valid IPv4 address'],
  [{ hosts: worker('fd00::1') }, 'set address to the IPv4 address'],
  [{ hosts: worker('10.0.0.1', 'fd00::1/64') }, "ipv6Address 'fd00::1/64'"],
  [{ cluster: 'nodeNetwork: [192.168.1.0/24, 172.21.0.0/24]' }, '172.20.0.21 is not in cluster.nodeNetwork'],
  [{ cluster: 'nodeNetwork: [192.168.1.0/24, 172.20.0.0/24, 10.0.0.0/9]' }, 'overlaps with nodeNetwork 10.0.0.0/9'],
  [{ cluster: 'nodeNetwork: [192.168.1.0/24, 172.20.0.21/24]' }, 'write 172.20.0.0/24'],
  [{ cluster: 'nodeNetwork: [auto, 192.168.1.0/24]' }, "'auto' is not a valid IPv4 network"],
  [{ cluster: 'nodeNetwork: []' }, 'cluster.nodeNetwork: is empty'],
  [{ cluster: "podSubnet: 'fd00:10::/56'" }, 'IPv6-only'],
  [{ cluster: "podSubnet: ['fd00:10::/56', 10.244.0.0/16]" }, 'write the IPv4 network first'],
  [{ cluster: 'podSubnet: [10.244.0.0/16, 10.245.0.0/16]' }, 'same IP family'],
  [{ cluster: "podSubnet: [10.244.0.0/16, 'fd00:10::/56']" }, 'cluster.serviceSubnet: has no IPv6 network'],
  [{ cluster: "serviceSubnet: [10.96.0.0/16, 'fd00:10::/112']" }, 'cluster.podSubnet: has no IPv6 network'],
  [{ cluster: subnets('fd00:10::g/56') }, 'not a valid IPv6 network'],
  [{ cluster: subnets('fd00:10::/56', 'fd00:11::/64') }, '/108 to /124'],
  [{ cluster: subnets('fd00:10::/56', 'fd00:10::/112') }, 'overlaps with serviceSubnet fd00:10::/112'],
  [{ cluster: subnets('fd00:10::/120') }, 'has room for 1 node with'],
  [{ cluster: subnets('fe80::/56') }, 'reserved range fe80::/10'],
  [{ cluster: subnets('fd00:2::/56') }, 'contains the address of a host: wn1 fd00:2::21'],
  [{ cluster: dualStack, hosts: worker('10.0.0.1') }, 'these nodes have no IPv6 address: wn1'],
  [{ cluster: dualStack, hosts: worker('10.0.0.1', 'fd00:1:0::11') }, 'the same address fd00:1::11'],
  [{ cluster: dualStack, hosts: worker('10.0.0.1', 'fe80::1') }, 'reserved range fe80::/10'],
  [{ cluster: `${dualStack}, nodeNetwork: 'fd00:1::/64'` }, 'fd00:2::21 is not in cluster.nodeNetwork'],
  [{ cluster: dualStack, vars: flags("node-cidr-mask-size: '25'") }, 'set node-cidr-mask-size-ipv4'],
  [{ cluster: dualStack, vars: flags("node-cidr-mask-size-ipv6: '80'") }, 'larger than kubeadm allows'],
  [{ cluster: dualStack, vars: flags("node-cidr-mask-size-ipv6: '200'") }, 'not a valid node mask size'],
  [{ cluster: dualStack, vars: 'sysctl: { net/ipv6/conf/all/disable_ipv6: 1 }' }, 'disables IPv6'],
  [{ cluster: dualStack, vars: 'sysctl: { net.ipv6.conf.all.forwarding: 0 }' }, 'must be 1 for IPv6'],
  [{ cluster: dualStack, vars: 'calico: { mtu: 1200 }' }, 'calico.mtu: 1200 is too small'],
])('refuses %j', async (setup, message) => {
  expect(await rejectionMessage(load(setup))).toContain(message);
});

test.each<[Setup, string, boolean]>([
  [{ cluster: 'nodeNetwork: [192.168.1.0/24, 172.20.0.0/24]', vars: 'calico: { mode: Never }' }, 'calico.mode', true],
  [
    {
      cluster: 'nodeNetwork: [192.168.1.0/24, 172.20.0.0/24]',
      hosts: worker('192.168.1.2'),
      vars: 'calico: { mode: Never }',
    },
    'calico.mode',
    false,
  ],
  [{ vars: 'calico: { autodetection: cidr=192.168.1.0/24 }' }, 'calico.autodetection', true],
  [{ vars: "calico: { autodetection: 'cidr=192.168.1.0/24,172.20.0.0/16' }" }, 'calico.autodetection', false],
])('%j has a note on %s: %s', async (setup, path, hasNote) => {
  expect((await load(setup)).notes.some((note) => note.includes(path))).toBe(hasNote);
});

describe('hosts named by DNS', () => {
  const hosts = worker('wn1.example.test');
  const answers = (ipv4: readonly string[] | string, ipv6: readonly string[] | string = 'ENODATA') => ({
    'wn1.example.test IPv4': ipv4,
    'wn1.example.test IPv6': ipv6,
  });

  test('roles get the addresses, and SSH keeps the name', async () => {
    const dns = answers(['127.0.1.1', '10.0.0.5', '10.0.0.5'], ['fe80::5', 'fd00:0::5']);
    expect((await load({ cluster: dualStack, hosts, dns })).hosts[1]).toMatchObject({
      address: '10.0.0.5',
      ipv6Address: 'fd00::5',
      dnsName: 'wn1.example.test',
      ssh: { host: 'wn1.example.test' },
    });
  });

  test('ssh.host and ipv6Address take precedence', async () => {
    const entry = { address: 'wn1.example.test', ipv6Address: 'fd00::9', ssh: { host: 'outside.test' } };
    const loaded = await load({ cluster: dualStack, hosts: { wn1: entry }, dns: answers(['10.0.0.5'], ['fd00::5']) });
    expect(loaded.hosts[1]).toMatchObject({ ...entry, address: '10.0.0.5' });
  });

  test('a host still serves the bundle whose URL has its name', async () => {
    const setup = { vars: 'mirror: http://wn1.example.test:5080', hosts, dns: answers(['10.0.0.5']) };
    expect((await load(setup)).hosts.map(servesBundle)).toEqual([false, true]);
  });

  test('a host outside the cluster keeps its name', async () => {
    const asked: string[] = [];
    const loaded = await load({ vars: 'nonClusterHosts: ignore', hosts: { db: { address: 'alias' } }, asked });
    expect([loaded.hosts[2]?.address, asked]).toEqual(['alias', []]);
  });

  test.each<[Setup, string]>([
    [{ dns: answers('ENOTFOUND') }, 'IPv4 address on this machine (ENOTFOUND)'],
    [{ dns: answers(['10.0.0.6', '10.0.0.5']), offline: true }, 'several IPv4 addresses: 10.0.0.5, 10.0.0.6'],
    [{ dns: answers(['127.0.1.1']) }, 'resolves to 127.0.1.1'],
    [{ dns: answers(['192.168.1.11']) }, 'the same address 192.168.1.11'],
    [{ dns: answers(['10.244.0.5']) }, 'contains the address of a host'],
    [{ dns: answers(['10.0.0.5']), cluster: 'nodeNetwork: 192.168.1.0/24' }, '10.0.0.5 is not in cluster.nodeNetwork'],
    [{ dns: answers(['10.0.0.5']), cluster: dualStack }, 'set ipv6Address'],
  ])('refuses %j', async (setup, message) => {
    expect(await rejectionMessage(load({ hosts, ...setup }))).toContain(message);
  });

  test('without a name server, validation stops asking and still finds other problems', async () => {
    const names = Array.from({ length: 20 }, (_, i) => `wn${i}`);
    const asked: string[] = [];
    const setup = {
      cluster: `${dualStack}, nodeNetwork: 192.168.1.0/24`,
      hosts: Object.fromEntries(names.map((name) => [name, { address: `${name}.test` }])),
      dns: Object.fromEntries(
        names.flatMap((name) => ['IPv4', 'IPv6'].map((family) => [`${name}.test ${family}`, 'EAI_AGAIN'])),
      ),
      offline: true,
    };
    const loaded = await load({ ...setup, asked });
    expect(asked.length).toBeLessThan(10);
    expect(loaded.notes.join()).toContain('EAI_AGAIN');
    expect(loaded.hosts[1]).toMatchObject({ address: '198.18.0.2', ipv6Address: '2001:db8::2', dnsName: 'wn1.test' });
    expect(await rejectionMessage(load({ ...setup, vars: 'calico: { mtu: 1200 }' }))).toContain('calico.mtu');
  });
});
