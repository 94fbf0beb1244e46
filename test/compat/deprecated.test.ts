import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { networkPlugin } from '../../cluster/features/network/schema.ts';
import { hasNetworkPlugin } from '../../entries/cluster.ts';
import { badInput, clusterOf } from '../../entries/konverge.ts';
import { host, plannedContent, planRole, resourceTitles } from '../../entries/testing.ts';
import { buildInitConfig } from '../../kube/kubeadm/config.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { deprecated } from '../../lib/core/deprecation.ts';
import { type EnsureContext, ensureAll } from '../../lib/engine/ensure.ts';
import { type AnyResource, defineRole, directory, sh } from '../../lib/index.ts';
import { crictl } from '../../roles/crictl/index.ts';
import { firewalld } from '../../roles/firewalld/index.ts';
import { preflight, refuse } from '../../roles/preflight/index.ts';
import { baseVars, loadFixture, rejectionMessage } from '../support/inventory.ts';
import { noPriorChanges, probeOn } from '../support/resource-harness.ts';
import { shellSession } from '../support/shell-session.ts';

const subnets = { podSubnet: '10.244.0.0/16', serviceSubnet: '10.96.0.0/12' };
const withVars = (text: string) =>
  loadFixture({ files: { 'all.yaml': baseVars.replace(/^calico:\n.*\n/m, '') + text } });

test('a note is printed once, with the new form', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  deprecated('a()', 'call b()');
  deprecated('a()', 'call b()');
  expect(warn.mock.calls).toEqual([['konverge: a() is deprecated: call b()', 'DeprecationWarning']]);
});

test.each([
  ['', 'calico', true],
  ['calico: { enabled: true }\n', 'calico', true],
  ['calico: { enabled: false }\n', 'none', false],
  ['calico: { enabled: true }\nnetwork: { plugin: none }\n', 'none', true],
])('%j selects the plugin %s', async (text, plugin, enabled) => {
  const { hosts } = await withVars(text);
  const actual = hosts.map((entry) => [
    networkPlugin(entry.vars).name,
    hasNetworkPlugin(entry),
    entry.vars.calico.enabled,
  ]);
  expect(actual[0]).toEqual([plugin, plugin !== 'none', enabled]);
});

test('a string returned by refuse becomes the message', () => {
  const role = defineRole({ name: 'logs', vars: z.object({}), refuse: () => ['0 is no limit'], run: async () => {} });
  expect(() => role({}).prepare(host('a', '10.0.0.1', 'web'), [])).toThrow('0 is no limit');
});

test('badInput works without a fix, and clusterOf without a folder', () => {
  expect(badInput('wrong')).toMatchObject({ code: 'BadInput', message: 'wrong' });
  expect(clusterOf({ hosts: [], groups: new Map() }).folder).toBe(process.cwd());
});

describe('role vars', () => {
  async function listOpenPorts(vars: Parameters<typeof firewalld>[0]) {
    const xml = plannedContent(await planRole(firewalld(vars)), '/etc/firewalld/services/konverge.xml');
    return [...xml.matchAll(/(?:port port|value)="([^"]+)"/g)].map(([, what = '']) => what).toSorted();
  }
  const workerPorts = ['10250', '10256', '179', '30000-32767', '30000-32767', '4', '5473', '9098'];

  test("firewalld opens the cluster's ports", async () => {
    expect(await listOpenPorts({ mode: 'rules', podSubnet: subnets.podSubnet })).toEqual(workerPorts);
    expect(await listOpenPorts({ mode: 'rules', ...subnets, controlPlane: true, timeServer: true })).toEqual(
      [...workerPorts, '6443', '8443', '10257', '10259', '112', '2379', '2380', '123'].toSorted(),
    );
    expect(await listOpenPorts({ mode: 'rules', ...subnets, calico: 'vxlan', typha: false, nodePorts: false })).toEqual(
      ['10250', '10256', '4789'],
    );
    expect(await listOpenPorts({ mode: 'rules', ...subnets, node: false, etcd: true })).toEqual(['2379', '2380']);
  });

  test('firewalld trusts the subnets without nodeNetwork, and uses policies with it', async () => {
    const legacy = resourceTitles(await planRole(firewalld({ mode: 'rules', ...subnets })));
    expect(legacy).toContain('command firewalld zones allow cluster traffic');
    const plan = await planRole(firewalld({ mode: 'rules', ...subnets, nodeNetwork: '10.0.0.0/24' }));
    expect(plannedContent(plan, '/etc/firewalld/services/konverge-hosts.xml')).toContain('port="10250"');
  });

  test("preflight checks the cluster's ports", () => {
    const { ports } = preflight.schema.parse({ ...subnets, controlPlane: true, loadBalancerPort: 9443 });
    expect(ports.map(({ what }) => what)).toEqual(expect.arrayContaining(['9443/tcp', '6443/tcp', '2379/tcp']));
    expect(preflight.schema.parse(subnets).ports).toEqual([]);
  });

  test('crictl uses socket', async () => {
    const source = { amd64: { urls: ['https://example.com/crictl.tar.gz'], sha256: 'a'.repeat(64) } };
    const plan = await planRole(crictl({ source, socket: 'unix:///run/other.sock' }));
    expect(plannedContent(plan, '/etc/crictl.yaml')).toContain('unix:///run/other.sock');
  });

  test("kubeadm's configuration has criSocket and the image of etcd", () => {
    const legacy = {
      criSocket: 'unix:///run/other.sock',
      etcd: { imageRepository: 'example.com/x', imageTag: '3.5.9-0' },
    };
    const settings = z
      .strictObject(clusterShape)
      .parse({ version: '1.29.6', endpoint: '10.0.0.9', ...subnets, ...legacy });
    const machine = host('a', '10.0.0.1', 'controlPlane');
    const config = JSON.stringify(buildInitConfig({ settings, machine, controlPlanes: [machine] }));
    for (const value of ['unix:///run/other.sock', 'example.com/x', '3.5.9-0']) expect(config).toContain(value);
  });
});

describe('apply(host, changes, state)', () => {
  const folder = mkdtempSync(join(tmpdir(), 'apply-'));
  const marker = join(folder, 'applied');
  afterAll(() => rmSync(folder, { recursive: true }));

  function run(apply: AnyResource['apply'], state: unknown = { gid: 1 }) {
    rmSync(marker, { force: true });
    const resource: AnyResource = {
      kind: 'group',
      id: 'ops',
      probe: { script: sh`true`, parse: () => state },
      diff: () => (existsSync(marker) ? [] : [{ path: 'gid' }]),
      apply,
    };
    const session = shellSession();
    const context: EnsureContext = {
      session,
      check: false,
      probe: (scripts) => session.run(scripts, { repeatable: true }),
      beforeApply: () => Promise.resolve(),
      afterApply: () => undefined,
      changed: new Set(),
      throwIfInterrupted: () => undefined,
      assertPlanned: () => undefined,
      report: () => undefined,
      reportOutput: () => undefined,
    };
    return ensureAll(context, [resource]).then(
      () => 'applied',
      (error: Error) => `${existsSync(marker) ? 'too late' : 'stopped'}: ${error.message}`,
    );
  }

  test.each<AnyResource['apply']>([
    (writer, _changes, _state) => writer.run(sh`touch ${marker}`),
    (writer, changes) => writer.run(sh`echo ${String(changes)} >${marker}`),
    (writer, _, actual) => writer.run(sh`echo ${String(Reflect.get(actual, 'gid'))} >${marker}`),
  ])('is stopped before it runs a command: %#', async (apply) => {
    expect(await run(apply)).toMatch(/^stopped: .*has become apply\(host, state, prior\)/);
  });

  test('the current form runs, also when its state is a list of changes', async () => {
    expect(await run((writer, _state, _seen) => writer.run(sh`touch ${marker}`))).toBe('applied');
    expect(await run((writer, changes) => writer.run(sh`echo ${String(changes)} >${marker}`), ['a'])).toBe('applied');
  });
});

describe('harmless values', () => {
  test.each([
    ['kubelet: { clusterDNS: [172.16.0.10] }', 'already sets this value'],
    ['kubeProxy: { clusterCIDR: 10.244.0.0/16 }', 'already sets this value'],
    ['etcdExtraArgs: { data-dir: /var/lib/etcd }', 'already sets this value'],
    ['kubeProxy: { metricsBindAddress: 0.0.0.0 }', 'has no port'],
    ['kubeletExtraArgs: { root-dir: /var/lib/kubelet }', 'already sets this value'],
    ['kubeletExtraArgs: { root-dir: /data/kubelet }', 'reset does not unmount or empty /data/kubelet'],
    ["apiServerExtraArgs: { bind-address: '::' }", 'listens on all addresses'],
    ["controllerManagerExtraArgs: { controllers: '*,bootstrapsigner,-ttl' }", 'expired bootstrap tokens'],
    ["controllerManagerExtraArgs: { controllers: '*,bootstrap-signer-controller' }", 'expired bootstrap tokens'],
    ['etcdExtraArgs: { initial-cluster-token: lab }', 'when etcd is first created'],
    ['controllerManagerExtraArgs: { cluster-name: other }', 'overrides cluster.name'],
    ["controllerManagerExtraArgs: { node-cidr-mask-size-ipv4: '25' }", 'is ignored when'],
    ["kubeletExtraArgs: { pod-infra-container-image: 'pause:1' }", 'before Kubernetes 1.35'],
  ])('%s is accepted with a note', async (text, note) => {
    expect((await withVars(`kubeadm: { ${text} }\n`)).notes.join('\n')).toContain(note);
  });

  test.each([
    'apiServerExtraArgs: { bind-address: 192.168.10.11 }',
    "controllerManagerExtraArgs: { leader-elect: 'false' }",
    "schedulerExtraArgs: { leader-elect: 'false' }",
  ])('%s is accepted only with one control-plane node', async (text) => {
    const files = { 'all.yaml': `${baseVars}kubeadm: { ${text} }\n` };
    const { notes } = await loadFixture({
      files,
      groups: { controlPlane: ['mn01'], workers: ['mn02', 'mn03', 'wn01', 'wn02'] },
    });
    expect(notes).toEqual([expect.stringContaining('before a second control-plane node')]);
    await expect(loadFixture({ files })).rejects.toMatchObject({ code: 'BadInput' });
  });

  test('a clusterDNS that is not an address is refused', async () => {
    expect(await rejectionMessage(withVars('kubeadm: { kubelet: { clusterDNS: [dns.example] } }\n'))).toContain(
      'clusterDNS',
    );
  });

  test('a system directory keeps its owner and mode', async () => {
    const tmp = directory('/tmp');
    expect(tmp.diff(await probeOn('dash', tmp), noPriorChanges)).toEqual([]);
    expect(tmp.diff({ type: 'absent' }, noPriorChanges)).toHaveLength(1);
  });
});

test("preflight's refuse accepts { what, mend }", () => {
  expect(() => refuse([])).not.toThrow();
  expect(() => refuse([{ what: 'too old', mend: 'upgrade it' }])).toThrow(
    expect.objectContaining({
      code: 'Refused',
      message: 'too old',
      details: expect.objectContaining({ mend: 'upgrade it' }),
    }),
  );
});
