import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { host as etcdHost } from '../../../entries/testing.ts';
import { hasAddressProbe } from '../../../kube/endpoint/vip-interface.ts';
import { certificateExpiryProbe, firstToExpire } from '../../../roles/verify/certificates.ts';
import {
  clusterStateProbe,
  findDnsOnOneNode,
  nodeFindings,
  onHosts,
  podFindings,
  restartFindings,
  secondsUntilStable,
  versionFindings,
} from '../../../roles/verify/cluster-state.ts';
import { hostFindings, hostHealthProbe, vipFindings } from '../../../roles/verify/host-checks.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';
import { caPem } from './expiring-ca.ts';
import { formatOutput, nodes, run, vars } from './fake-verify.ts';

const api = { address: '10.0.0.11', port: 6443 };

const parse = (text: string) => clusterStateProbe(api).parse(Buffer.from(text));

test('healthy Nodes and pods have no findings', () => {
  const state = parse(formatOutput());
  expect(state.nodes).toHaveLength(4);
  expect(nodeFindings(state.nodes, inventory, '1.29.6')).toEqual([]);
  expect(podFindings(state.pods)).toEqual([]);
  expect(state.pods[1]).toMatchObject({ restarts: 1, ready: true });
});

test.each([
  ['no Node', '', ['mn01 is not registered as a Node']],
  ['not Ready', 'mn01|Unknown|10.0.0.11|v1.29.6|{}|False', ['Node mn01 is not Ready']],
  ['no network', 'mn01|True|10.0.0.11|v1.29.6|{}|True', ['Node mn01 has no network (NetworkUnavailable)']],
  ['an old kubelet', 'mn01|True|10.0.0.11|v1.28.0|{}|', ['Node mn01 runs 1.28.0, expected 1.29.6']],
  [
    'the VIP as its address',
    'mn01|True|10.0.0.240|v1.29.6|{}|',
    ['Node mn01 has InternalIP 10.0.0.240, expected 10.0.0.11'],
  ],
])('nodeFindings reports: %s', (_, line, expected) => {
  expect(nodeFindings(parse(formatOutput([line, ...nodes.slice(1)])).nodes, inventory, '1.29.6')).toEqual(expected);
});

test('reports pods that are not Ready or that restart', () => {
  const state = parse(formatOutput(nodes, ['a|mn01|Running|true false|0 0', 'b||Pending||', 'c|wn01|Running|true|3']));
  expect(podFindings(state.pods)).toEqual([
    'pod a on mn01 is not Ready (Running)',
    'pod b on no host is not Ready (Pending)',
  ]);
  const later = parse(formatOutput(nodes, ['c|wn01|Running|true|4', 'd|wn01|Running|true|0']));
  expect(restartFindings(state.pods, later.pods)).toEqual([expect.stringMatching(/^pod c on wn01 .* 3 to 4$/)]);
});

test('ignores the pods of a host that is not in the inventory', () => {
  const state = parse(formatOutput(nodes, ['a|gone|Running|false|0', 'b||Pending||', 'c|wn01|Running|false|3']));
  expect(onHosts(state, inventory).pods.map(({ name }) => name)).toEqual(['b', 'c']);
});

test('reports control-plane components that run another version', () => {
  const image = (name: string, version: string): string =>
    `${name}-mn01|mn01|Running|true|0||registry.example:5000/${name}:${version}`;
  const { pods: running } = parse(
    formatOutput(nodes, [
      image('kube-apiserver', 'v1.30.1'),
      image('kube-proxy', 'v1.29.6'),
      image('etcd', '3.5.21-0'),
    ]),
  );
  expect(versionFindings(running, '1.29.6')).toEqual(['pod kube-apiserver-mn01 on mn01 runs 1.30.1, expected 1.29.6']);
  const state = hostHealthProbe(vars, api).parse(
    Buffer.from('kubelet active\nendpoint \n  "gitVersion": "v1.30.1",\n'),
  );
  expect(hostFindings('mn01', state, vars).map(({ message }) => message)).toEqual([
    'mn01: the API server runs 1.30.1, expected 1.29.6',
  ]);
});

test.each([
  ['all containers are old', ['a|mn01|Running|true true|0 0|2026-03-01T09:59:40Z 2026-02-28T10:00:00Z'], 0],
  ['one started 5 s ago', ['a|mn01|Running|true true|0 9|2026-03-01T09:00:00Z 2026-03-01T09:59:55Z'], 10],
  ['a clock that is ahead', ['a|mn01|Running|true|0|2026-03-01T10:00:30Z'], 15],
  ['no container is running', ['job|wn01|Succeeded|false|0|'], 0],
])('secondsUntilStable waits for 15 s without a restart: %s', (_, lines, seconds) => {
  expect(secondsUntilStable(parse(formatOutput(nodes, lines)), 15)).toBe(seconds);
});

const twoNodes = ['mn01|True|10.0.0.11|v1|{}|', 'wn01|True|10.0.0.21|v1|{}|'];
const dnsOn = (...on: readonly string[]) => on.map((node, i) => `coredns-${i}|${node}|Running|true|0`);
test.each([
  ['on one Node of two', twoNodes, dnsOn('mn01', 'mn01'), 'all 2 CoreDNS pods run on mn01'],
  ['three on one', twoNodes, dnsOn('wn01', 'wn01', 'wn01'), 'all 3 CoreDNS pods run on wn01'],
  ['on two', twoNodes, dnsOn('mn01', 'wn01'), undefined],
  ['two and one', twoNodes, dnsOn('mn01', 'mn01', 'wn01'), undefined],
  ['there is one Node', twoNodes.slice(0, 1), dnsOn('mn01', 'mn01'), undefined],
  ['the other is not Ready', [twoNodes[0] ?? '', 'wn01|False|10.0.0.21|v1|{}|'], dnsOn('mn01', 'mn01'), undefined],
  ['there is one pod', twoNodes, dnsOn('mn01'), undefined],
  ['the second pod is Pending', twoNodes, [...dnsOn('mn01'), 'coredns-9|mn01|Pending|false|0'], undefined],
  ['there is none', twoNodes, [], undefined],
])('findDnsOnOneNode: %s', (_, nodeLines, podLines, expected) => {
  expect(findDnsOnOneNode(parse(formatOutput(nodeLines, podLines)))?.message.split(',')[0]).toBe(expected);
});

test('exactly one node must hold the VIP', () => {
  expect(vipFindings('10.0.0.240', ['mn01'])).toEqual([]);
  expect(vipFindings('10.0.0.240', ['mn01', 'mn02'])).toEqual([expect.stringMatching(/10\.0\.0\.240 .*: mn01, mn02$/)]);
  expect(vipFindings('10.0.0.240', [])).toEqual([expect.stringMatching(/^no .* holds the VIP 10\.0\.0\.240/)]);
});

describe.each(shells)('%s', (shell) => {
  test('hostHealthProbe reports a failed kubelet and an unreachable endpoint', async () => {
    const probe = async (kubectl: string, systemctl: string) => {
      const { code, stdout } = await runOn(shell, hostHealthProbe(vars, api).script, {
        path: [await stubCommands({ kubectl, systemctl })],
      });
      expect(code).toBe(0);
      return hostFindings('wn01', hostHealthProbe(vars, api).parse(stdout), vars).map(({ message }) => message);
    };
    expect(await probe('echo ok', 'echo active')).toEqual([]);
    expect(await probe('echo one >&2; echo refused >&2; exit 1', 'echo failed; exit 3')).toEqual([
      'wn01: the kubelet is failed',
      'wn01: the API is unreachable at 10.0.0.240:8443: refused',
    ]);
  });

  // The columns of chrony 4.3: MS, address, stratum, poll, reach, last, sample.
  test.each([
    ['one source is selected', '^* 10.0.0.1 8 6 17 5 -669ns[-21us] +/- 4819ns', '', ''],
    ['one of two sources is selected', '^- 10.0.0.1 3 6 17 5 0ns\n^* 10.0.0.2 3 6 17 5 0ns', '', ''],
    ['the only server does not respond', '^? 10.0.0.1 0 6 0 - +0ns', '', '^? 10.0.0.1'],
    ['no server responds', '^? 10.0.0.1 0 6 0 - +0ns\n^? 10.0.0.2 0 6 0 - +0ns', '', '^? 10.0.0.1,^? 10.0.0.2'],
    ['the sources disagree', '^x 10.0.0.1 3 6 17 5 0ns\n^x 10.0.0.2 3 6 17 5 9s', '', '^x 10.0.0.1,^x 10.0.0.2'],
    ['a peer is selected', '=* 10.0.0.3 3 6 17 5 0ns', '', ''],
    ['a reference clock is selected', '#* PPS0 0 4 377 5 0ns', '', ''],
    ['there are no sources', '', '', 'none responds'],
    ['the local reference is in use', '^? 10.0.0.1 0 6 0 - +0ns', 'Reference ID    : 7F7F0101 ()', ''],
    ['chronyd does not run', '506 Cannot talk to daemon', '', 'none responds'],
  ])('hostHealthProbe checks the clock: %s', async (_, sources, tracking, expected) => {
    const chronyc = `case "$*" in *sources) printf '%b\\n' '${sources}' ;; *) echo '${tracking}' ;; esac`;
    const path = [await stubCommands({ kubectl: 'echo ok', systemctl: 'echo active', chronyc })];
    const { code, stdout } = await runOn(shell, hostHealthProbe(vars, api).script, { path });
    expect(code).toBe(0);
    expect(hostFindings('wn01', hostHealthProbe(vars, api).parse(stdout), vars).map(({ message }) => message)).toEqual(
      expected === '' ? [] : [`wn01: the clock is not synchronized to a time server (chronyc -n sources: ${expected})`],
    );
  });

  test('hasAddressProbe detects whether this machine has an address', async () => {
    const probe = async (address: string) =>
      hasAddressProbe(address).parse((await runOn(shell, hasAddressProbe(address).script)).stdout);
    expect(await probe('127.0.0.1')).toBe(true);
    expect(await probe('192.0.2.1')).toBe(false);
  });

  test('clusterStateProbe parses Nodes and pods, and fails if kubectl does', async () => {
    const kubectl = `printf 'Node|mn01|True|10.0.0.11|v1|{}|\\nPod|a|mn01|Running|true|0\\n'`;
    const { stdout } = await runOn(shell, clusterStateProbe(api).script, { path: [await stubCommands({ kubectl })] });
    expect(clusterStateProbe(api).parse(stdout)).toMatchObject({ nodes: [{ name: 'mn01' }], pods: [{ name: 'a' }] });
    expect(Math.abs(clusterStateProbe(api).parse(stdout).now.getTime() - Date.now())).toBeLessThan(600_000);
    const failed = await runOn(shell, clusterStateProbe(api).script, {
      path: [await stubCommands({ kubectl: 'exit 1' })],
    });
    expect(failed.code).toBe(1);
  });

  test("certificateExpiryProbe reads a worker's kubelet certificate, but not the key in that file", async () => {
    const root = await createFileTree({
      'etc/kubernetes/pki/ca.crt': caPem,
      'var/lib/kubelet/pki/kubelet-client-current.pem': `${caPem}\n-----BEGIN EC PRIVATE KEY-----\nsecret\n`,
    });
    const { stdout } = await runOn(shell, rebaseScript(root, certificateExpiryProbe.script));
    expect(stdout.toString()).not.toContain('secret');
    expect(certificateExpiryProbe.parse(stdout).map(({ path }) => path)).toEqual([
      'pki/ca.crt',
      expect.stringContaining('kubelet-client-current.pem'),
    ]);
  });

  test('certificateExpiryProbe reads certificates but no keys', async () => {
    const root = await createFileTree({
      'etc/kubernetes/pki/ca.crt': caPem,
      'etc/kubernetes/pki/ca.key': 'secret',
      'etc/kubernetes/pki/etcd/ca.crt': caPem,
      'etc/kubernetes/admin.conf': `    client-certificate-data: ${Buffer.from(caPem).toString('base64')}\n    client-key-data: c2VjcmV0\n`,
      'etc/kubernetes/scheduler.conf': '',
    });
    const { code, stdout } = await runOn(shell, rebaseScript(root, certificateExpiryProbe.script));
    expect(code).toBe(0);
    expect(stdout.toString()).not.toContain('secret');
    expect(certificateExpiryProbe.parse(stdout).map(({ path }) => path)).toEqual([
      'pki/ca.crt',
      'pki/etcd/ca.crt',
      'admin.conf',
    ]);
    expect(
      certificateExpiryProbe.parse(
        (await runOn(shell, rebaseScript('/nowhere', certificateExpiryProbe.script))).stdout,
      ),
    ).toEqual([]);
  });
});

test('firstToExpire returns the earliest certificate with its remaining days', () => {
  const end = execFileSync('openssl', ['x509', '-enddate', '-noout'], { input: caPem })
    .toString()
    .trim()
    .slice('notAfter='.length);
  const [only] = certificateExpiryProbe.parse(Buffer.from(`@@ pki/ca.crt\n${caPem}`));
  expect(only?.until).toEqual(new Date(end));
  const now = new Date('2030-01-01T00:00:00Z');
  const all = [
    { path: 'a', until: new Date('2030-02-01T00:00:00Z') },
    { path: 'b', until: new Date('2030-01-03T12:00:00Z') },
  ];
  expect(firstToExpire(all, now)).toMatchObject({ path: 'b', days: 2 });
  expect(firstToExpire([], now)).toBeUndefined();
});

describe('role verify', () => {
  test('passes on a healthy cluster and prints notes', async () => {
    const first = await run('mn01', {});
    expect(first.notes).toEqual([
      expect.stringMatching(/first certificate to expire is pki\/apiserver\.crt, in [01] days: renew it/),
      '4 Nodes are Ready at 1.29.6; etcd has 3 healthy members, its leader is mn02',
      'skipped the data plane: verify.dataPlane is false',
    ]);
    expect((await run('wn01', {})).notes).toEqual([]);
    expect(first.appliedChanges).toEqual([]);
  });

  test.each([
    ['kube-proxy-x7k2p', false, true],
    ['kube-proxy-wn01', false, true],
    ['kube-proxy-exporter-x7k2p', false, false],
    ['kube-proxy-x7k2p', undefined, false],
  ])('the pod %s with kubeProxy %s is a finding: %s', async (name, kubeProxy, isFinding) => {
    const cluster = formatOutput(nodes, [`${name}|wn01|Running|true|0`]);
    const { notes } = await run('mn01', { cluster, check: true }, { kubeProxy });
    expect(notes.some((note) => /kube-proxy .*wn01/.test(note))).toBe(isFinding);
  });

  test('reports all findings at once', async () => {
    const bad = {
      cluster: formatOutput(nodes.slice(1), ['a|mn01|Pending||']),
      vip: [],
      host: 'kubelet active\nendpoint refused\n',
    };
    await expect(run('mn01', bad)).rejects.toThrow(
      [
        'mn01: the API is unreachable at 10.0.0.240:8443: refused',
        'mn01 is not registered as a Node',
        'pod a on mn01 is not Ready (Pending)',
        'no reachable control-plane node holds the VIP 10.0.0.240',
      ].join('\n'),
    );
    expect((await run('mn01', { ...bad, check: true })).notes).toHaveLength(4);
    await expect(run('wn01', bad)).rejects.toThrow(/^wn01: the API is unreachable at 10\.0\.0\.240:8443: refused$/);
  });

  const down = formatOutput(
    nodes.map((line) => line.replace('wn01|True', 'wn01|Unknown')),
    ['a|wn01|Running|false|0', 'b|wn01|Running|false|0', 'c||Pending||'],
  );

  test('a Node that is not Ready is one finding, for its own host', async () => {
    await expect(run('mn01', { cluster: down })).rejects.toMatchObject({
      details: { findings: [{ host: 'wn01', message: 'Node wn01 is not Ready' }] },
    });
  });

  test('neither waits nor fails for a host that has already failed', async () => {
    await expect(run('mn01', { cluster: down, failedHosts: ['wn01'] }, { seconds: 300 })).resolves.toBeDefined();
  });

  test('waits only for standaloneSeconds on its own', async () => {
    const standalone = { seconds: 300, standalone: true, standaloneSeconds: 0 };
    await expect(run('mn01', { cluster: down }, standalone)).rejects.toThrow('Node wn01 is not Ready');
  });

  test("queries an external etcd with the API server's client certificate, and expects no Nodes for its hosts", async () => {
    const externalEtcd = {
      endpoints: ['https://10.0.0.51:2379'],
      caFile: '/etc/x/ca.crt',
      certFile: '/etc/x/client.crt',
      keyFile: '/etc/x/client.key',
    };
    const stores = ['10.0.0.51', '10.0.0.52', '10.0.0.53'].map((address, i) =>
      etcdHost(`store0${i + 1}`, address, 'etcd'),
    );
    const dedicated = [...inventory, ...stores];
    await expect(run('mn01', {}, { externalEtcd, on: dedicated })).rejects.toThrow(
      /^etcd: store01 .* is not a member\netcd: store02 .* is not a member\netcd: store03[^]*etcd: mn01 is a member, but is not in the inventory/,
    );
    const colocated = inventory.map((entry) =>
      entry.groups.includes('controlPlane') ? { ...entry, groups: [...entry.groups, 'etcd'] } : entry,
    );
    const { notes, etcdScripts } = await run('mn01', {}, { externalEtcd, on: colocated });
    expect(notes).toContain('4 Nodes are Ready at 1.29.6; etcd has 3 healthy members, its leader is mn02');
    expect(etcdScripts[0]).toContain('/usr/local/bin/etcdctl --endpoints=https://10.0.0.51:2379');
    expect(etcdScripts[0]).not.toContain('kubectl');
  });

  test('only the first control-plane node reports that no API server is ready', async () => {
    const hosts = { mn01: '', mn02: '', mn03: '', wn01: '' };
    await expect(run('mn01', { hosts })).rejects.toThrow(/no control-plane node with a ready API server/);
    expect((await run('mn02', { hosts })).notes).toHaveLength(1);
  });
});

test("does not wait for a kubelet that runs without kubeadm's drop-in", async () => {
  const host = 'kubelet active\nmissing-unit /units/10-kubeadm.conf\nendpoint \n';
  await expect(run('wn01', { host }, { seconds: 3600 })).rejects.toMatchObject({
    message: expect.stringContaining('/units/10-kubeadm.conf is missing'),
    details: { fix: expect.stringContaining('dnf reinstall') },
  });
  await expect(run('wn01', { host: `${host}has-kubeconfig yes\n` })).resolves.toBeDefined();
});
