import { describe, expect, test } from 'vitest';
import { buildCalicoVars } from '../../../cluster/features/network/plugins/calico.ts';
import { roleVars } from '../../../cluster/role-vars.ts';
import * as exported from '../../../entries/roles.ts';
import { fakeHosts, host, plannedContent, planRole, resourceTitles } from '../../../entries/testing.ts';
import { knownMinor, newestKnownMinor, nextMinor } from '../../../kube/releases/catalogue.ts';
import { defaultKubernetes, knownChecksum, knownMinors } from '../../../kube/releases/index.ts';
import { firstHost, type Step, tasks } from '../../../lib/index.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { captureWarnings } from '../../lib/core/warnings.ts';
import { loadFixture } from '../../support/inventory.ts';
import { stubContext } from '../../support/stub-context.ts';

const roles = { ...exported };
const server = host('web1', '10.0.0.11', 'controlPlane');
const varsOf = (step: Step): unknown => step.prepare(server, [server]).vars;
const sha256 = 'a'.repeat(64);
const source = { amd64: { urls: ['https://files.example/x'], sha256 } };

async function loadCluster(kubernetes: string, mirror: string) {
  const { group } = createCluster(
    await loadFixture({
      files: {
        'all.yaml': `versions: { kubernetes: '${kubernetes}' }\nmirror: ${mirror}\nbuildkit: { enabled: true }\n`,
      },
      hosts: { mn01: { address: '192.168.10.11' } },
      groups: { controlPlane: ['mn01'], workers: [] },
    }),
    ['etcd'],
  );
  return { vars: roleVars(group), node: firstHost(group('controlPlane')) };
}

test("the default Kubernetes version is the catalogue's patch release of 1.36", () => {
  expect(varsOf(roles.kubePackages({}))).toMatchObject({ version: knownMinor('1.36')?.set.kubernetes });
});

test.each([
  ['containerd', '2.3.4', '2.3.9'],
  ['containerd', '2.3.7', '2.3.9'],
  ['runc', '1.4.3', '1.4.5'],
  ['buildkit', '0.31.2', '0.35.2'],
  ['buildkit', '0.34.1', '0.35.2'],
] as const)('%s keeps the earlier default %s, unless version is set', async (name, former, current) => {
  async function listResources(options: object, installed = '') {
    const node = host('a', '192.0.2.1');
    const resources: unknown[] = [];
    const [sum = ''] = Object.values(knownChecksum(`${name}-${installed}`) ?? {});
    const context = stubContext({
      host: node,
      note: () => {},
      template: (file) => `# ${file}`,
      read: async (probe) => probe.parse(Buffer.from(sum)),
      ensure: (...all) => Promise.reject(new Error(`ensured ${resources.push(...all)}`)),
    });
    const step = roles[name]({ ...(name === 'buildkit' && { enabled: true }), ...options });
    await expect(step.prepare(node, [node]).run(context)).rejects.toThrow('ensured');
    return JSON.stringify(resources);
  }
  expect(await listResources({}, former)).toBe(await listResources({ version: former }));
  expect(await listResources({})).toContain(`/v${current}/`);
  expect(await listResources({ version: current }, former)).toContain(`/v${current}/`);
});

describe.each<readonly [string, string]>([
  ...knownMinors().map(([, { set }]) => [set.kubernetes, 'upstream'] as const),
  [defaultKubernetes, 'aliyun'],
  [defaultKubernetes, 'http://192.168.10.5:5080'],
])('Kubernetes %s from %s', (kubernetes, mirror) => {
  test('a role on its own gets the same vars as in a cluster', async () => {
    const { vars, node } = await loadCluster(kubernetes, mirror);
    const options = { kubernetes, mirror };
    for (const name of ['runc', 'containerd', 'nerdctl', 'buildkit', 'crictl', 'cniPlugins', 'kubePackages'] as const) {
      expect(Object.assign({}, varsOf(roles[name](options)), { catalogue: undefined })).toEqual({
        ...roles[name].schema.parse(vars[name](node)),
        installsTools: true,
        // A role on its own may be used twice on a host, so it undoes nothing.
        undoDropped: undefined,
      });
    }
    const { nodeGroups: _, ...calico } = roles.calico.schema.parse(buildCalicoVars(node));
    expect(Object.assign({}, varsOf(roles.calico(options)), { defaults: undefined })).toEqual(calico);
    const { version, imageRepository, podSubnet, serviceSubnet } = vars.kubeadmJoin(node);
    for (const role of [roles.kubeadmInit, roles.kubeadmJoin]) {
      const step = role({ ...options, endpoint: 'api.example' });
      expect(varsOf(step)).toMatchObject({ version, imageRepository, podSubnet, serviceSubnet });
    }
  });
});

test('Calico with its own manifest keeps the upstream images and installs all of its plugins', () => {
  expect(varsOf(roles.calico({ version: '3.32.1', source: source.amd64 }))).toMatchObject({
    imageRegistry: 'docker.io/calico',
    hostPlugins: [],
  });
});

test('a map replaces only the sources that it names', () => {
  const mirror = { releases: 'https://files.example/github' };
  expect(varsOf(roles.containerd({ version: '2.0.11', mirror }))).toMatchObject({
    source: { arm64: { urls: [expect.stringMatching(/^https:\/\/files\.example\/github\/.*2\.0\.11-linux-arm64/)] } },
    sandboxImage: expect.stringMatching(/^registry\.k8s\.io\/pause:/),
  });
});

test('the repository follows the version of the packages, also outside the catalogue', () => {
  expect(varsOf(roles.kubePackages({ version: '1.99.0' }))).toMatchObject({
    deb: { uri: expect.stringContaining('/v1.99/') },
  });
});

test('checksums adds a version', () => {
  const step = roles.runc({ version: '9.9.9', checksums: { 'runc-9.9.9': { amd64: sha256 } } });
  expect(varsOf(step)).toMatchObject({
    source: { amd64: { urls: [expect.stringContaining('/v9.9.9/runc.amd64')], sha256 } },
  });
});

test('only a role without a source installs the tools for its download', async () => {
  const tools = 'pkg ca-certificates curl tar';
  const { runc, containerd, nerdctl, buildkit, crictl, cniPlugins, kubePackages } = roles;
  for (const step of [runc(), containerd(), nerdctl(), buildkit(), crictl(), cniPlugins(), kubePackages()])
    expect(resourceTitles(await planRole(step))).toContain(tools);
  expect(resourceTitles(await planRole(runc({ source })))).not.toContain(tools);
});

test.each([true, false])('two roles install the tools once, with check: %s', async (check) => {
  const both = tasks('both', async ({ use }) => {
    await use(roles.runc());
    await use(roles.nerdctl());
  });
  const { appliedChanges } = await fakeHosts({ hosts: [server], state: {} }).run(both, 'web1', { check });
  expect(appliedChanges.filter(({ name }) => name.startsWith('pkg '))).toHaveLength(1);
});

test('a disabled role needs no checksum', () => {
  expect(varsOf(roles.nerdctl({ enabled: false, version: '9.9.9' }))).not.toHaveProperty('source');
});

test('buildkit installs unless it is disabled, with or without a version', async () => {
  for (const vars of [{}, { version: '0.34.1' }])
    expect(resourceTitles(await planRole(roles.buildkit(vars)))).toContain('service buildkit.service');
  expect(resourceTitles(await planRole(roles.buildkit({ version: '0.34.1', enabled: false })))).toEqual([]);
});

test.each<[Step, string, string]>([
  [roles.runc({ version: '9.9.9' }), 'no sha256 is known for runc-9.9.9', "checksums: { 'runc-9.9.9': { amd64"],
  [roles.calico({ version: '9.9.9' }), 'no sha256 is known for calico-typha-9.9.9', "'calico-typha-9.9.9': 'SHA256'"],
  [roles.containerd({ source }), 'source is set without its version', 'set version'],
  [roles.runc({ kubernetes: '1.12.0' }), 'Kubernetes 1.12.0 is not in the catalogue', 'set version'],
  [roles.runc({ mirror: 'alyun' }), 'mirror', 'aliyun'],
  [roles.runc(JSON.parse('{ "verison": "1.3.6" }')), 'verison', 'version'],
])('bad vars are refused with a fix: %#', (step, message, fix) => {
  const details = expect.objectContaining({ fix: expect.stringContaining(fix) });
  expect(() => varsOf(step)).toThrow(expect.objectContaining({ message: expect.stringContaining(message), details }));
});

describe('the load balancer', () => {
  const hosts = [server, host('web2', '10.0.0.12', 'controlPlane'), host('db1', '10.0.0.21', 'workers')];

  test('haproxy balances the group controlPlane', async () => {
    const config = plannedContent(await planRole(roles.haproxy(), { hosts }), '/etc/haproxy/haproxy.cfg');
    expect(config.match(/10\.0\.0\.\d+:\d+/g)).toEqual(['10.0.0.11:6443', '10.0.0.12:6443']);
  });

  test('keepalived ranks the group controlPlane in order', async () => {
    const plan = await planRole(roles.keepalived({ vip: '10.0.0.240' }), { hosts, on: 'web2' });
    const config = plannedContent(plan, '/etc/keepalived/keepalived.conf');
    expect(config).toContain('priority 99');
    expect(config).toContain('10.0.0.11');
    expect(config).not.toContain('10.0.0.21');
  });

  test('both refuse an inventory without that group', () => {
    const other = host('lb1', '10.0.0.5', 'balancers');
    expect(() => roles.haproxy().prepare(other, [other])).toThrow('no host is in the group controlPlane');
    expect(() => roles.keepalived({ vip: '10.0.0.240' }).prepare(other, [other])).toThrow('not among the members');
  });
});

test('the next minor version of Kubernetes gets the newest defaults with a note', () => {
  const warnings = captureWarnings();
  expect(varsOf(roles.runc({ kubernetes: `${nextMinor}.0` }))).toMatchObject(
    Object.assign({}, varsOf(roles.runc({ version: knownMinor(newestKnownMinor)?.set.runc }))),
  );
  expect(warnings).toEqual([expect.stringContaining(`gets the defaults of ${newestKnownMinor}`)]);
});
