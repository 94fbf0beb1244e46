/* evidence
needs: no lab
covers: [cluster/features/addons, kube/addons, kube/helm, kube/manifests]
proves:
  Add-on presets, with upstream's files: API server
*/

import { createHash } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import { chart, defaultVersion, folderOf, mirror, usePresetServer } from '../cluster/features/addons/upstream.ts';
import { describeUpstream, readUpstream } from '../support/upstream.ts';

// Applies upstream's own files with presets to a real API server. It has no nodes, so no pod runs.
// test/faults/large-presets.servers.test.ts has the presets with many CRDs.

vi.setConfig({ testTimeout: 300_000 });

describeUpstream("upstream's chart or manifest of a preset", () => {
  const { get, container, converge } = usePresetServer();

  // It comes first because its APIService never becomes available here, which the other add-ons must tolerate.
  test('metrics-server verifies the kubelets', async () => {
    await converge(chart('metrics-server'));
    const args = await container('/apis/apps/v1/namespaces/kube-system/deployments/metrics-server', 'args');
    expect(args).toContain('--kubelet-preferred-address-types=InternalIP,ExternalIP,Hostname');
    expect(args).not.toContain('--kubelet-insecure-tls');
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
