import { readdirSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { afterEach, beforeEach, expect } from 'vitest';
import { networkPlugin } from '../../../../cluster/features/network/schema.ts';
import { keepInstalled } from '../../../../cluster/features/upgrade/keep-installed.ts';
import { getAtPath } from '../../../../lib/core/objects.ts';
import { type AddonProject, addonHost, loadAddonProject } from '../../../support/addon-host.ts';
import { type ApiServer, startApiServer } from '../../../support/api-server.ts';
import { serve } from '../../../support/file-server.ts';

// Shared with test/faults/cilium-versions.servers.test.ts.

export const pathOf = (file: string): string => resolve(process.env['KONVERGE_UPSTREAM'] ?? '', 'network', file);
const gatewayFolder = '../addons/gateway-api-1.4.1';
const ciliumVersions = ['1.17.18', '1.18.12', '1.19.6', '1.20.0'];

/** Serves the files at their upstream paths, so that the plugins' own URLs and checksums are used. */
export async function project(network: object, vars: object = {}): Promise<AddonProject> {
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

/** Gives each test of the suite a new API server. */
export function usePluginServer() {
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

  return { server: () => api, get, agent, apply, converge };
}
