import { createHash } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parseNode } from '../../../kube/api/nodes.ts';
import { waitForEtcdMember, waitForNodeRegistered } from '../../../kube/api/waits.ts';
import { type EndpointState, endpointStateProbe } from '../../../kube/endpoint/readiness.ts';
import { defineStackedEtcdctl } from '../../../kube/etcd/etcdctl.ts';
import { membershipProbe } from '../../../kube/kubeadm/membership.ts';
import { resetHost } from '../../../kube/kubeadm/reset.ts';
import {
  classifyKubeadmFiles,
  hasOnlyCaFiles,
  type KubeadmState,
  kubeadmStateProbe,
} from '../../../kube/kubeadm/state.ts';
import type { Writer } from '../../../lib/index.ts';
import { quote } from '../../../lib/script/sh.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { caPem, inventory } from '../../support/kubernetes-hosts.ts';
import { noPriorChanges, runOn, type Shell, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const api = { address: '10.0.0.22', port: 6443 };
const conf = 'apiVersion: v1\nclusters:\n- cluster:\n    server: https://k8s-api.example:8443\n';
const complete: Record<string, string> = {
  'etc/kubernetes/admin.conf': conf,
  'etc/kubernetes/kubelet.conf': conf,
  'etc/kubernetes/pki/ca.crt': caPem,
  'etc/kubernetes/pki/etcd/ca.crt': caPem,
  'etc/kubernetes/manifests/etcd.yaml': '',
  'etc/kubernetes/manifests/kube-apiserver.yaml': '',
  'etc/kubernetes/manifests/kube-controller-manager.yaml': '',
  'etc/kubernetes/manifests/kube-scheduler.yaml': '',
  'var/lib/kubelet/config.yaml': '',
  'var/lib/etcd/member/snap/db': 'x'.repeat(4096),
};
const kubectl = `case "$*" in
  */healthz*) echo ok ;;
  *"get node mn02"*) printf '%s' 'mn02|True|10.0.0.22|v1.29.6|{"node-role.kubernetes.io/control-plane":""}|False' ;;
  *"--server https://10.0.0.22:6443"*"get --raw /readyz"*) echo ok ;;
  *"get configmap kubeadm-config"*) echo configmap/kubeadm-config ;;
  *) exit 1 ;;
esac`;

async function readState(
  shell: Shell,
  files: Record<string, string>,
  stubs: Record<string, string>,
  env: Record<string, string> = {},
): Promise<KubeadmState> {
  const root = await createFileTree(files);
  const probe = kubeadmStateProbe('mn02', api, '/var/lib/etcd');
  const result = await runOn(shell, rebaseScript(root, probe.script), { path: [await stubCommands(stubs)], env });
  expect([result.code, result.stderr.toString()]).toEqual([0, '']);
  return probe.parse(Buffer.from(result.stdout.toString().replaceAll(`${root}/`, '/')));
}

describe.each(shells)('%s', (shell) => {
  test('kubeadmStateProbe reports a clean host', async () => {
    const state = await readState(shell, {}, { kubectl: 'exit 1', systemctl: 'echo inactive; exit 3' });
    expect(state).toEqual({
      files: new Set(),
      etcdData: undefined,
      ca: undefined,
      server: undefined,
      kubelet: 'stopped',
      api: undefined,
      configured: false,
      node: undefined,
      initUnfinished: false,
      resetUnfinished: false,
    });
  });

  test('kubeadmStateProbe reports a complete control-plane node', async () => {
    const state = await readState(shell, complete, { kubectl, systemctl: 'echo active' });
    expect(classifyKubeadmFiles(state.files, 'control-plane')).toBe('all');
    expect(state).toMatchObject({
      ca: createHash('sha256').update(caPem).digest('hex'),
      server: 'https://k8s-api.example:8443',
      kubelet: 'healthy',
      api: 'ready',
      configured: true,
      node: { name: 'mn02', ready: true, internalIP: '10.0.0.22', version: '1.29.6', controlPlane: true },
    });
    expect(state.etcdData).toBeGreaterThan(0);
  });

  test('kubeadmStateProbe reports kubelet health without kubectl', async () => {
    const curl = 'case "$*" in *127.0.0.1:10248/healthz) echo ok ;; *) exit 1 ;; esac';
    const certificate = { 'var/lib/kubelet/pki/kubelet-client-current.pem': '' };
    // The test machine may have a real kubectl, so PATH holds only the commands that the script needs.
    const others = ['find', 'sed', 'du', 'cut', 'sha256sum', 'timeout', ...shell.split(' ', 1)].map((name) => [
      name,
      `exec /usr/bin/${name} "$@"`,
    ]);
    const stubDir = await stubCommands({ ...Object.fromEntries(others), systemctl: 'echo active', curl });
    const {
      kubelet,
      node,
      api: apiState,
    } = await readState(shell, { ...complete, ...certificate }, {}, { PATH: stubDir });
    expect({ kubelet, node, answer: apiState }).toEqual({ kubelet: 'healthy', node: undefined, answer: undefined });
  });

  test('kubeadmStateProbe does not start kubectl if curl succeeds', async () => {
    const conditions = [
      { type: 'NetworkUnavailable', status: 'False' },
      { type: 'Ready', status: 'True' },
    ];
    const node = {
      metadata: {
        name: 'mn02',
        labels: { 'node-role.kubernetes.io/control-plane': '' },
        annotations: { 'konverge/cordoned': 'upgrade', other: '{"a":"\\n"}\n' },
      },
      status: {
        conditions,
        addresses: [
          { type: 'Hostname', address: 'mn02' },
          { type: 'InternalIP', address: '10.0.0.22' },
        ],
        nodeInfo: { kubeletVersion: 'v1.29.6' },
      },
    };
    const curl = `case "$*" in
      *' https://k8s-api.example:8443/api/v1/nodes/mn02?pretty=false') printf '%s' ${quote(JSON.stringify(node))} ;;
      *' http://127.0.0.1:10248/healthz' | *' https://10.0.0.22:6443/readyz https://10.0.0.22:6443/'*/kubeadm-config) ;;
      *) exit 1 ;;
    esac`;
    const certificate = { 'var/lib/kubelet/pki/kubelet-client-current.pem': '' };
    const stubs = { curl, kubectl: 'echo kubectl was called >&2', systemctl: 'echo active' };
    expect(await readState(shell, { ...complete, ...certificate }, stubs)).toMatchObject({
      server: 'https://k8s-api.example:8443',
      kubelet: 'healthy',
      api: 'ready',
      configured: true,
      node: {
        name: 'mn02',
        ready: true,
        internalIP: '10.0.0.22',
        version: '1.29.6',
        controlPlane: true,
        networkUnavailable: false,
        lease: 'upgrade',
      },
    });
  });

  test('kubeadmStateProbe reports marker files and a failing API server', async () => {
    const markers = { 'etc/kubernetes/konverge/init.unfinished': '', 'etc/kubernetes/konverge/reset.unfinished': '' };
    const state = await readState(shell, { ...complete, ...markers }, { kubectl: 'exit 1', systemctl: 'echo active' });
    expect(state).toMatchObject({
      api: 'failing',
      kubelet: 'unhealthy',
      initUnfinished: true,
      resetUnfinished: true,
    });
    expect(state).toMatchObject({ configured: false, node: undefined });
  });

  test.each([
    ['NotFound', 'ready'],
    ['Forbidden', 'ready'],
    ['InternalError', 'failing'],
  ])('after %s for kubeadm-config, kubeadmStateProbe reports the API server as %s', async (reason, expected) => {
    const stub = `case "$*" in *kubeadm-config*) echo 'Error from server (${reason})' >&2; exit 1 ;; esac`;
    const state = await readState(shell, complete, { kubectl: stub, systemctl: 'echo active' });
    expect(state).toMatchObject({ api: expected, configured: false });
  });

  test('membershipProbe reports the Node, the members and the CA, and fails without the API', async () => {
    const kubectlStub = `case "$*" in
      *"get node"*) printf '%s' 'mn02|Unknown|10.0.0.22|v1.29.6|{}|' ;;
      *"member list -w json") echo '{"members":[{"ID":9372538179322589801,"name":"mn01","peerURLs":["https://10.0.0.11:2380"],"clientURLs":["https://10.0.0.11:2379"]}]}' ;;
      *"endpoint health"*) echo '[{"endpoint":"https://10.0.0.11:2379","health":true}]'; exit 1 ;;
      *) exit 1 ;;
    esac`;
    const root = await createFileTree({ 'etc/kubernetes/pki/ca.crt': caPem });
    const query = { about: 'mn02', via: { name: 'mn01', address: '10.0.0.11', port: 6443 } };
    const path = [await stubCommands({ kubectl: kubectlStub })];
    for (const etcd of [true, false]) {
      const probe = membershipProbe({ ...query, etcd });
      const { code, stdout } = await runOn(shell, rebaseScript(root, probe.script), { path });
      expect(code).toBe(0);
      expect(probe.parse(stdout)).toMatchObject({
        node: { name: 'mn02', ready: false },
        members: etcd ? [{ id: '8211f1d0f64f3269', name: 'mn01', healthy: true }] : undefined,
        ca: createHash('sha256').update(caPem).digest('hex'),
        caPem: caPem.trim(),
      });
    }
    const failing = { path: [await stubCommands({ kubectl: 'exit 1' })] };
    expect((await runOn(shell, membershipProbe({ ...query, etcd: true }).script, failing)).code).not.toBe(0);
  });

  test.each<[EndpointState, string]>([
    ['api', 'echo ok'],
    ['api', 'echo "error: You must be logged in to the server (Unauthorized)" >&2; exit 1'],
    ['silent', 'echo "The connection to the server 10.0.0.240:8443 was refused - did you specify" >&2; exit 1'],
    [
      'silent',
      'echo "Unable to connect to the server: dial tcp 10.0.0.240:8443: connect: no route to host" >&2; exit 1',
    ],
    [
      'silent',
      'echo "Unable to connect to the server: context deadline exceeded (Client.Timeout exceeded)" >&2; exit 1',
    ],
    ['silent', 'exit 1'],
    ['open', 'echo "Unable to connect to the server: EOF" >&2; exit 1'],
    [
      'open',
      'echo "Unable to connect to the server: read tcp 10.0.0.11:1: read: connection reset by peer" >&2; exit 1',
    ],
  ])('endpointStateProbe reports %s for kubectl stub %s', async (state, body) => {
    const probe = endpointStateProbe(clusterSettings());
    const { code, stdout } = await runOn(shell, probe.script, { path: [await stubCommands({ kubectl: body })] });
    expect([code, probe.parse(stdout)]).toEqual([0, state]);
  });

  const line = (name: string, rest: string): string => `echo "8211f1d0f64f3269, started, ${name}, ${rest}"`;
  const voter = line('mn02', 'https://10.0.0.22:2380, https://10.0.0.22:2379, false');
  const agreed = `echo '[{"Status":{"leader":12345678901234567890}},{"Status":{"leader":12345678901234567890}}]'`;
  const withAlarms = (alarms: string): string =>
    `echo "a is unhealthy: failed to commit proposal: Active Alarm(s): ${alarms}"; echo "Error: unhealthy cluster"; exit 1`;
  test.each<[boolean, string, string, string]>([
    [true, voter, 'exit 0', agreed],
    [false, line('mn02', 'https://10.0.0.22:2380, https://10.0.0.22:2379, true'), 'exit 0', agreed],
    [false, `${voter}; echo "a1, unstarted, , https://10.0.0.33:2380, , false"`, 'exit 0', agreed],
    [false, line('mn01', 'https://10.0.0.11:2380, https://10.0.0.11:2379, false'), 'exit 0', agreed],
    [false, voter, 'exit 1', agreed],
    [true, voter, withAlarms('NOSPACE NOSPACE '), agreed],
    [false, voter, withAlarms('NOSPACE CORRUPT '), agreed],
    [false, voter, withAlarms('NOSPACE '.concat('"; echo "b is unhealthy: deadline exceeded')), agreed],
    [false, voter, 'exit 0', agreed.replace('0}},', '1}},')],
    [false, voter, 'exit 0', 'exit 1'],
  ])('waitForEtcdMember is %s in case %#', async (satisfied, list, health, status) => {
    const body = `case "$*" in *"member list") ${list} ;; *"endpoint health"*) ${health} ;; *"endpoint status"*) ${status} ;; esac`;
    const mn02 = inventory[1];
    if (mn02 === undefined) throw new Error('no mn02');
    const { probe } = waitForEtcdMember(
      mn02,
      defineStackedEtcdctl({ name: 'mn01', address: '10.0.0.11', port: 6443 }),
      'the log',
    );
    const { stdout } = await runOn(shell, probe.script, { path: [await stubCommands({ kubectl: body })] });
    expect(probe.parse(stdout)).toEqual({ satisfied });
  });

  test.each([
    [true, 'mn02|False|10.0.0.22|v1|{}|'],
    [true, 'mn02|False|10.0.0.22 fd00::22|v1|{}|'],
    [false, 'mn02|False|10.0.0.240|v1|{}|'],
    [false, 'mn02|False||v1|{}|'],
  ])('waitForNodeRegistered is %s for %s', async (satisfied, row) => {
    const mn02 = inventory[1];
    if (mn02 === undefined) throw new Error('no mn02');
    const { probe } = waitForNodeRegistered(mn02);
    const { stdout } = await runOn(shell, probe.script, {
      path: [await stubCommands({ kubectl: `printf '%s' '${row}'` })],
    });
    expect(probe.parse(stdout)).toEqual({ satisfied });
  });

  test.each([
    ['all kubeadm files', false, []],
    ['all kubeadm files but the CA before an init', true, ['ca.crt', 'ca.key', 'etcd']],
  ])('resetHost removes %s, and keeps other manifests', async (_, beforeInit, remaining) => {
    const root = await createFileTree({
      ...complete,
      'etc/kubernetes/manifests/haproxy.yaml': 'unrelated',
      'etc/cni/net.d/10-calico.conflist': '',
      'etc/cni/net.d/87-podman.conflist': '',
      'etc/kubernetes/pki/ca.key': '',
      'etc/kubernetes/pki/apiserver.crt': '',
    });
    const kubeadm = `rm -f ${root}/etc/kubernetes/manifests/*`;
    const path = [await stubCommands({ kubeadm, systemctl: 'echo inactive', kubectl: 'exit 1' })];
    const reset = resetHost({ name: 'mn02', api }, clusterSettings(), beforeInit);
    const exitCodes: number[] = [];
    const writer = {
      host: 'mn02',
      run: async (script: Parameters<typeof rebaseScript>[1]) => {
        const result = await runOn(shell, rebaseScript(root, script), { path });
        exitCodes.push(result.code);
        return result;
      },
      upload: () => Promise.resolve(),
    };
    const before = await runOn(shell, rebaseScript(root, reset.probe.script), { path });
    await reset.apply(writer, reset.probe.parse(before.stdout), noPriorChanges);
    const { stdout } = await runOn(shell, rebaseScript(root, reset.probe.script), { path });
    const after = Buffer.from(stdout.toString().replaceAll(root, ''));
    expect(exitCodes).toEqual([0, 0]);
    expect(reset.diff(reset.probe.parse(before.stdout), { changed: () => false })).not.toEqual([]);
    expect(reset.diff(reset.probe.parse(after), { changed: () => false })).toEqual([]);
    expect(existsSync(`${root}/etc/kubernetes/manifests/haproxy.yaml`)).toBe(true);
    expect(readdirSync(`${root}/etc/cni/net.d`)).toEqual(['87-podman.conflist']);
    expect(readdirSync(`${root}/run`)).toEqual([]);
    const pki = `${root}/etc/kubernetes/pki`;
    expect(existsSync(pki) ? readdirSync(pki) : []).toEqual(remaining);
    expect(existsSync(`${pki}.kept`)).toBe(false);
  });
});

test.each([
  ['none', []],
  ['some', ['/etc/kubernetes/pki/ca.crt']],
  ['kubelet', ['/etc/kubernetes/kubelet.conf', '/etc/kubernetes/pki/ca.crt']],
  ['all', ['/etc/kubernetes/kubelet.conf', '/etc/kubernetes/pki/ca.crt', '/var/lib/kubelet/config.yaml']],
])('classifyKubeadmFiles returns %s for a worker with %j', (state, files) => {
  expect(classifyKubeadmFiles(new Set(files), 'worker')).toBe(state);
});

test('with external etcd, a control-plane node is complete without the etcd manifest', () => {
  const files = new Set(Object.keys(complete).map((path) => `/${path}`));
  const without = new Set([...files].filter((path) => !path.endsWith('/etcd.yaml')));
  expect([classifyKubeadmFiles(files, 'control-plane'), classifyKubeadmFiles(without, 'control-plane')]).toEqual([
    'all',
    'kubelet',
  ]);
  expect(classifyKubeadmFiles(without, 'control-plane', 'external')).toBe('all');
});

test.each(shells)('resetHost ignores the data of external etcd on the same host (%s)', async (shell) => {
  const external = {
    endpoints: ['https://10.0.0.22:2379'],
    caFile: '/etc/x/ca.crt',
    certFile: '/etc/x/client.crt',
    keyFile: '/etc/x/client.key',
  };
  const root = await createFileTree({
    'var/lib/etcd/member/wal/0.wal': 'data',
    'etc/kubernetes/manifests/kube-apiserver.yaml': 'x',
  });
  const path = [await stubCommands({ kubeadm: 'exit 0', systemctl: 'exit 0' })];
  const resource = resetHost({ name: 'mn02', api }, clusterSettings({ etcd: { external } }));
  const before = resource.probe.parse((await runOn(shell, rebaseScript(root, resource.probe.script), { path })).stdout);
  expect(before.etcdData).toBeUndefined();
  const writer: Writer = {
    host: 'mn02',
    run: (script) => runOn(shell, rebaseScript(root, script), { path }),
    upload: () => Promise.resolve(),
  };
  await resource.apply(writer, before, noPriorChanges);
  expect(existsSync(`${root}/var/lib/etcd/member/wal/0.wal`)).toBe(true);
  expect(existsSync(`${root}/etc/kubernetes/manifests/kube-apiserver.yaml`)).toBe(false);
});

test('hasOnlyCaFiles accepts CA files and rejects other certificates', () => {
  const caFiles = ['ca.crt', 'ca.key', 'etcd/ca.crt', 'front-proxy-ca.key', 'sa.pub'].map(
    (name) => `/etc/kubernetes/pki/${name}`,
  );
  expect(hasOnlyCaFiles(new Set(caFiles))).toBe(true);
  expect(hasOnlyCaFiles(new Set([...caFiles, '/etc/kubernetes/pki/apiserver.crt']))).toBe(false);
});

test('parseNode parses a line of the Node template', () => {
  expect(parseNode('')).toBeUndefined();
  expect(parseNode('a|Unknown||v1.20.2|{"node-role.kubernetes.io/master":""}|True')).toEqual({
    name: 'a',
    ready: false,
    internalIP: undefined,
    version: '1.20.2',
    controlPlane: true,
    networkUnavailable: true,
    lease: undefined,
  });
});
