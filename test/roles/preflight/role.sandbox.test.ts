import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { calicoPorts } from '../../../kube/calico/network.ts';
import { type NodeRoles, type Port, requiredPorts } from '../../../kube/ports.ts';
import { asKonvergeError, type Facts, type KonvergeError, type Step } from '../../../lib/index.ts';
import { preflight } from '../../../roles/preflight/index.ts';
import { preflightSettings } from '../../../roles/preflight/vars.ts';
import { answerByName, type ProbeOutputs } from '../../support/named-probes.ts';
import { workerRoles } from '../../support/node-roles.ts';
import { inventory } from '../../support/two-hosts.ts';

const subnets = { podSubnet: '10.244.0.0/16', serviceSubnet: '10.96.0.0/16' };
const ports = (roles: Partial<NodeRoles>): Port[] => [...requiredPorts({ ...workerRoles, ...roles })];
const cluster = {
  ...subnets,
  controlPlane: true,
  vip: '10.0.0.240',
  ports: ports({ controlPlane: true, etcd: true, network: calicoPorts({ encapsulation: 'ipip', variant: 'typha' }) }),
};

/** Returns a kubelet client certificate as the probe prints it. */
function createNodeCertificate(node: string): string {
  const subject = `/O=system:nodes/CN=system:node:${node}`;
  const result = execFileSync(
    'openssl',
    [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-subj',
      subject,
      '-keyout',
      '/dev/null',
    ],
    { stdio: ['ignore', 'pipe', 'ignore'] },
  );
  return result.toString().replace(/^(?=.)/gm, 'cert ');
}

const cleanOutput = `listen tcp LISTEN 0 128 0.0.0.0:22 0.0.0.0:* users:(("sshd",pid=66,fd=3))
route default via 10.0.0.1 dev eth0
route 10.0.0.0/24 dev eth0 proto kernel scope link src 10.0.0.11
dns 10.0.0.1
free /var/lib/containerd /dev/sda1 100000000 1 90000000 1% /
free /var/lib/kubelet /dev/sda1 100000000 1 90000000 1% /
vip no
`;
const other: Partial<Facts> = {
  machineId: 'f'.repeat(32),
  interfaces: [{ name: 'eth0', mac: '02:00:00:00:00:02', addresses: ['10.0.0.21/24'] }],
};

interface Scenario {
  readonly facts?: Partial<Facts>;
  /** The probe output of mn01, or a function that selects it by script. */
  readonly answer: string | ProbeOutputs;
  /** The facts of wn01. It is unreachable if they are unset. */
  readonly other?: Partial<Facts>;
}

interface RunResult {
  readonly output: readonly string[];
  readonly notes: readonly string[];
  readonly error: KonvergeError | undefined;
}

async function run(step: Step, { answer, facts = {}, other: otherFacts }: Scenario): Promise<RunResult> {
  const outputs =
    typeof answer === 'string' ? { preflight: answer, 'delayed-ping': answer, 'has-address': 'no' } : answer;
  const result = fakeHosts({
    hosts: inventory,
    answer: answerByName(outputs, otherFacts === undefined ? ['wn01'] : []),
    facts: (name) => (name === 'wn01' ? otherFacts : facts) ?? {},
  });
  const error = await result.run(step, 'mn01').then(() => undefined, asKonvergeError);
  return { output: result.said(), notes: result.notes, error };
}
const runPreflight = (answer: Scenario['answer'], overrides: Partial<Scenario> = {}): Promise<RunResult> =>
  run(preflight(cluster), { answer, other, ...overrides });

test('accepts a fresh host and a node of a running cluster', async () => {
  expect(await runPreflight(cleanOutput)).toEqual({ output: [], notes: [], error: undefined });
  const running = `${cleanOutput}listen tcp LISTEN 0 4096 *:6443 *:* users:(("kube-apiserver",pid=1,fd=3))
listen tcp LISTEN 0 4096 127.0.0.1:10257 0.0.0.0:* users:(("kube-controller",pid=2,fd=3))
listen tcp LISTEN 0 4096 *:8443 *:* users:(("haproxy",pid=4,fd=6),("haproxy",pid=3,fd=6))
listen udp UNCONN 0 0 0.0.0.0:6443 0.0.0.0:* users:(("other",pid=9,fd=1))
route blackhole 10.244.1.0/26 proto bird
route 10.244.2.0/26 via 10.0.0.21 dev tunl0 proto bird onlink
route 10.244.1.5 dev cali123 scope link
route 10.244.3.0/24 via 10.244.3.0 dev flannel.1 onlink
`;
  expect((await runPreflight(running.replace('vip no', 'vip yes'), { facts: holdsVip })).error).toBeUndefined();
});

const holdsVip: Partial<Facts> = {
  interfaces: [{ name: 'eth0', mac: '02:00:00:00:00:01', addresses: ['10.0.0.11/24', '10.0.0.240/32'] }],
};

test.each<[string, string, Partial<Facts>, string]>([
  ['too few CPUs', cleanOutput, { cpus: 1 }, 'the host has 1 CPU, but needs 2'],
  ['too little memory', cleanOutput, { memory: 1024 }, 'the host has 1024 MiB of memory, but needs 1700'],
  ['too little disk space', `${cleanOutput}free /x y 1 1 1048576 1% /`, {}, '/x has 1024 MiB free, but needs 8192'],
  [
    'an old Ubuntu',
    cleanOutput,
    { os: { family: 'debian', id: 'ubuntu', version: '20.04', major: 20, codename: 'focal' } },
    'ubuntu 20.04 is too old',
  ],
  [
    // Its systemctl has no --timestamp, so the first service probe would fail.
    'an old RHEL-family release',
    cleanOutput,
    { os: { family: 'rhel', id: 'rocky', version: '8.10', major: 8, codename: undefined } },
    'rocky 8.10 is too old',
  ],
  [
    'an old release of an unknown distribution',
    cleanOutput,
    { os: { family: 'rhel', id: 'nobara', version: '7', major: 7, codename: undefined } },
    'nobara 7 is too old',
  ],
  [
    'a derivative with an old systemd',
    cleanOutput,
    { os: { family: 'debian', id: 'linuxmint', version: '20.3', major: 20, codename: 'una' }, systemd: 245 },
    'linuxmint 20.3 has systemd 245, which is too old',
  ],
  ['no systemd', cleanOutput, { systemd: undefined }, 'systemd is not running'],
  ['a missing command', `${cleanOutput}missing ss\n`, {}, 'commands not found: ss'],
  ['clock ahead', cleanOutput, { clockSkew: 6000 }, "the clock is 6.0 s ahead of the controller's"],
  ['clock behind', cleanOutput, { clockSkew: -90_500 }, "the clock is 90.5 s behind the controller's"],
  [
    'a missing address',
    cleanOutput,
    { interfaces: [{ name: 'lo', mac: undefined, addresses: ['127.0.0.1/8'] }] },
    'the host does not have the address 10.0.0.11; its addresses: none',
  ],
  [
    'an overlapping route',
    `${cleanOutput}route 10.244.0.0/14 dev vpn0 scope link\n`,
    {},
    'podSubnet 10.244.0.0/16 overlaps with the route to 10.244.0.0/14 (vpn0)',
  ],
  [
    'a host route',
    `${cleanOutput}route 10.96.0.10 via 10.0.0.1\n`,
    {},
    'serviceSubnet 10.96.0.0/16 overlaps with the route to 10.96.0.10/32 (no device)',
  ],
  [
    'a name server',
    `${cleanOutput}dns 10.96.0.53\n`,
    {},
    'serviceSubnet 10.96.0.0/16 contains the name server 10.96.0.53',
  ],
  [
    'the API port in use',
    `${cleanOutput}listen tcp LISTEN 0 1 *:6443 *:* users:(("nc",pid=1,fd=3))\n`,
    {},
    'port 6443 is in use by nc, but kube-apiserver needs it',
  ],
  [
    'the BGP port in use',
    `${cleanOutput}listen tcp LISTEN 0 1 *:179 *:* users:(("bgpd",pid=1,fd=3))\n`,
    {},
    'port 179 is in use by bgpd, but bird needs it',
  ],
  [
    'the haproxy liveness port in use',
    `${cleanOutput}listen tcp LISTEN 0 1 *:8404 *:* users:(("python3",pid=1,fd=3))\n`,
    {},
    'port 8404 is in use by python3, but haproxy needs it',
  ],
  [
    'a no_proxy without the hosts',
    `${cleanOutput}proxy localhost,127.0.0.1,10.0.0.240\n`,
    {},
    'https_proxy is set for root, but no_proxy does not include 10.0.0.11, 10.0.0.21',
  ],
  [
    'a proxy without exceptions',
    `${cleanOutput}proxy \n`,
    {},
    'https_proxy is set for root, but no_proxy does not include 10.0.0.240, 10.0.0.11, 10.0.0.21',
  ],
  [
    'a node under another name',
    `${cleanOutput}joined yes\n${createNodeCertificate('old')}`,
    {},
    'the host is registered as Node old, but is named mn01 in the inventory',
  ],
  ['the same machine-id', cleanOutput, { machineId: 'f'.repeat(32) }, 'the machine-id is the same as on wn01'],
  [
    'the same MAC',
    cleanOutput,
    { interfaces: [{ name: 'eth0', mac: '02:00:00:00:00:02', addresses: ['10.0.0.11/24'] }] },
    'the MAC address 02:00:00:00:00:02 is the same as on wn01',
  ],
  [
    'a VIP in use',
    cleanOutput.replace('vip no', 'vip yes'),
    {},
    'the VIP 10.0.0.240 is in use by a machine that is not in the inventory',
  ],
])('refused, unless the check is ignored: %s', async (_name, answer, overrides, message) => {
  const { error } = await runPreflight(answer, { facts: overrides });
  expect(error?.code).toBe('Refused');
  expect(error?.message).toBe(message);
  expect(error?.details.fix).toBeTruthy();
  const [, hinted] = /add (\w+) to preflight\.ignore$/.exec(String(error?.details.fix)) ?? [];
  const ignore = preflightSettings.shape.ignore.parse(hinted ? [hinted] : ['resources', 'clock', 'nodeName']);
  const ignored = await run(preflight({ ...cluster, ignore }), { answer, other, facts: overrides });
  expect([ignored.error, ignored.notes]).toEqual([undefined, [`ignored: ${message}`]]);
});

const listener = (port: number, name: string) => `listen tcp LISTEN 0 1 *:${port} *:* users:(("${name}",pid=1,fd=3))\n`;

test.each<[string, string, Partial<Facts>, string[]]>([
  ["the cluster's name server in resolv.conf", 'dns 10.96.0.3\n', {}, []],
  ["another process on the plugin's port", listener(9099, 'felix'), {}, ['port 9099 is in use by felix']],
  ["the plugin on kube-proxy's port", listener(10_256, 'cilium-agent'), {}, ['port 10256 is in use by cilium-agent']],
  ['a route to the Services', 'route 10.96.0.0/16 via 169.254.1.1 dev bpfin.cali\n', {}, ['overlaps with the route']],
  ['the machine-id of a clone', '', { machineId: 'f'.repeat(32) }, ['the machine-id is the same as on wn01']],
])('a joined node is not refused for %s', async (_name, output, facts, notes) => {
  const result = await runPreflight(`${cleanOutput}joined yes\n${output}`, { facts });
  expect([result.error, result.notes]).toEqual([undefined, notes.map((text) => expect.stringContaining(text))]);
});

const nodesOnly = 'localhost,10.0.0.0/24,.internal';

test.each([
  [nodesOnly, '10.96.0.0/16, 10.244.0.0/16, .svc, so the API server'],
  [`${nodesOnly},10.96.0.1,10.244.0.0/17,.svc`, '10.96.0.0/16, 10.244.0.0/16, so'],
  ['10.0.0.0/8,.svc.cluster.local', '.svc, so'],
  ['10.0.0.240,10.0.0.11:6443,10.0.0.21,10.96.0.0/12,10.244.0.0/16,svc', '10.0.0.11:10250, so'],
])('no_proxy=%s is refused on a new control-plane node, and noted on a joined one', async (noProxy, missing) => {
  const answer = `${cleanOutput}proxy ${noProxy}\n`;
  const text = expect.stringContaining(`no_proxy does not include ${missing}`);
  expect((await runPreflight(answer)).error?.message).toEqual(text);
  expect(await runPreflight(`${answer}joined yes\n`)).toMatchObject({ error: undefined, notes: [text] });
  const worker = preflight({ ...cluster, controlPlane: false });
  expect(await run(worker, { answer, other })).toMatchObject({ error: undefined, notes: [] });
});

test.each([
  ['*', true],
  ['10.0.0.0/8, *.SVC', true],
  ['10.0.0.0/8 .svc', false],
])('no_proxy=%s passes: %s', async (noProxy, passes) => {
  expect((await runPreflight(`${cleanOutput}proxy ${noProxy}\n`)).error === undefined).toBe(passes);
});

test.each([
  ['iptables', 'ipvs yes', 1],
  ['iptables', '', 0],
  ['nftables', 'ipvs yes', 0],
  ['ipvs', 'ipvs yes', 0],
  [undefined, 'ipvs yes', 0],
])('kube-proxy mode %s on a node that reports %j gives %i notes about IPVS', async (kubeProxyMode, line, count) => {
  const step = preflight({ ...cluster, requirements: { kubeProxyMode } });
  const { notes } = await run(step, { answer: `${cleanOutput}joined yes\n${line}\n`, other });
  expect(notes.filter((text) => text.includes('kube-ipvs0'))).toHaveLength(count);
});

test("a joined node is refused for another process on haproxy's port", async () => {
  const { error } = await runPreflight(`${cleanOutput}joined yes\n${listener(8443, 'nc')}`);
  expect(error?.message).toBe('port 8443 is in use by nc, but haproxy needs it');
});

test('refuses a host whose architecture has no checksum for a download', async () => {
  const step = preflight({ ...cluster, unknown: { arm64: ['runc-1.1.5', 'crictl-1.32.0'] } });
  const { error } = await run(step, { answer: cleanOutput, other, facts: { arch: 'arm64' } });
  expect(error?.message).toBe('no arm64 checksum is known for runc-1.1.5, crictl-1.32.0');
  expect((await run(step, { answer: cleanOutput, other })).error).toBeUndefined();
});

test('refuses a node that runs another Kubernetes version and suggests upgrade', async () => {
  const node = `${cleanOutput}joined yes\nkubelet 1.29.6\n`;
  const { error } = await run(preflight({ ...cluster, version: '1.30.1' }), { answer: node, other });
  expect(error?.message).toMatch(/runs Kubernetes 1\.29\.6, .* 1\.30\.1/);
  expect(error?.details.fix).toContain('npx konverge upgrade');
  expect((await run(preflight({ ...cluster, version: '1.29.6' }), { answer: node, other })).error).toBeUndefined();
});

test('accepts a VPN default route, IPv6 name servers and a listener with an unknown owner', async () => {
  const answer = `${cleanOutput}route 0.0.0.0/1 dev tun0\ndns fd00::1\nlisten tcp LISTEN 0 1 *:6443 *:*\n`;
  expect((await runPreflight(answer)).error).toBeUndefined();
  expect((await run(preflight({ ...cluster, podSubnet: 'fd01::/48' }), { answer, other })).error).toBeUndefined();
  const overlapping = await run(preflight({ ...cluster, podSubnet: 'fd00::/48' }), { answer, other });
  expect(overlapping.error?.message).toContain('name server fd00::1');
});

test('accepts a VIP that a host acquired after its facts were gathered', async () => {
  const answers = cleanOutput.replace('vip no', 'vip yes');
  const holding = {
    preflight: answers,
    'delayed-ping': answers,
    'has-address': (name: string) => (name === 'mn01' ? 'yes' : 'no'),
  };
  expect((await runPreflight(holding)).error).toBeUndefined();
  const gone = { preflight: answers, 'delayed-ping': 'vip no\n', 'has-address': 'no' };
  expect((await runPreflight(gone)).error).toBeUndefined();
});

test('accepts a joined node with a full disk, and a proxy with exceptions', async () => {
  const full = cleanOutput.replaceAll('90000000', '1000000');
  expect((await runPreflight(full)).error?.message).toBe('2 preflight checks failed');
  expect((await runPreflight(`${full}joined yes\n${createNodeCertificate('mn01')}`)).error).toBeUndefined();
  expect((await runPreflight(`${full}joined yes\n`)).error).toBeUndefined();
  for (const exceptions of ['*', '10.0.0.0/8 localhost', '10.0.0.11,10.0.0.21:443,10.0.0.240']) {
    expect((await runPreflight(`${cleanOutput}joined yes\nproxy ${exceptions}\n`)).error).toBeUndefined();
  }
});

describe('duplicate identifiers', () => {
  const uuid = { productUuid: '4c4c4544-0051-3610-8052-b4c04f4d4d32' };
  test('refuses a duplicate product_uuid', async () => {
    const { error } = await runPreflight(cleanOutput, { facts: uuid, other: { ...other, ...uuid } });
    expect(error?.message).toBe('the product_uuid is the same as on wn01');
  });
  test('ignores the product_uuid in containers', async () => {
    const facts = { ...uuid, container: 'podman' };
    expect((await runPreflight(cleanOutput, { facts, other: { ...other, ...uuid } })).error).toBeUndefined();
  });
  test('ignores a placeholder product_uuid', async () => {
    for (const productUuid of ['03000200-0400-0500-0006-000700080009', 'ffffffff-ffff-ffff-ffff-ffffffffffff']) {
      const facts = { productUuid };
      expect((await runPreflight(cleanOutput, { facts, other: { ...other, productUuid } })).error).toBeUndefined();
    }
  });
  test('ignores the MAC addresses of bridges, pods and BMCs', async () => {
    const shared = [
      { name: 'cali1', mac: 'ee:ee:ee:ee:ee:ee', addresses: [] },
      { name: 'docker0', mac: '02:42:00:00:00:01', addresses: [] },
      { name: 'enxbe3af2b6059f', mac: 'be:3a:f2:b6:05:9f', addresses: ['169.254.3.1/24'] },
      { name: 'eth0', mac: undefined, addresses: ['10.0.0.11/24'] },
    ];
    const facts = { interfaces: shared };
    expect((await runPreflight(cleanOutput, { facts, other: { ...other, interfaces: shared } })).error).toBeUndefined();
  });
});

test('reports all problems at once, each with its fix', async () => {
  const { error } = await runPreflight(cleanOutput, { facts: { cpus: 1, systemd: undefined } });
  expect(error?.message).toBe('2 preflight checks failed');
  expect(error?.details.said).toMatch(/1 CPU.*\n {2}→ .*preflight\.minimum\nsystemd is not running\n {2}→ boot/);
});

test('workers need fewer resources and ports, and do not ping the VIP', async () => {
  const answer = cleanOutput.replace('vip no\n', 'listen tcp LISTEN 0 1 *:6443 *:* users:(("nc",pid=1,fd=3))\n');
  const facts = { cpus: 1, memory: 1024 };
  expect((await run(preflight(subnets), { answer, facts, other })).error).toBeUndefined();
  const small = await run(preflight(subnets), { answer, facts: { memory: 512 }, other });
  expect(small.error?.details.fix).toContain('workerMinimum');
});

test('ignores listeners on NodePorts and on ports without a known owner', async () => {
  const answer = `${cleanOutput}listen tcp LISTEN 0 1 *:8472 *:* users:(("nc",pid=1,fd=3))
listen tcp LISTEN 0 1 *:30080 *:* users:(("nc",pid=1,fd=3))\n`;
  const vars = { ...subnets, ports: [...ports({}), { what: '8472/tcp', askedBy: 'hosts' as const }] };
  expect((await run(preflight(vars), { answer, other })).error).toBeUndefined();
});

test('notes unreachable hosts', async () => {
  const { notes, error } = await run(preflight(cluster), { answer: cleanOutput.replace('vip no', 'vip yes') });
  expect(error).toBeUndefined();
  expect(notes).toEqual([expect.stringContaining('unreachable hosts: wn01')]);
});

test.each([
  ['outside the network of its interface', '10.0.0.11/25', {}, '10.0.0.240 is outside the network of eth0'],
  ['on an interface that is not there', '10.0.0.11/24', { vipInterface: 'bond0' }, 'no interface bond0'],
])('refuses a VIP %s', async (_, address, more, output) => {
  const facts = { interfaces: [{ name: 'eth0', mac: '02:00:00:00:00:01', addresses: [address] }] };
  const { error } = await run(preflight({ ...cluster, ...more }), { answer: cleanOutput, other, facts });
  expect(error?.message).toContain(output);
  // Only control-plane nodes hold the VIP.
  const worker = preflight({ ...subnets, ...more, vip: '10.0.0.240' });
  expect((await run(worker, { answer: cleanOutput, other, facts })).error).toBeUndefined();
});
