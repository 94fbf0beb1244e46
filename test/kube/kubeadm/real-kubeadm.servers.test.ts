import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { dnsOnePerNode, dnsResources } from '../../../kube/api/dns-resources.ts';
import { defineKubectl } from '../../../kube/api/kubectl.ts';
import { staticPodManifestPath, staticPods } from '../../../kube/control-plane/static-pod.ts';
import { stagedManifestPath } from '../../../kube/control-plane/static-pod-lifecycle.ts';
import { keepAnonymousDiscoveryOff, refusesAnonymousProbe } from '../../../kube/kubeadm/anonymous-discovery.ts';
import {
  buildDiscoveryKubeconfig,
  buildInitConfig,
  buildJoinConfig,
  writeTempConfig,
} from '../../../kube/kubeadm/config.ts';
import { writePatches } from '../../../kube/kubeadm/patches.ts';
import { kubeadmResources } from '../../../kube/kubeadm/pod-settings.ts';
import type { ClusterSettings } from '../../../kube/kubeadm/settings.ts';
import { removeStoredResolver, storedResolverAbsent, systemdResolvConf } from '../../../kube/kubelet/resolver.ts';
import { type Probe, type Script, sh } from '../../../lib/index.ts';
import { controlPlaneStateProbe } from '../../../roles/control-plane-config/pod-files.ts';
import { podChanges } from '../../../roles/control-plane-config/pods.ts';
import { discoveryFile, joinScript } from '../../../roles/kubeadm-join/join-script.ts';
import { restartTogether } from '../../../roles/kubeadm-upgrade/joint-restart.ts';
import { type ApiServer, installClusterPrograms, startApiServer } from '../../support/api-server.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { converge, localWriter, runOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

// The real kubeadm and API server. No kubelet runs, so only the phases that write files or objects do.

const token = 'abcdef.0123456789abcdef';
const machine = { name: 'cp', address: '192.0.2.1' };
const binding =
  '/apis/rbac.authorization.k8s.io/v1/namespaces/kube-public/rolebindings/kubeadm:bootstrap-signer-clusterinfo';
const pods = {
  apiServer: { resources: { requests: { memory: '1024Mi' } }, env: { GOMEMLIMIT: '900MiB', TEXT: `a "b" 'c' $d %s` } },
  scheduler: { resources: { requests: { cpu: null }, limits: { cpu: 0.05 } } },
  etcd: { env: { GOGC: '50' } },
};

let server: ApiServer;
beforeAll(async () => {
  server = await startApiServer({ flags: ['--authorization-mode=RBAC', '--enable-bootstrap-token-auth'] });
});
afterAll(() => server.stop());

const api = () => ({ address: '127.0.0.1', port: server.port });
const settingsWith = (overrides: Parameters<typeof clusterSettings>[0] = {}) =>
  clusterSettings({ version: '1.34.3', endpoint: '127.0.0.1', endpointPort: server.port, ...overrides });
const containerOf = (manifest = '') => parse(manifest).spec.containers[0];

async function createNode({ version = '1.34.3', isJoined = true } = {}) {
  const box = await sandbox({ folders: ['/run'] });
  const { kubernetes } = await installClusterPrograms();
  const kubeadm = join(kubernetes, '..', version, 'kubeadm');
  // A stub of `kubeadm join` runs two of its phases. The second needs an admin.conf, with which the first would skip discovery.
  await box.stub(
    'kubeadm',
    `[ "$1" = join ] || exec ${kubeadm} "$@"
shift
${kubeadm} join phase kubelet-start "$@" && cp ${server.kubeconfig} /etc/kubernetes/admin.conf &&
  ${kubeadm} join phase control-plane-prepare control-plane "$@"`,
  );
  await box.stub('kubectl', `exec ${kubernetes}/kubectl "$@"`);
  await box.stub('systemctl', '');
  if (isJoined) {
    await box.put('/etc/kubernetes/admin.conf', readFileSync(server.kubeconfig, 'utf8'));
    await box.put(staticPodManifestPath('kube-apiserver'), '');
  }
  const writer = localWriter('dash', box.environment);
  async function run(script: Script, stdin = '') {
    const { code, stdout, stderr } = await runOn('dash', script, box.environment, stdin);
    if (code !== 0) throw new Error(`exit ${code}: ${String(stderr)}`);
    return stdout;
  }
  const read = async <State>(probe: Probe<State>) => probe.parse(await run(probe.script));
  /** Runs phases with the configuration and the patches of a full `kubeadm init`. */
  const init = (settings: ClusterSettings, ...phases: readonly string[]) =>
    run(
      sh`${writeTempConfig('init')}
${writePatches(settings)}
for phase in ${phases}; do
  # shellcheck disable=SC2086
  kubeadm init phase $phase --config "$d/config.yaml" || exit
done`,
      buildInitConfig({ settings, machine, controlPlanes: [machine], token }),
    );
  const storeCluster = () =>
    init(
      settingsWith(),
      ...['upload-config kubeadm', 'bootstrap-token'].map((phase) => `${phase} --kubeconfig ${server.kubeconfig}`),
    );
  /** Returns the manifests that `site` compares a node with. */
  async function readDesired(settings: ClusterSettings) {
    const config = buildInitConfig({ settings, machine, controlPlanes: [machine] });
    const state = await read(controlPlaneStateProbe(staticPods, config, api(), settings));
    return Object.fromEntries([...(state?.pods ?? [])].map(([pod, { desired }]) => [pod, desired]));
  }
  return { box, writer, run, read, init, storeCluster, readDesired };
}

describe('the settings of the control-plane pods', () => {
  it("are merged over kubeadm's resources, which konverge knows", async () => {
    const node = await createNode();
    await node.storeCluster();
    const plain = await node.readDesired(settingsWith());
    const { coredns: _, ...known } = kubeadmResources;
    expect({
      apiServer: containerOf(plain['kube-apiserver']).resources,
      controllerManager: containerOf(plain['kube-controller-manager']).resources,
      scheduler: containerOf(plain['kube-scheduler']).resources,
      etcd: containerOf(plain['etcd']).resources,
    }).toEqual(known);
    const patched = await node.readDesired(settingsWith({ pods }));
    expect(containerOf(patched['kube-apiserver'])).toMatchObject({
      resources: { requests: { cpu: '250m', memory: '1Gi' } },
      env: Object.entries(pods.apiServer.env).map(([name, value]) => ({ name, value })),
    });
    expect(containerOf(patched['kube-scheduler']).resources).toEqual({ limits: { cpu: '50m' } });
    expect(patched['kube-controller-manager']).toBe(plain['kube-controller-manager']);
    expect(podChanges(plain['etcd'] ?? '', patched['etcd'] ?? '').map(({ path }) => path)).toEqual(['env']);
  });

  it.each(['1.30.3', '1.34.3'])('are the same in init and site with kubeadm %s', async (version) => {
    const node = await createNode({ version });
    const settings = settingsWith({ version, pods });
    await node.init(settings, 'control-plane all', 'etcd local');
    const desired = await node.readDesired(settings);
    expect(desired['kube-apiserver']).toContain('GOMEMLIMIT');
    for (const pod of staticPods)
      expect(podChanges((await node.box.get(staticPodManifestPath(pod))) ?? '', desired[pod] ?? '')).toEqual([]);
  });

  it('are in the manifests that an upgrade stages', async () => {
    const node = await createNode();
    const settings = settingsWith({ pods });
    const desired = await node.readDesired(settings);
    await node.box.put(staticPodManifestPath('etcd'), desired['etcd'] ?? '');
    const stored = await server.kubectl([
      '-n',
      'kube-system',
      'get',
      'cm',
      'kubeadm-config',
      '-o',
      'jsonpath={.data.ClusterConfiguration}',
    ]);
    const target = { name: machine.name, settings, api: { address: machine.address, port: settings.apiPort } };
    // The script exits before it renews certificates or restarts anything.
    const running = { api: '1.33.4', configuration: stored, components: [], kubeProxy: '', nodes: [] };
    await restartTogether(node.writer, target, running, sh`exit 0`);
    for (const pod of staticPods)
      expect(podChanges((await node.box.get(stagedManifestPath(pod))) ?? '', desired[pod] ?? '')).toEqual([]);
  });
});

describe('a cluster without anonymous discovery', () => {
  it('takes a control-plane node, which gets the settings of its pods', async () => {
    const [via, node] = [await createNode(), await createNode({ isJoined: false })];
    await via.storeCluster();
    expect(await via.read(refusesAnonymousProbe(api()))).toBe(false);
    await server.call('DELETE', binding);
    await expect.poll(() => via.read(refusesAnonymousProbe(api())), { timeout: 20_000 }).toBe(true);
    // The phase that stores the kubelet's configuration would wait for a Node.
    const kubelet = 'apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\ncgroupDriver: systemd\n';
    await server.kubectl(['-n', 'kube-system', 'create', 'cm', 'kubelet-config', `--from-literal=kubelet=${kubelet}`]);
    await server.kubectl([
      'create',
      'clusterrolebinding',
      'join',
      '--clusterrole=reader',
      '--group=system:bootstrappers',
    ]);
    await server.kubectl([
      'create',
      'clusterrole',
      'reader',
      '--verb=get',
      '--resource=configmaps',
      '--resource-name=kubelet-config',
    ]);

    const settings = settingsWith({ pods, timeout: 30 });
    const caPem = readFileSync(join(dirname(server.kubeconfig), 'cert'), 'utf8');
    const config = buildJoinConfig({
      settings,
      machine,
      token,
      caCertHash: '',
      discoveryFile,
      certificateKey: 'ab'.repeat(32),
    });
    await node.run(
      joinScript(settings, undefined, true),
      `${buildDiscoveryKubeconfig(settings, caPem, token)}\n${config}`,
    );
    expect(await node.box.get('/etc/kubernetes/bootstrap-kubelet.conf')).toContain(token);
    const desired = await via.readDesired(settings);
    for (const pod of ['kube-apiserver', 'kube-scheduler'] as const)
      expect(podChanges((await node.box.get(staticPodManifestPath(pod))) ?? '', desired[pod] ?? '')).toEqual([]);
    expect(String(await node.run(sh`ls /run`))).toBe('');
  });

  it('stays so after kubeadm has created the binding, even if the upgrade fails or is killed', async () => {
    const node = await createNode();
    const upgrade = (script: Script) =>
      node.run(sh`${defineKubectl(api())}
${keepAnonymousDiscoveryOff(script)}`);
    const create = sh`k -n kube-public create rolebinding kubeadm:bootstrap-signer-clusterinfo --role=kubeadm:bootstrap-signer-clusterinfo --user=system:anonymous`;
    await server.call('DELETE', binding);
    await expect(upgrade(sh`${create}; exit 3`)).rejects.toThrow('exit 3');
    expect(await server.call('GET', binding)).toBeUndefined();
    // A killed script runs no trap.
    await upgrade(sh`${create}; trap - EXIT; exit 0`);
    expect(await server.call('GET', binding)).toBeDefined();
    await upgrade(sh`:`);
    expect(await server.call('GET', binding)).toBeUndefined();

    await node.storeCluster();
    await upgrade(sh`:`);
    expect(await server.call('GET', binding)).toBeDefined();
  });
});

it('kubeadm and site give CoreDNS the same resources and placement, and site restores the defaults', async () => {
  const node = await createNode();
  const changes = { requests: { cpu: null }, limits: { memory: '300Mi', cpu: 0.5 } };
  const apply = (resources?: typeof changes) => converge('dash', dnsResources(resources, api()), node.box.environment);
  await expect(apply(changes)).rejects.toThrow('no Deployment kube-system/coredns');
  const printed = await node.init(
    settingsWith({ corednsResources: changes, corednsOnePerNode: true }),
    'addon coredns --print-manifest',
  );
  const deployment = parseAllDocuments(
    String(printed)
      .replace(/^[^]*?---/, '')
      .replaceAll(/^---/gm, '---\n'),
  )[0]?.toJS();
  await server.call('POST', '/apis/apps/v1/namespaces/kube-system/deployments', deployment);
  expect(await apply(changes)).toEqual([]);
  expect(await apply()).toEqual([
    { path: 'requests.cpu', to: '100m' },
    { path: 'limits.cpu', from: '500m' },
    { path: 'limits.memory', from: '300Mi', to: '170Mi' },
  ]);
  expect(await apply(changes)).toHaveLength(3);

  const place = (isRequired: boolean) => converge('dash', dnsOnePerNode(isRequired, api()), node.box.environment);
  expect(await place(true)).toEqual([]);
  expect(await place(false)).toEqual([{ path: 'onePerNode', from: 'true', to: 'false' }]);
  expect(await place(true)).toEqual([{ path: 'onePerNode', from: 'false', to: 'true' }]);
});

it.each(['1.29.4', '1.34.3'])(
  'kubeadm %s gives each node its own resolvConf, and keeps a custom one',
  async (version) => {
    const node = await createNode({ version });
    const settings = settingsWith({ version });
    await node.init(
      settings,
      `upload-config kubeadm --kubeconfig ${server.kubeconfig}`,
      `bootstrap-token --kubeconfig ${server.kubeconfig}`,
    );
    await server.kubectl([
      'create',
      'clusterrolebinding',
      `join-${version}`,
      '--clusterrole=cluster-admin',
      '--group=system:bootstrappers',
    ]);
    const configMaps = '/api/v1/namespaces/kube-system/configmaps';
    async function store(path: string) {
      const kubelet = `apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\nresolvConf: ${path}\nmaxPods: 50\n`;
      await server.call('DELETE', `${configMaps}/kubelet-config`);
      await server.call('POST', configMaps, { metadata: { name: 'kubelet-config' }, data: { kubelet } });
    }
    /**
     * Returns the configuration of a new node. The stub of systemctl kills kubeadm before it waits for a kubelet. Go
     * handles SIGTERM in a thread, so kubeadm could exit with 0 before that has run.
     */
    async function joinWith(resolved: 'active' | 'inactive') {
      const { box, run } = await createNode({ version, isJoined: false });
      await box.stub('systemctl', `case $1 in is-active) echo ${resolved} ;; restart) kill -9 $PPID ;; esac`);
      const caPem = readFileSync(join(dirname(server.kubeconfig), 'cert'), 'utf8');
      const config = buildJoinConfig({ settings, machine, token, caCertHash: '', discoveryFile });
      await expect(
        run(joinScript(settings, undefined, true), `${buildDiscoveryKubeconfig(settings, caPem, token)}\n${config}`),
      ).rejects.toThrow('exit 137');
      const { resolvConf, maxPods } = parse((await box.get('/var/lib/kubelet/config.yaml')) ?? '');
      return [resolvConf, maxPods];
    }

    const prepare = () => converge('dash', storedResolverAbsent(api()), node.box.environment);

    await store(systemdResolvConf);
    expect(await joinWith('inactive')).toEqual([systemdResolvConf, 50]);
    expect(await prepare()).toHaveLength(1);
    expect(await joinWith('inactive')).toEqual([undefined, 50]);
    expect(await joinWith('active')).toEqual([systemdResolvConf, 50]);

    await store('/etc/pods.conf');
    expect(await prepare()).toEqual([]);
    expect(removeStoredResolver({ kubelet: { resolvConf: systemdResolvConf } }).text).toBe('');
  },
);
