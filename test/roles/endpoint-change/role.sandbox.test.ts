import { describe, expect, test } from 'vitest';
import { fakeHosts, type RunResult } from '../../../entries/testing.ts';
import { localHaproxyAbsent } from '../../../kube/endpoint/local-haproxy.ts';
import { nodeEndpointProbe } from '../../../kube/endpoint/state.ts';
import { parseReport } from '../../../kube/host/report.ts';
import type { z } from '../../../lib/index.ts';
import { endpointChange } from '../../../roles/endpoint-change/index.ts';
import { type endpointChangeVars, podHostsUpdated } from '../../../roles/endpoint-change/switch.ts';
import { hostname } from '../../../roles/hostname/index.ts';
import { checkSameEndpoint } from '../../../roles/preflight/identity.ts';
import { joinedEndpoint } from '../../../roles/preflight/probe.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { answerByName, probeName } from '../../support/named-probes.ts';
import { converge, runOn, shells } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

const name = 'api.test';
const [vip, local] = ['10.0.0.240', '127.0.0.10'];
const vipFiles = ['/etc/keepalived/keepalived.conf', '/etc/haproxy/haproxy.cfg'];

function hostsFile(address: string | undefined): string {
  const entries = [...inventory, ...(address === undefined ? [] : [{ name, address }])];
  const block = entries.map((entry) => `${entry.address} ${entry.name}\n`).join('');
  return `127.0.0.1 localhost\n# BEGIN cluster (konverge)\n${block}# END cluster (konverge)\n`;
}

interface Node {
  readonly address?: string | undefined;
  /** `joined`, `node-local`, and the files of a virtual IP. */
  readonly has?: readonly string[];
  readonly unreachable?: boolean;
  /** The output of the role's other reads. */
  readonly other?: string;
}

const running = { enabled: true, running: true };

const answerProbes = (nodeOf: (host: string) => Node) =>
  answerByName({
    'node-endpoint': (host) => {
      const { address, has = ['joined'] } = nodeOf(host);
      return {
        joined: has.includes('joined') ? 'yes' : '',
        localHaproxy: has.includes('node-local') ? 'yes' : '',
        vipFiles: has.filter((entry) => vipFiles.includes(entry)).join('\n'),
        hosts: hostsFile(address),
      };
    },
    resolves: (host) => nodeOf(host).other ?? '',
    'own-vip': (host) => nodeOf(host).other ?? '',
  });

const describeNodes = (nodeOf: (host: string) => Node) =>
  fakeHosts({
    hosts: inventory,
    state: (host) => ({
      unreachable: nodeOf(host).unreachable === true,
      files: {
        '/etc/hosts': hostsFile(nodeOf(host).address),
        ...Object.fromEntries(vipFiles.map((path) => [path, ''])),
      },
      units: { haproxy: running, keepalived: running },
    }),
    // The conditions of `command` and `waitFor` have no name.
    answer: (host, script) => (probeName(script) === undefined ? '' : answerProbes(nodeOf)(host, script)),
  });

const titles = ({ appliedChanges }: RunResult): readonly string[] => appliedChanges.map((change) => change.name);
const changesBlock = (title: string): boolean => title.startsWith('block /etc/hosts');

const change = (vars: Partial<z.input<typeof endpointChangeVars>>) =>
  endpointChange({ step: 'switch', mode: 'node-local', name, port: 8443, address: local, ...vars });

test.each<[string, Node, boolean]>([
  ['keeps the working address of a Node', { address: vip }, false],
  ['keeps a name that DNS resolves out of the file', { other: '10.9.0.1 STREAM' }, false],
  ['restores an entry without which the name does not resolve', {}, true],
  ['changes the address on a host that has not joined', { address: vip, has: [] }, true],
])('role hostname %s', async (_, node, expected) => {
  const step = hostname({ endpoint: { name, vip: local }, keepEndpoint: name });
  expect(titles(await describeNodes(() => node).run(step, 'wn01')).some(changesBlock)).toBe(expected);
});

test("an endpoint that is a host's own name needs no entry and no switch", async () => {
  const hosts = describeNodes(() => ({}));
  await hosts.run(hostname({ keepEndpoint: 'mn01' }), 'wn01');
  await hosts.run(change({ mode: 'external', name: 'mn01', address: undefined }), 'wn01');
  expect(titles(hosts).filter((title) => changesBlock(title) || title.startsWith('gate'))).toEqual([]);
});

describe('switch', () => {
  test.each<[Node]>([[{ address: local, has: ['joined', 'node-local'] }], [{ address: vip, has: [] }]])(
    'has nothing to do on %j',
    async (node) => {
      expect(titles(await describeNodes(() => node).run(change({}), 'wn01'))).toEqual([]);
    },
  );

  test.each([vip, undefined])('tests %s first, and removes the local haproxy last', async (address) => {
    const hosts = describeNodes(() => ({ address: local, has: ['joined', 'node-local'] }));
    const done = titles(await hosts.run(change({ mode: 'external', address }), 'wn01'));
    expect(done[0]).toMatch(/^gate the API is ready/);
    expect(done.findIndex(changesBlock)).toBeGreaterThan(done.indexOf('command /etc/hosts of host-network pods'));
    expect(done.at(-1)).toBe('command remove the node-local haproxy');
  });
});

describe('release-vip', () => {
  const holder = { address: local, has: ['joined', ...vipFiles] };
  const release = (nodes: Readonly<Record<string, Node>>, check = false) =>
    describeNodes((host) => nodes[host] ?? holder).run(change({ step: 'release-vip' }), 'mn01', { check });

  test('stops haproxy before keepalived, and deletes their configuration last', async () => {
    expect(titles(await release({}))).toEqual([
      'service haproxy.service',
      'service keepalived.service',
      ...vipFiles.map((path) => `absent ${path}`),
    ]);
  });

  test('a dry run lists the removal although no node has switched', async () => {
    expect(titles(await release({ wn01: { address: vip } }, true))).toContain('service keepalived.service');
  });

  test.each<[string, Readonly<Record<string, Node>>, readonly RegExp[]]>([
    ['a node has not switched', { wn01: { address: vip } }, [/wn01/]],
    ['a node is unreachable', { mn03: { unreachable: true } }, [/mn03/]],
    ['the new endpoint is the same virtual IP', { mn01: { ...holder, other: 'yes' } }, [/still their virtual IP/]],
    ['konverge did not configure the services', { mn01: { address: local } }, []],
  ])('changes nothing if %s', async (_, nodes, notes) => {
    const result = await release(nodes);
    expect(titles(result)).toEqual([]);
    expect(result.notes).toEqual(notes.map((note) => expect.stringMatching(note)));
  });
});

describe.each(shells)('on a host with %s', (shell) => {
  test('only pods on the host network get the new address', async () => {
    const host = await sandbox();
    const header = '# Kubernetes-managed hosts file (host network).\n';
    const aliases = `\n# Entries added by HostAliases.\n10.1.1.1\t${name}\n`;
    const [proxy, other] = ['/var/lib/kubelet/pods/a/etc-hosts', '/var/lib/kubelet/pods/b/etc-hosts'];
    await host.put(proxy, header + hostsFile(vip) + aliases);
    await host.put(other, hostsFile(vip));
    for (const address of [local, undefined, vip]) {
      expect(await converge(shell, podHostsUpdated({ name, port: 1, address }), host.environment)).toHaveLength(1);
      expect(await host.get(proxy)).toBe(header + hostsFile(address) + aliases);
      expect(await host.get(other)).toBe(hostsFile(vip));
    }
  });

  test("the probe tells konverge's load balancers from the operator's", async () => {
    const host = await sandbox({ folders: ['/run'] });
    const read = async () =>
      nodeEndpointProbe.parse((await runOn(shell, nodeEndpointProbe.script, host.environment)).stdout);
    await host.stub('systemctl', ':');
    await host.put('/etc/hosts', hostsFile(vip));
    await host.put('/etc/kubernetes/kubelet.conf', '');
    await host.put('/etc/haproxy/haproxy.cfg', 'global\n# Managed by konverge once\n');
    await host.put('/etc/keepalived/keepalived.conf', '! Managed by konverge: changes are undone.\n');
    await host.put('/etc/systemd/system/konverge-haproxy.service', '');
    expect(await read()).toEqual({
      joined: true,
      hasLocalHaproxy: true,
      vipFiles: [vipFiles[0]],
      hosts: hostsFile(vip),
    });
    await converge(shell, localHaproxyAbsent, host.environment);
    await host.put('/etc/kubernetes/konverge/init.unfinished', '');
    expect(await read()).toMatchObject({ joined: false, hasLocalHaproxy: false });
  });

  test("preflight reads a worker's endpoint from kubelet.conf, and a control-plane node's from admin.conf", async () => {
    const host = await sandbox();
    const read = async () => (await runOn(shell, joinedEndpoint, host.environment)).stdout.toString();
    const config = (server: string): string => `clusters:\n- cluster:\n    server: https://${server}\n  name: x\n`;
    expect(await read()).toBe('');
    await host.put('/etc/kubernetes/kubelet.conf', config('10.0.0.11:6443'));
    await host.put('/etc/kubernetes/admin.conf', config('api.test:8443'));
    expect(await read()).toBe('endpoint https://10.0.0.11:6443\n');
    await host.put('/etc/kubernetes/manifests/kube-apiserver.yaml', '');
    expect(await read()).toBe('endpoint https://api.test:8443\n');
  });
});

test.each([
  ['api.test:8443', 'api.test:8443', []],
  ['localhost:6443', 'api.test:8443', []],
  ['api.test:8443', 'api.test:6443', [/name: api\.test and port: 8443/]],
  ['k8s-api.internal:6443', `${vip}:8443`, [/name: k8s-api\.internal and port: 6443/]],
  [`${vip}:8443`, 'k8s-api.internal:6443', [/set vip .* to 10\.0\.0\.240 and port to 8443/]],
])('preflight on a node of %s, with vars for %s', (joined, desired, fixes) => {
  const problems = checkSameEndpoint(parseReport(`endpoint https://${joined}\n`), desired);
  expect(problems.map(({ fix }) => fix)).toEqual(fixes.map((fix) => expect.stringMatching(fix)));
});
