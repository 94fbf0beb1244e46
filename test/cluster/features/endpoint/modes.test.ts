import { describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { buildLocalHaproxyVars } from '../../../../cluster/features/endpoint/index.ts';
import { getExternalUrl } from '../../../../cluster/features/endpoint/modes.ts';
import { getEndpoint } from '../../../../cluster/features/endpoint/schema.ts';
import { roleVars } from '../../../../cluster/role-vars.ts';
import { clusterVars } from '../../../../cluster/vars.ts';
import { fakeHosts } from '../../../../entries/testing.ts';
import { nodeEndpointProbe } from '../../../../kube/endpoint/state.ts';
import { firstHost, type Playbook } from '../../../../lib/index.ts';
import { createCluster } from '../../../../lib/inventory/cluster.ts';
import { formatSections } from '../../../../lib/script/sections.ts';
import { site } from '../../../../playbooks/site.ts';
import { upgrade } from '../../../../playbooks/upgrade.ts';
import { loadFixture } from '../../../support/inventory.ts';
import { type Layers, verdicts } from '../../checks/verdicts.ts';

const vip = '192.168.10.240';
const name = 'api.test';

async function load(endpoint: object | undefined, others: object = {}) {
  const vars = { cluster: { endpoint }, versions: { kubernetes: '1.34.3' }, ...others };
  const loaded = await loadFixture({ files: { 'all.yaml': stringify(vars) } });
  const cluster = createCluster(loaded, ['etcd']);
  const [controlPlane, worker] = [firstHost(cluster.group('controlPlane')), firstHost(cluster.group('workers'))];
  return { cluster, controlPlane, worker, vars: roleVars(cluster.group) };
}

test.each<[object | undefined, string, string, string | undefined, string]>([
  [undefined, 'node-local', 'k8s-api.internal:6443', '127.0.0.10', '10.0.0.1:6443'],
  [{ vip: '', host: '', name, port: 8443 }, 'node-local', 'api.test:8443', '127.0.0.10', '10.0.0.1:6443'],
  [{ vip }, 'virtual-ip', `${vip}:8443`, undefined, `${vip}:8443`],
  [{ vip, name, port: 6443 }, 'virtual-ip', 'api.test:6443', vip, `${vip}:6443`],
  [{ host: 'lb.test' }, 'external', 'lb.test:6443', undefined, 'lb.test:6443'],
  [{ host: 'lb.test', name: 'lb.test', port: 443 }, 'external', 'lb.test:443', undefined, 'lb.test:443'],
  [{ host: '10.9.0.1', name }, 'external', 'api.test:6443', '10.9.0.1', '10.9.0.1:6443'],
])('the endpoint %j is %s at %s', (endpoint, mode, address, hostsAddress, outside) => {
  const { cluster } = clusterVars.parse({ cluster: { endpoint }, versions: { kubernetes: '1.34.3' } });
  const result = getEndpoint(cluster);
  expect([result.mode, `${result.host}:${result.port}`, result.hostsAddress]).toEqual([mode, address, hostsAddress]);
  expect(getExternalUrl(cluster, { address: '10.0.0.1' })).toBe(`https://${outside}`);
});

const endpoint = (text: string, others = ''): string => `cluster: { endpoint: { vip: '', ${text} } }, ${others}`;

test.each<[Layers, ...string[]]>([
  [{ all: endpoint('') }],
  [{ all: 'cluster: { endpoint: { port: 6443 } }' }],
  [{ all: 'cluster: { endpoint: { host: lb.test } }' }, 'error cluster.endpoint.host'],
  [{ all: endpoint('host: 203.0.113.7, port: 10250') }],
  [{ all: endpoint('host: lb.test, name: api.test') }, 'error cluster.endpoint.name'],
  [{ all: endpoint('host: 127.0.0.1') }, 'error cluster.endpoint.host'],
  [{ all: endpoint('host: localhost') }, 'error cluster.endpoint.host'],
  [{ all: endpoint('host: 10.244.0.9') }, 'error cluster.endpoint.host'],
  [{ all: endpoint('host: mn02') }, 'note cluster.endpoint.host'],
  [{ all: endpoint('host: 192.168.10.1, port: 8443') }],
  [{ all: endpoint('name: wn01') }, 'error cluster.endpoint.name'],
  [{ all: endpoint('port: 10250') }, 'error cluster.endpoint.port'],
  [{ all: endpoint('port: 8404') }, 'error cluster.endpoint.port'],
  [{ all: endpoint('port: 30443') }, 'error cluster.endpoint.port'],
  [{ all: endpoint(''), wn01: 'haproxy: { livenessPort: 10250 }' }, 'error haproxy.livenessPort'],
  [
    { all: endpoint('', "kubeadm: { apiServerExtraArgs: { permit-port-sharing: 'false' } }") },
    'error kubeadm.apiServerExtraArgs.permit-port-sharing',
  ],
  [
    { all: endpoint('', 'keepalived: { weight: -1 }, haproxy: { interval: 2 }') },
    'note keepalived.weight',
    'note haproxy.interval',
  ],
  [{ all: endpoint(''), workers: 'haproxy: { nodeLocalInterval: 2, rise: 2 }' }],
  [{ all: endpoint('host: lb.test', 'haproxy: { rise: 2 }') }, 'note haproxy.rise'],
  [{ all: 'haproxy: { nodeLocalInterval: 2 }' }, 'note haproxy.nodeLocalInterval'],
])('checks of %j', (layers, ...expected) => {
  expect(verdicts(layers)).toEqual(expected);
});

describe('playbooks', () => {
  type Loaded = Awaited<ReturnType<typeof load>>;
  const listRoles = (book: Playbook<string, Loaded['worker']['vars']>, { cluster }: Loaded, host: Loaded['worker']) =>
    book
      .build(cluster)
      .filter(({ hosts }) => hosts.includes(host))
      .flatMap(({ steps }) => steps.filter((step) => step.isFor(host)))
      .map((step) => ({ ...step, ...step.prepare(host, cluster.all.hosts) }).role)
      .filter((role) => /haproxy|keepalived|endpoint/.test(role))
      .join(' ');

  test.each<[object, string, string, string]>([
    [{}, 'local-haproxy endpoint-change endpoint-change', 'local-haproxy endpoint-change', 'local-haproxy'],
    [{ vip }, 'haproxy keepalived', '', ''],
    [{ vip, name, port: 6443 }, 'haproxy keepalived endpoint-change', 'endpoint-change', ''],
    [{ host: '10.9.0.1' }, '', '', ''],
    [{ host: 'lb.test' }, 'endpoint-change endpoint-change', 'endpoint-change', ''],
  ])('with %j', async (settings, ...expected) => {
    const loaded = await load(settings);
    const { controlPlane, worker } = loaded;
    expect([
      listRoles(site, loaded, controlPlane),
      listRoles(site, loaded, worker),
      listRoles(upgrade, loaded, worker),
    ]).toEqual(expected);
  });

  test.each([
    { hasVip: true, check: false, written: ['with VRRP'] },
    { hasVip: true, check: true, written: ['with VRRP', 'without'] },
    { hasVip: false, check: false, written: ['without', 'without'] },
    { hasVip: false, check: true, written: ['without'] },
  ])('the firewall stays open for an earlier virtual IP: %j', async ({ hasVip, check, written }) => {
    const { cluster, controlPlane } = await load({}, { firewall: 'rules' });
    const steps = site.build(cluster).flatMap((each) => each.steps);
    const hosts = fakeHosts({
      hosts: cluster.all.hosts,
      state: {},
      answer: (_, script) =>
        script === nodeEndpointProbe.script.text && hasVip
          ? formatSections({ vipFiles: '/etc/keepalived/keepalived.conf\n' })
          : '',
    });
    for (const step of steps.filter((each) => each.role === 'firewalld' && each.isFor(controlPlane)))
      await hosts.run(step, controlPlane.name, { check });
    const files = hosts.appliedChanges.filter((change) => change.name.endsWith('services/konverge-hosts.xml'));
    expect(
      files.map((file) => (JSON.stringify(file.changes).includes('keepalived') ? 'with VRRP' : 'without')),
    ).toEqual(written);
  });
});

describe('role vars', () => {
  const always = { 'shutdown-watch-termination-grace-period': '5s' };
  const sharing = { ...always, 'permit-port-sharing': 'true' };
  const delay = { ...always, 'shutdown-delay-duration': '20s' };

  test.each<[object, object, readonly string[], readonly string[]]>([
    [{}, sharing, ['Port-6443'], []],
    [{ port: 8443 }, always, [], []],
    [{ vip }, always, [], []],
    [{ vip, port: 6443 }, sharing, ['Port-6443'], []],
    [{ host: 'lb.test', port: 443 }, delay, [], []],
    [{ host: '10.9.0.1', name }, { ...sharing, ...delay }, [], ['10.9.0.1']],
  ])('kubeadm with %j', async (settings, ...expected) => {
    const { vars, controlPlane } = await load(settings);
    const { apiServer, ignorePreflightErrors, certSANs } = vars.kubeadmInit(controlPlane);
    expect([apiServer.extraArgs, ignorePreflightErrors, certSANs]).toEqual(expected);
  });

  test("the operator's shutdown delay wins", async () => {
    const others = parse('kubeadm: { apiServerExtraArgs: { shutdown-delay-duration: 5s } }');
    const { vars, controlPlane } = await load({ host: 'lb.test' }, others);
    expect(vars.kubeadmInit(controlPlane).apiServer.extraArgs['shutdown-delay-duration']).toBe('5s');
  });

  test.each<[object, string, string, readonly string[]]>([
    [{}, '6443/tcp:itself 8404/tcp:itself', '6443/tcp:itself 8404/tcp:itself', ['k8s-api.internal']],
    [{ vip, name }, '8443/tcp:anyone 8404/tcp:itself vrrp:hosts', '', [vip, name]],
    [{ vip, port: 6443 }, '6443/tcp:itself 8404/tcp:itself vrrp:hosts', '', [vip]],
    [{ host: 'lb.test' }, '', '', ['lb.test']],
  ])('ports and proxy exceptions with %j', async (settings, onControlPlane, onWorker, except) => {
    const { vars, controlPlane, worker } = await load(settings, { proxy: { http: 'http://proxy.test:3128' } });
    const [first, second] = [controlPlane, worker].map((host) =>
      vars
        .firewalld(host)
        .ports.filter(({ owner }) => owner === 'haproxy' || owner === 'keepalived')
        .map(({ what, askedBy }) => `${what}:${askedBy}`)
        .join(' '),
    );
    expect([first, second]).toEqual([onControlPlane, onWorker]);
    expect(vars.proxyAndCa(worker).proxy?.except.slice(2, 2 + except.length)).toEqual(except);
  });

  test('the interval of node-local checks grows with the cluster, and a stall of ten seconds is tolerated', async () => {
    const { cluster, worker } = await load({});
    const results = [1, 100, 101, 500, 5000].map((count) =>
      buildLocalHaproxyVars(worker, cluster.group('controlPlane'), count),
    );
    expect(results.map(({ interval, fall }) => `${interval}s x ${fall}`)).toEqual([
      '1s x 10',
      '1s x 10',
      '2s x 5',
      '5s x 2',
      '5s x 2',
    ]);
  });
});
