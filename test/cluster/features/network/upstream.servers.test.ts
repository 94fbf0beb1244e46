/* evidence
needs: no lab
covers: [cluster/features/network, kube/helm, kube/manifests, roles/network-manifest]
proves:
  Network plugins Cilium, flannel and kube-router, with upstream's files: API server
*/

import { readdirSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { networkPlugin } from '../../../../cluster/features/network/schema.ts';
import { keepInstalled } from '../../../../cluster/features/upgrade/keep-installed.ts';
import { getAtPath } from '../../../../lib/core/objects.ts';
import { type AddonProject, addonHost, loadAddonProject } from '../../../support/addon-host.ts';
import { type ApiServer, startApiServer } from '../../../support/api-server.ts';
import { serve } from '../../../support/file-server.ts';
import { describeUpstream } from '../../../support/upstream.ts';

// Applies upstream's own files of each network plugin to a real API server. It has no nodes, so no pod runs.

const pathOf = (file: string): string => resolve(process.env['KONVERGE_UPSTREAM'] ?? '', 'network', file);
const gatewayFolder = '../addons/gateway-api-1.4.1';
const ciliumVersions = ['1.17.18', '1.18.12', '1.19.6', '1.20.0'];

/** Serves the files at their upstream paths, so that the plugins' own URLs and checksums are used. */
async function project(network: object, vars: object = {}): Promise<AddonProject> {
  const file = (name: string) => ({ body: readFileSync(pathOf(name)) });
  const charts = ciliumVersions.map((version) => ({
    apiVersion: 'v2',
    name: 'cilium',
    version,
    urls: [`cilium-${version}.tgz`],
  }));
  const { url } = await serve({
    '/index.yaml': { body: Buffer.from(JSON.stringify({ apiVersion: 'v1', entries: { cilium: charts } })) },
    ...Object.fromEntries(charts.flatMap(({ urls }) => urls.map((name) => [`/${name}`, file(name)]))),
    ...Object.fromEntries(
      readdirSync(pathOf(gatewayFolder)).map((name) => [
        `/kubernetes-sigs/gateway-api/v1.4.1/config/crd/standard/${name}`,
        file(`${gatewayFolder}/${name}`),
      ]),
    ),
    '/flannel-io/flannel/v0.28.9/Documentation/kube-flannel.yml': file('flannel-0.28.9.yaml'),
    '/cloudnativelabs/kube-router/v2.11.1/daemonset/kubeadm-kuberouter.yaml': file('kube-router-2.11.1.yaml'),
  });
  const rewrite = { 'https://raw.githubusercontent.com': url, 'https://helm.cilium.io': url };
  const images = { imageRepository: 'mirror.test/k8s', calicoImages: 'mirror.test/calico' };
  const mirror = { ...images, kubernetesPackages: url, releases: url, calicoManifests: url, rewrite };
  return { addons: {}, vars: { network, mirror, ...vars } };
}

vi.setConfig({ testTimeout: 300_000 });

describeUpstream("upstream's chart or manifest of each network plugin", () => {
  let api: ApiServer;
  let host: Awaited<ReturnType<typeof addonHost>>;
  beforeEach(async () => {
    api = await startApiServer();
    host = await addonHost(api);
  });
  afterEach(() => api.stop());

  const get = async (path: string, ...fields: (string | number)[]) => getAtPath(await api.call('GET', path), fields);
  const agent = (namespace: string, name: string) =>
    get(`/apis/apps/v1/namespaces/${namespace}/daemonsets/${name}`, 'spec', 'template', 'spec', 'containers', 0);

  async function apply(desired: AddonProject) {
    const { hosts, steps: addons } = await loadAddonProject(desired);
    const [node] = hosts;
    const plugin = node && networkPlugin(node.vars);
    // As in `site`, the Helm on the host's PATH is kept, so none is downloaded.
    const steps = [plugin?.preflight ?? [], addons.stages.beforeNetwork, plugin?.install ?? []]
      .flat()
      .map(keepInstalled);
    return host.run(desired, steps);
  }

  async function converge(desired: AddonProject): Promise<void> {
    const [node = expect.unreachable()] = (await loadAddonProject(desired)).hosts;
    expect((await apply(desired)).names).not.toEqual([]);
    expect((await apply(desired)).names).toEqual([]);
    const { namespace = 'kube-system', workloads = [] } = networkPlugin(node.vars).ready(node.vars);
    await api.kubectl(['-n', namespace, 'get', ...workloads]);
  }

  test('Cilium replaces kube-proxy, and moves through each minor version', async () => {
    const cilium = (version: string) =>
      project({ plugin: 'cilium', kubeProxy: false, cilium: { version, imageRegistry: 'mirror.test/cilium' } });
    await apply(await cilium('1.17.18'));
    await expect(apply(await cilium('1.19.6'))).rejects.toMatchObject({ code: 'Refused' });
    await apply(await cilium('1.18.12'));
    await apply(await cilium('1.19.6'));
    await converge(await cilium('1.20.0'));
    expect(await get('/api/v1/namespaces/kube-system/configmaps/cilium-config', 'data')).toMatchObject({
      ipam: 'kubernetes',
      'kube-proxy-replacement': 'true',
      'enable-ipv6': 'false',
    });
    expect(await agent('kube-system', 'cilium')).toMatchObject({
      env: expect.arrayContaining([{ name: 'KUBERNETES_SERVICE_HOST', value: 'k8s-api.internal' }]),
    });
    const images = await api.kubectl([
      '-n',
      'kube-system',
      'get',
      'daemonsets,deployments',
      '-o',
      'jsonpath={..image}',
    ]);
    expect(images.split(' ').filter((image) => !/^mirror\.test\/cilium\/[^@]+$/.test(image))).toEqual([]);
    await expect(apply(await project({ plugin: 'calico' }))).rejects.toThrow('it has cilium');
  });

  test('an adopted Cilium keeps its version and its IPAM mode', async () => {
    await api.helm(['install', 'cilium', pathOf('cilium-1.17.18.tgz'), '-n', 'kube-system']);
    const adopt = async (cilium: object) =>
      apply(await project({ plugin: 'cilium', cilium: { adopt: true, ...cilium } }));
    const values = { ipam: { mode: 'cluster-pool' } };
    await expect(adopt({ values })).rejects.toThrow('has cilium 1.17.18 from another installer');
    await expect(adopt({ version: '1.17.18' })).rejects.toThrow('from cluster-pool to kubernetes');
    await adopt({ version: '1.17.18', values });
    expect(await adopt({ values })).toMatchObject({ names: [] });
    expect(await get('/api/v1/namespaces/kube-system/configmaps/cilium-config', 'data')).toMatchObject({
      ipam: 'cluster-pool',
    });
  });

  test('Cilium beside kube-proxy chains portmap, and routes the pod subnet natively', async () => {
    const cilium = { version: '1.20.0', values: { routingMode: 'native' } };
    await apply(await project({ plugin: 'cilium', cilium }, { cluster: { podSubnet: '10.200.0.0/16' } }));
    expect(await get('/api/v1/namespaces/kube-system/configmaps/cilium-config', 'data')).toMatchObject({
      'cni-chaining-mode': 'portmap',
      'dnsproxy-enable-transparent-mode': 'true',
      'ipv4-native-routing-cidr': '10.200.0.0/16',
    });
  });

  test('Cilium 1.19 gets Gateway API 1.4.1 first, and so has its GatewayClass', async () => {
    const network = { plugin: 'cilium', kubeProxy: false, cilium: { values: { gatewayAPI: { enabled: true } } } };
    await apply({ ...(await project(network)), addons: { 'gateway-api': true } });
    expect(await get('/apis/gateway.networking.k8s.io/v1/gatewayclasses/cilium')).toBeDefined();
  });

  test('flannel gets the pod subnet, and keeps its backend', async () => {
    await converge(await project({ plugin: 'flannel' }, { cluster: { podSubnet: '10.200.0.0/16' } }));
    const config = await get('/api/v1/namespaces/kube-flannel/configmaps/kube-flannel-cfg', 'data', 'net-conf.json');
    expect(JSON.parse(String(config))).toMatchObject({ Network: '10.200.0.0/16', Backend: { Type: 'vxlan' } });
    await expect(apply(await project({ plugin: 'flannel', flannel: { backend: 'host-gw' } }))).rejects.toThrow(
      'backend',
    );
    await expect(apply(await project({ plugin: 'cilium' }))).rejects.toThrow('it has flannel');
  });

  test('kube-router replaces kube-proxy', async () => {
    await converge(await project({ plugin: 'kube-router', kubeProxy: false }));
    expect(await agent('kube-system', 'kube-router')).toMatchObject({
      image: 'docker.io/cloudnativelabs/kube-router:v2.11.1',
      args: expect.arrayContaining(['--run-service-proxy=true', '--service-cluster-ip-range=10.96.0.0/16']),
    });
  });

  test('any chart is a plugin, and another chart is refused', async () => {
    const chart = { chart: pathOf('cilium-1.19.6.tgz'), namespace: 'net', workloads: ['daemonset/cilium'] };
    await converge(await project({ plugin: 'chart', chart }));
    await expect(apply(await project({ plugin: 'chart', chart: { ...chart, release: 'other' } }))).rejects.toThrow(
      'net/cilium',
    );
  });
});
