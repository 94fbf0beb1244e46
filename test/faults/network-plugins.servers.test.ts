/* evidence
needs: no lab
covers: [cluster/features/network, kube/helm, kube/manifests, roles/network-manifest]
proves:
  Network plugins Cilium, flannel and kube-router, with upstream's files: API server
*/

import { expect, test, vi } from 'vitest';
import { pathOf, project, usePluginServer } from '../cluster/features/network/upstream.ts';
import { describeUpstream } from '../support/upstream.ts';

// Applies upstream's own files of each network plugin to a real API server. It has no nodes, so no pod runs.

vi.setConfig({ testTimeout: 300_000 });

describeUpstream("upstream's chart or manifest of each network plugin", () => {
  const { get, agent, apply, converge } = usePluginServer();

  test('Cilium beside kube-proxy chains portmap, and routes the pod subnet natively', async () => {
    const cilium = { version: '1.20.0', values: { routingMode: 'native' } };
    await apply(await project({ plugin: 'cilium', cilium }, { cluster: { podSubnet: '10.200.0.0/16' } }));
    expect(await get('/api/v1/namespaces/kube-system/configmaps/cilium-config', 'data')).toMatchObject({
      'cni-chaining-mode': 'portmap',
      'dnsproxy-enable-transparent-mode': 'true',
      'ipv4-native-routing-cidr': '10.200.0.0/16',
    });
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
