import { expect, test } from 'vitest';
import { formatStatus } from '../../../commands/status/text.ts';
import type { Probe } from '../../../lib/index.ts';
import { checkDataPlane } from '../../../roles/verify/data-plane/check.ts';
import { type DataPlaneReport, diagnose } from '../../../roles/verify/data-plane/diagnose.ts';
import { planTests } from '../../../roles/verify/data-plane/plan.ts';
import { topologyProbe } from '../../../roles/verify/data-plane/topology.ts';
import { statusWith } from '../../commands/status/snapshot.ts';

const api = { address: '192.0.2.1', port: 6443 };
const names = (count: number) => Array.from({ length: count }, (_, i) => `n${i}`);
const dns = ['Pod|kube-system|coredns|n0|10.244.0.2|kube-dns|True|||', 'Service|kube-system|kube-dns|10.96.0.10|'];

function cluster(count: number, rows: readonly string[] = dns) {
  const nodes = names(count).map((name, i) => `Node|${name}|True|node-${i}|tunnel-${i}|`);
  return topologyProbe(api, count).parse(
    Buffer.from([...nodes, ...rows, 'ApiService|10.96.0.1', 'Domain|'].join('\n')),
  );
}

/** Diagnoses a cluster in which only the connections selected by `fails` fail. */
function diagnosis(
  topology: ReturnType<typeof cluster>,
  fails: (from: string, to: string) => boolean,
  route = '',
  forwards = true,
) {
  const tested = planTests(topology, names(topology.nodes.length)).map((plan) => {
    const addresses = ['10.96.0.1', ...plan.targets.map(({ address }) => address)];
    const connections = new Map(
      addresses.map((to) => [to, fails(plan.node.name, to) ? 'failed' : 'answered'] as const),
    );
    const routes = new Map(addresses.map((to) => [to, route]));
    return { plan, results: { fromNode: { connections, lookups: new Map() }, fromPod: undefined, forwards, routes } };
  });
  return diagnose(topology, tested);
}

test('only Ready pods with a network namespace of their own are used', () => {
  const { pods } = cluster(1, [
    'Pod|a|usable|n0|10.244.0.2||True|||',
    'Pod|a|not-ready|n0|10.244.0.3||False|||',
    'Pod|a|host-network|n0|192.0.2.1||True|true||',
    'Pod|a|sandboxed|n0|10.244.0.4||True||kata|',
    'Pod|a|terminating|n0|10.244.0.5||True|||2030-01-01T00:00:00Z',
  ]);
  expect(pods.map(({ name }) => name)).toEqual(['usable']);
});

test('a pod in a namespace with a policy is not chosen', () => {
  const topology = cluster(1, [
    'Pod|a|x|n0|10.244.0.2||True|||',
    'Pod|b|y|n0|10.244.0.3||True|||',
    'NetworkPolicy|a|deny',
  ]);
  expect(planTests(topology, ['n0'])[0]?.pod?.name).toBe('y');
});

test('nine nodes test all pairs, and 500 nodes test at most five addresses each', () => {
  expect(diagnosis(cluster(9), () => false).verified[0]).toContain('36 node pairs');
  const plans = planTests(cluster(500), names(500));
  expect(Math.max(...plans.map(({ targets }) => targets.length))).toBe(5);
  expect(new Set(plans.flatMap(({ targets }) => targets.map(({ node }) => node))).size).toBe(500);
});

test.each([
  ['10.244.0.0/26 via 192.0.2.1 dev tunl0 proto bird onlink', 'drops IPIP (IP protocol 4)'],
  ['10.244.0.0/24 via 10.244.0.0 dev flannel.1 onlink', 'drops VXLAN (UDP port 8472)'],
  ['10.244.0.0/24 via 192.0.2.1 dev eth0', 'drops directly routed pod traffic'],
  ['', 'has no route'],
])('the cause follows from the route %j', (route, cause) => {
  const { problems } = diagnosis(cluster(3), (from, to) => from === 'n2' && to === '10.244.0.2', route);
  expect(problems.map(({ message }) => message)).toEqual([expect.stringContaining(cause)]);
  expect(problems[0]?.message).toMatch(/^from n2: pod traffic to n0 /);
});

test('an outage of 500 nodes is grouped into a few lines', () => {
  const { problems } = diagnosis(cluster(500), (from, to) => to !== '10.96.0.1' && from !== 'n0', 'x dev tunl0');
  expect(problems.length).toBeLessThan(6);
  expect(problems.map(({ message }) => message)).toContainEqual(
    expect.stringContaining('n5 and 494 more: pod traffic to n0'),
  );
});

test.each([
  [
    'to and from a node',
    (from: string, to: string) => from === 'n3' || to === 'tunnel-3',
    /^from n3: pod traffic to n0, n1, n2 is dropped/,
    'n3',
  ],
  [
    'to a node',
    (from: string, to: string) => from !== 'n0' && to === '10.244.0.2',
    /^from n1, n2, n3: pod traffic to n0 /,
    'n0',
  ],
  [
    'to and from the node of a pod',
    (from: string, to: string) => (from === 'n0') !== (to === '10.244.0.2'),
    /^pod traffic between n0 and n1, n2, n3 is dropped/,
    'n0',
  ],
])('dropped traffic %s is one problem of that node', (_, fails, message, host) => {
  const { problems } = diagnosis(cluster(4), (from, to) => to !== '10.96.0.1' && fails(from, to), 'x dev tunl0');
  expect(problems).toMatchObject([{ message: expect.stringMatching(message), hosts: [host] }]);
});

test('a tunnel address that is closed to all nodes is skipped', () => {
  expect(diagnosis(cluster(3), (_, to) => to === 'tunnel-2')).toMatchObject({
    problems: [],
    skipped: [expect.stringContaining('tunnel address of n2')],
  });
});

test.each([
  [dns.slice(0, 1), true, 'the cluster has no name server: kube-system has no Service kube-dns'],
  [dns.slice(1), true, 'the cluster has no name server: no CoreDNS pod is Ready'],
  [dns, false, 'pod traffic is not forwarded on n0: net.ipv4.ip_forward is 0'],
])('reports a missing name server or disabled forwarding: %#', (rows, forwards, message) => {
  expect(diagnosis(cluster(1, rows), () => false, '', forwards).problems).toMatchObject([{ message }]);
});

test('no node is probed until a network plugin runs', async () => {
  const read = <T>(host: string, probe: Probe<T>) =>
    host === 'api'
      ? Promise.resolve(probe.parse(Buffer.from('Node|n0|False|192.0.2.1||')))
      : Promise.reject(new Error('unexpected probe'));
  const access = { controlPlane: 'api', api, nodes: ['n0'], read };
  expect(await checkDataPlane(access, { dataPlane: true, network: false })).toEqual({
    problems: [],
    verified: [],
    skipped: ['the data plane: no network plugin is running'],
  });
});

test('status does not call a cluster healthy if a test was skipped, and warns if nothing else showed that it works', async () => {
  const value = { problems: [], verified: [], skipped: ['x: why'] };
  const headline = async (report: DataPlaneReport) =>
    formatStatus(await statusWith({ dataPlane: { value: report } }), (_, text) => text).split('\n')[0];
  expect(await headline({ ...value, skipped: [] })).toBe('kubernetes: healthy');
  expect(await headline(value)).toBe('kubernetes: no fault found, 1 check skipped');
  const unverified = { ...value, unverified: [{ message: 'no test', fix: 'allow it' }] };
  expect(await headline(unverified)).toBe('kubernetes: 1 warning');
  expect((await statusWith({ dataPlane: { value: unverified } })).exitCode).toBe(5);
});

test('status reports a problem as an error and a skipped test as a note', async () => {
  const value = { problems: [{ message: 'dropped', fix: 'allow it' }], verified: ['DNS'], skipped: ['x: why'] };
  expect(await statusWith({ dataPlane: { value } })).toMatchObject({
    exitCode: 2,
    dataPlane: { problems: ['dropped'], verified: ['DNS'], skipped: ['x: why'] },
    findings: [
      { severity: 'error', message: 'dropped', mend: 'allow it' },
      { severity: 'note', message: 'skipped x: why' },
    ],
  });
  expect((await statusWith({ dataPlane: { value: { ...value, problems: [] } } })).exitCode).toBe(0);
});

test('a dual-stack cluster without IPv6 addresses names the Nodes, the pods and the missing Service', async () => {
  const rows = ['Node|n0|True|192.0.2.1||', ...dns, 'Pod|a|ipv4-only|n0|10.244.0.3||True|||', 'ApiService|10.96.0.1'];
  const read = <T>(host: string, probe: Probe<T>) =>
    Promise.resolve(probe.parse(Buffer.from(host === 'api' ? rows.join('\n') : '')));
  const settings = { dataPlane: true, network: true, dualStack: true };
  const { problems } = await checkDataPlane({ controlPlane: 'api', api, nodes: ['n0'], read }, settings);
  expect(problems.map(({ message }) => message).filter((message) => message.includes('IPv6'))).toEqual([
    expect.stringMatching(/Nodes .*: n0$/),
    expect.stringMatching(/pods .*: kube-system\/coredns$/),
    expect.stringContaining('konverge-dns-ipv6'),
  ]);
});

test.each([
  [30, true],
  [31, false],
])('with one selected host of %d, the pods of all namespaces are listed: %s', async (clusterSize, listsAll) => {
  const scripts: string[] = [];
  async function read<T>(_host: string, probe: Probe<T>) {
    scripts.push(probe.script.text);
    return probe.parse(Buffer.from(''));
  }
  const access = { controlPlane: 'api', api, nodes: ['n0'], clusterSize, read };
  await checkDataPlane(access, { dataPlane: true, network: false });
  expect(scripts.join().includes('--all-namespaces')).toBe(listsAll);
});
