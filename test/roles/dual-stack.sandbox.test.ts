import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { fakeHosts, host } from '../../entries/testing.ts';
import { parseNode } from '../../kube/api/nodes.ts';
import { calicoPorts, getRequiredMtu } from '../../kube/calico/network.ts';
import { buildInitConfig } from '../../kube/kubeadm/config.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { getAtPath } from '../../lib/core/objects.ts';
import { assumedFacts } from '../../lib/engine/offline.ts';
import { asKonvergeError, type Facts, type HostView, lines, type Step, sh, z } from '../../lib/index.ts';
import { listTrustedNetworks } from '../../roles/firewalld/rules.ts';
import { conflictMatcher } from '../../roles/hostname/hosts-file.ts';
import { ipv6Service } from '../../roles/ipv6-service/index.ts';
import { networkPreflight } from '../../roles/network-preflight/index.ts';
import { runningNetworkProbe } from '../../roles/network-preflight/probe.ts';
import { preflight } from '../../roles/preflight/index.ts';
import { acceptRouterAdvertisements, advertisementsProbe } from '../../roles/sysctl/router-advertisements.ts';
import { nodeFindings } from '../../roles/verify/cluster-state.ts';
import { kubeadmStateOutput, runsStateProbe } from '../support/kubernetes-hosts.ts';
import { emptyManifestOutput } from '../support/manifest-output.ts';
import { runOn, shells } from '../support/resource-harness.ts';

const single = { podSubnet: '10.244.0.0/16', serviceSubnet: '10.96.0.0/16' };
const dual = { podSubnet: '10.244.0.0/16,fd00:244::/56', serviceSubnet: '10.96.0.0/16,fd00:96::/112' };
const mn01: HostView = { ...host('mn01', '10.0.0.11', 'controlPlane'), ipv6Address: 'fd00::11' };
const wn01: HostView = { ...host('wn01', '10.0.1.21', 'workers'), ipv6Address: 'fd00::21' };

test.each<[string, string, string | undefined]>([
  ['10.244.0.0/16', '10.0.0.11', undefined],
  ['10.244.0.0/16,fd00:244::/56', '10.0.0.11,fd00::11', undefined],
  ['10.244.0.0/16,fd00:244::/64', '10.0.0.11,fd00::11', '80'],
  ['10.244.0.0/16,fd00:244::/112', '10.0.0.11,fd00::11', '120'],
])("kubeadm's configuration for %s has the node-ip %s and the IPv6 mask %s", (podSubnet, nodeIp, mask) => {
  const settings = z.object(clusterShape).parse({ ...single, podSubnet, version: '1.30.1', endpoint: 'api.test' });
  const text = buildInitConfig({ settings, machine: mn01, controlPlanes: [mn01] });
  const [init, cluster] = parseAllDocuments(text).map((document): unknown => document.toJS());
  expect(init).toMatchObject({
    localAPIEndpoint: { advertiseAddress: '10.0.0.11' },
    nodeRegistration: { kubeletExtraArgs: { 'node-ip': nodeIp } },
  });
  expect(cluster).toMatchObject({
    networking: { podSubnet },
    apiServer: { certSANs: ['api.test', 'mn01', ...nodeIp.split(',')] },
  });
  expect(getAtPath(cluster, ['controllerManager', 'extraArgs', 'node-cidr-mask-size-ipv6'])).toBe(mask);
});

test.each<[string, object, string]>([
  ['one network', { nodeNetwork: '10.0.0.0/16' }, '10.0.0.0/16'],
  ['auto', {}, '10.0.0.11/32 10.0.1.21/32 10.0.1.9/32'],
  ['groups', { trustedGroups: ['controlPlane'] }, '10.0.0.11/32'],
  [
    'a leaving neighbor',
    { trustedGroups: ['controlPlane'], trustedAddresses: ['10.0.0.10', 'fd00::9'] },
    '10.0.0.10/31',
  ],
  ['a family that is not listed', { ...dual, nodeNetwork: '10.0.0.0/16' }, '10.0.0.0/16 fd00::11/128 fd00::21/128'],
])('the firewall trusts, with %s: %j', (_, vars, expected) => {
  const inventory = [wn01, mn01, host('db', '10.0.1.9')];
  expect(listTrustedNetworks(inventory, { ...single, nodeNetwork: 'auto', ...vars }).join(' ')).toBe(expected);
});

test.each([
  [{ ...single, encapsulation: 'ipip', mode: 'Always' }, false, undefined],
  [{ ...single, encapsulation: 'ipip', mode: 'Always', mtu: 1480 }, false, 1500],
  [{ ...single, encapsulation: 'vxlan', mode: 'CrossSubnet', mtu: 1450 }, true, 1450],
  [{ ...dual, encapsulation: 'ipip', mode: 'Always' }, true, 1350],
  [{ ...dual, encapsulation: 'ipip', mode: 'Never' }, false, 1280],
] as const)('Calico with %j uses VXLAN: %s, and needs the MTU %s', (settings, hasVxlan, mtu) => {
  expect(calicoPorts({ ...settings, variant: 'plain' }).some(({ what }) => what === '4789/udp')).toBe(hasVxlan);
  expect(getRequiredMtu(settings)).toBe(mtu);
});

test("neither of a host's addresses conflicts with its entries in /etc/hosts", () => {
  const conflicts = conflictMatcher([mn01, { name: 'mn01', address: 'fd00::11' }], 'wn01');
  expect(['10.0.0.11 mn01', 'fd00::11 mn01', 'fd00::12 mn01', '::2 x'].map(conflicts)).toEqual([
    false,
    false,
    true,
    false,
  ]);
});

test.each([
  ['10.0.0.11 fd00::11', 0],
  ['10.0.0.11 fd00::12', 1],
])('verify compares the InternalIPs %s', (addresses, count) => {
  const nodes = [parseNode(`mn01|True|${addresses}|v1.30.1|{}|False|`) ?? []].flat();
  expect(nodeFindings(nodes, [mn01], '1.30.1')).toHaveLength(count);
});

const interfaces = (...addresses: string[]): Partial<Facts> => ({
  interfaces: [{ name: 'eth0', mac: undefined, addresses }],
});

/** Runs a role on mn01 or wn01, whose probes print `outputs`. A host without an output is unreachable. */
async function run(
  step: Step,
  on: string,
  outputs: Readonly<Record<string, string>>,
  hosts = [mn01, wn01],
  facts = interfaces('10.0.0.11/24', 'fd00::11/64'),
) {
  const fake = fakeHosts({ hosts, answer: (name) => outputs[name], facts: (name) => (name === on ? facts : {}) });
  const error = await fake.run(step, on).then(() => undefined, asKonvergeError);
  return {
    notes: fake.notes.join(),
    error: error && `${error.code} ${error.message} ${error.details.said} ${error.details.fix}`,
  };
}

const running = ({ podSubnet, serviceSubnet }: typeof single): string =>
  `podSubnet ${podSubnet}\nserviceSubnet ${serviceSubnet}\n`;

describe('preflight', () => {
  test.each<[string, typeof single, string, RegExp | undefined]>([
    ['the same subnets', dual, running(dual), undefined],
    [
      'routes of other networks',
      dual,
      'route fd00::/64 dev eth0\nroute fc00::/7 dev tun0\nroute default via fe80::1 dev eth0',
      undefined,
    ],
    [
      'an IPv6 route',
      dual,
      'route fd00:244:0:5::/64 dev eth1 proto ra',
      /podSubnet fd00:244::\/56 overlaps .* \(eth1\)/,
    ],
    ['an IPv6 host route', dual, 'route fd00:96::7 dev eth1', /serviceSubnet .* fd00:96::7\/128/],
    ['an IPv6 name server', dual, 'dns fd00:96::53', /name server fd00:96::53/],
    ['a dual-stack worker', dual, 'dual-stack yes', undefined],
    ['a dual-stack worker with single-stack vars', single, 'dual-stack yes', /^Refused .*restore the IPv6/],
    ['dual stack to single stack', single, running(dual), /^Refused .*single stack and dual stack/],
    [
      'a subnet left to its default',
      single,
      running({ ...single, podSubnet: '10.8.0.0/16' }),
      /set cluster.podSubnet: 10.8.0.0\/16,/,
    ],
  ])('%s', async (_, vars, output, expected) => {
    const { error } = await run(preflight(vars), 'mn01', { mn01: output }, [mn01]);
    expect(error ?? '').toMatch(expected ?? /^$/);
  });

  test('a host needs its IPv6 address only with dual stack', async () => {
    const check = async (vars: typeof single) =>
      (await run(preflight(vars), 'mn01', { mn01: '' }, [mn01], interfaces('10.0.0.11/24', 'fe80::1/64'))).error;
    expect(await check(dual)).toContain('fd00::11; its IPv6 addresses: none');
    expect(await check(single)).toBeUndefined();
  });

  test('names the DNS name of an address that the host lacks', async () => {
    const named = { ...mn01, dnsName: 'mn01.test' };
    const { error } = await run(preflight(single), 'mn01', { mn01: '' }, [named], interfaces('172.16.0.4/24'));
    expect(error).toMatch(/mn01\.test resolves.*172\.16\.0\.4/);
  });

  test.each([
    [1400, {}, 2, 'refused'],
    [1400, { mayUseOtherInterface: true }, 2, 'noted'],
    [1400, {}, 1, 'noted'],
    [1500, {}, 2, 'accepted'],
  ])('the MTU %i with %j among %i hosts is %s where 1500 is needed', async (mtu, more, count, expected) => {
    const step = preflight({ ...single, requirements: { minimumMtu: 1500, ...more } });
    const hosts = [mn01, { ...mn01, name: 'other', address: '10.0.0.99' }].slice(0, count);
    const { error, notes } = await run(step, 'mn01', { mn01: `mtu ${mtu} eth0` }, hosts);
    const isRefused = error?.includes('the MTU') === true;
    expect(isRefused ? 'refused' : notes.includes('calico.mtu') ? 'noted' : 'accepted').toBe(expected);
  });
});

describe('network-preflight', () => {
  const named = { ...wn01, dnsName: 'wn01.test' };
  test.each<[string, string | undefined, HostView, RegExp | undefined]>([
    ['no cluster', 'host 10.9.9.9 wn01', named, undefined],
    ['no control plane', undefined, named, undefined],
    ['single stack to dual stack', running(single), wn01, /^Refused .*single stack and dual stack/],
    ['the same answers', `${running(dual)}host 10.0.1.21 wn01\nhost fd00::21 wn01`, named, undefined],
    ['a new host', running(dual), named, undefined],
    ['another A record', `${running(dual)}host 10.0.1.20 wn01`, named, /10\.0\.1\.21.* address: '10\.0\.1\.20'/],
    ['another AAAA record', `${running(dual)}host fd00::20 wn01`, named, /ipv6Address: 'fd00::20'/],
    ['an address that was edited', `${running(dual)}host 10.0.1.20 wn01`, wn01, undefined],
  ])('%s', async (_, output, worker, expected) => {
    const outputs = { wn01: '', ...(output !== undefined && { mn01: output }) };
    const { error } = await run(networkPreflight(dual), 'wn01', outputs, [mn01, worker]);
    expect(error ?? '').toMatch(expected ?? /^$/);
  });

  test.each(shells)('reads the manifest and /etc/hosts: %s', async (shell) => {
    const flags = [
      'bind-address=127.0.0.1',
      `cluster-cidr=${dual.podSubnet}`,
      `service-cluster-ip-range=${dual.serviceSubnet}`,
    ];
    const setup = sh`mount -t tmpfs none /etc && mkdir -p /etc/kubernetes/manifests || exit 1
mount -t tmpfs none /var/lib && mkdir /var/lib/kubelet || exit 1
echo 'KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.11,fd00::11 --v=2"' >/var/lib/kubelet/kubeadm-flags.env
printf '    - --%s\n' ${flags} >/etc/kubernetes/manifests/kube-controller-manager.yaml
printf '%s\n' '::1 localhost' '# BEGIN cluster (konverge)' 'fd00::21 wn01' '# END cluster (konverge)' >/etc/hosts`;
    const { stdout } = await runOn(shell, lines(setup, runningNetworkProbe.script), { wrap: ['unshare', '--mount'] });
    const report = runningNetworkProbe.parse(stdout);
    expect(['podSubnet', 'serviceSubnet', 'dual-stack', 'host'].flatMap(report)).toEqual([
      ...Object.values(dual),
      'yes',
      'fd00::21 wn01',
    ]);
  });
});

test('the first healthy control-plane node creates the IPv6 Service', async () => {
  const fake = fakeHosts({
    hosts: [mn01, host('mn02', '10.0.0.22', 'controlPlane')],
    answer: (name, script) =>
      runsStateProbe(name, script) ? kubeadmStateOutput.controlPlane : emptyManifestOutput(script),
  });
  expect((await fake.run(ipv6Service({}), 'mn02')).appliedChanges).toEqual([]);
  expect((await fake.run(ipv6Service({}), 'mn01')).appliedChanges).toMatchObject([
    { name: 'manifest konverge-dns-ipv6' },
  ]);
});

describe('router advertisements', () => {
  test.each(shells)('stay accepted only on uplinks where the kernel processes them: %s', async (shell) => {
    const devices = {
      'eth0.7': 'fd00::1/64',
      managed: '2001:db8::1/64',
      noipv6: 'fe80::1/64',
      docker0: 'fd01::1/64',
      'vxlan-v6.calico': 'fd02::1/128',
    };
    const probe = advertisementsProbe({
      ...assumedFacts('debian', mn01),
      interfaces: Object.entries(devices).map(([name, address]) => ({ name, mac: undefined, addresses: [address] })),
    });
    const setup = sh`for name in ${Object.keys(devices)}; do ip link add "$name" type bridge && echo 1 >"/proc/sys/net/ipv6/conf/$name/accept_ra" || exit 1; done
echo 0 >/proc/sys/net/ipv6/conf/managed/accept_ra`;
    const { stdout } = await runOn(shell, lines(setup, probe.script), { wrap: ['unshare', '--net'] });
    expect(probe.parse(stdout)).toEqual(['eth0.7']);
  });

  test('the vars take precedence', () => {
    const settings = { 'net/ipv6/conf/eth1/accept_ra': 0 };
    expect(acceptRouterAdvertisements(['eth0.7', 'eth1'], settings).manages).toEqual({
      'sysctl net.ipv6.conf.eth0/7.accept_ra': '2',
    });
    expect(acceptRouterAdvertisements(['eth1'], settings).kind).toBe('absent');
  });
});
