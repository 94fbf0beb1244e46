/* evidence
needs: no lab
covers: [cluster/features/addons, kube/addons, kube/helm, kube/manifests]
proves:
  Add-on presets, with upstream's files: API server
*/

import { createHash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { presetVersion } from '../../../../cluster/features/addons/preset.ts';
import { presets } from '../../../../cluster/features/addons/presets/index.ts';
import { getAtPath } from '../../../../lib/core/objects.ts';
import { type AddonProject, addonHost } from '../../../support/addon-host.ts';
import { type ApiServer, startApiServer } from '../../../support/api-server.ts';
import { serve } from '../../../support/file-server.ts';
import { describeUpstream, readUpstream } from '../../../support/upstream.ts';

// Applies upstream's own files with each preset to a real API server. It has no nodes, so no pod runs.

const folderOf = (name: string, version: string): string => `addons/${name}-${version}`;
const pathOf = (folder: string): string => resolve(process.env['KONVERGE_UPSTREAM'] ?? '', folder);

function defaultVersion(name: string): string {
  const [preset = { versions: {} }] = presets.filter((candidate) => candidate.name === name);
  return presetVersion(preset, {}, '1.34.3');
}

/** The chart's folder replaces its archive, which upstream does not keep in git. */
const chart = (name: string, settings: object = {}): AddonProject => ({
  addons: { [name]: { preset: true, chart: pathOf(folderOf(name, defaultVersion(name))), wait: false, ...settings } },
});

/** Serves the files at their upstream paths, so that the preset's own URLs and checksums are used. */
async function mirror(files: Readonly<Record<string, string>>): Promise<object> {
  const entries = Object.entries(files).flatMap(([prefix, folder]) =>
    readdirSync(pathOf(folder)).map((file) => [
      `${prefix}/${file}`,
      { body: Buffer.from(readUpstream(`${folder}/${file}`)) },
    ]),
  );
  const { url } = await serve(Object.fromEntries(entries));
  return {
    kubernetesPackages: url,
    imageRepository: 'mirror.test/k8s',
    calicoImages: 'mirror.test/calico',
    releases: url,
    calicoManifests: url,
    rewrite: { 'https://raw.githubusercontent.com': url },
  };
}

vi.setConfig({ testTimeout: 300_000 });

describeUpstream("upstream's chart or manifest of each preset", () => {
  let api: ApiServer;
  beforeAll(async () => {
    api = await startApiServer();
  });
  afterAll(() => api.stop());

  const get = async (path: string, ...fields: (string | number)[]) => getAtPath(await api.call('GET', path), fields);
  const container = (path: string, field: string) => get(path, 'spec', 'template', 'spec', 'containers', 0, field);

  async function converge(project: AddonProject) {
    const host = await addonHost(api);
    const predicted = await host.run(project, 'site', true);
    const first = await host.run(project, 'site');
    expect(first.names).not.toEqual([]);
    expect(predicted.names).toEqual(expect.arrayContaining([...first.names]));
    expect((await host.run(project, 'site')).lines).toEqual([]);
    await host.run(project, 'verify');
    return host;
  }

  // It comes first because its APIService never becomes available here, which the other add-ons must tolerate.
  test('metrics-server verifies the kubelets', async () => {
    await converge(chart('metrics-server'));
    const args = await container('/apis/apps/v1/namespaces/kube-system/deployments/metrics-server', 'args');
    expect(args).toContain('--kubelet-preferred-address-types=InternalIP,ExternalIP,Hostname');
    expect(args).not.toContain('--kubelet-insecure-tls');
  });

  test('metallb announces its pools from control-plane nodes that run pods', async () => {
    // No pod serves the webhook.
    const values = { crds: { validationFailurePolicy: 'Ignore' } };
    await converge(chart('metallb', { values, pools: { main: ['192.168.10.200-192.168.10.210', '192.168.10.99'] } }));
    const base = '/apis/metallb.io/v1beta1/namespaces/metallb-system';
    expect(await get(`${base}/ipaddresspools/main`, 'spec', 'addresses')).toEqual([
      '192.168.10.200-192.168.10.210',
      '192.168.10.99-192.168.10.99',
    ]);
    expect(await get(`${base}/l2advertisements/konverge`, 'spec', 'ipAddressPools')).toEqual(['main']);
    const daemonSets = '/apis/apps/v1/namespaces/metallb-system/daemonsets';
    expect(await get(daemonSets, 'items')).toHaveLength(1);
    expect(await container(`${daemonSets}/metallb-speaker`, 'args')).toContain('--ignore-exclude-lb');
  });

  test('cert-manager brings its CRDs, which stay after its removal', async () => {
    // No controller would run the hook's Job.
    const host = await converge(chart('cert-manager', { values: { startupapicheck: { enabled: false } } }));
    await host.run({ addons: { 'cert-manager': { state: 'absent' } } }, 'site');
    expect(await get('/apis/apps/v1/namespaces/cert-manager/deployments', 'items')).toEqual([]);
    expect(await get('/apis/cert-manager.io/v1/certificates', 'items')).toEqual([]);
  });

  test('local-path is the default class', async () => {
    const version = defaultVersion('local-path');
    const files = { [`/rancher/local-path-provisioner/v${version}/deploy`]: folderOf('local-path', version) };
    await converge({
      addons: { 'local-path': { path: '/data/volumes', wait: false } },
      vars: { mirror: await mirror(files) },
    });
    expect(await get('/apis/storage.k8s.io/v1/storageclasses/local-path', 'metadata', 'annotations')).toMatchObject({
      'storageclass.kubernetes.io/is-default-class': 'true',
    });
    const config = await get(
      '/api/v1/namespaces/local-path-storage/configmaps/local-path-config',
      'data',
      'config.json',
    );
    expect(config).toContain('"/data/volumes"');
  });

  test('gateway-api keeps its version in site, and moves in upgrade', async () => {
    const files = Object.fromEntries(
      ['1.4.1', '1.6.1'].map((v) => [
        `/kubernetes-sigs/gateway-api/v${v}/config/crd/standard`,
        folderOf('gateway-api', v),
      ]),
    );
    const vars = { mirror: await mirror(files) };
    const host = await converge({ addons: { 'gateway-api': { version: '1.4.1' } }, vars });
    const project = { addons: { 'gateway-api': true }, vars };
    expect((await host.run(project, 'site')).lines).toEqual([]);
    await host.run(project, 'upgrade');
    expect((await host.run(project, 'site')).lines).toEqual([]);
    expect(await get('/apis/gateway.networking.k8s.io/v1/tlsroutes', 'items')).toEqual([]);
  });

  test.each([
    ['iptables', '169.254.20.10,10.96.0.10', '__PILLAR__CLUSTER__DNS__'],
    ['ipvs', '169.254.20.10', '10.96.0.10'],
  ])('nodelocal-dns in %s mode listens on %s', async (mode, addresses, clusterDns) => {
    const version = defaultVersion('nodelocal-dns');
    const folder = folderOf('nodelocal-dns', version);
    const sha256 = createHash('sha256')
      .update(readUpstream(`${folder}/nodelocaldns.yaml`))
      .digest('hex');
    await converge({
      addons: { 'nodelocal-dns': { sha256, wait: false } },
      vars: {
        mirror: await mirror({ [`/kubernetes/kubernetes/v${version}/cluster/addons/dns/nodelocaldns`]: folder }),
        kubeadm: { kubeProxy: { mode } },
        coredns: { upstreams: ['192.168.10.1'] },
      },
    });
    const daemonSet = '/apis/apps/v1/namespaces/kube-system/daemonsets/node-local-dns';
    expect(await container(daemonSet, 'args')).toContain(addresses);
    expect(await container(daemonSet, 'image')).toMatch(/^mirror\.test\/k8s\/dns\//);
    const corefile = String(await get('/api/v1/namespaces/kube-system/configmaps/node-local-dns', 'data', 'Corefile'));
    expect(new Set(corefile.match(/(?<=forward \. )\S+/g))).toEqual(new Set([clusterDns]));
    expect(corefile.replaceAll('__PILLAR__CLUSTER__DNS__', '')).not.toContain('PILLAR');
  });
});
