/* evidence
needs: no lab
covers: [cluster/features/network, kube/helm]
proves:
  Upgrades and adoption of Cilium, with upstream's charts: API server
*/

import { expect, test } from 'vitest';
import { pathOf, project, usePluginServer } from '../cluster/features/network/upstream.ts';
import { describeUpstream } from '../support/upstream.ts';

describeUpstream("upstream's charts of Cilium", () => {
  const { server, get, agent, apply, converge } = usePluginServer();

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
    const images = await server().kubectl([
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
    await server().helm(['install', 'cilium', pathOf('cilium-1.17.18.tgz'), '-n', 'kube-system']);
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

  test('Cilium 1.19 gets Gateway API 1.4.1 first, and so has its GatewayClass', async () => {
    const network = { plugin: 'cilium', kubeProxy: false, cilium: { values: { gatewayAPI: { enabled: true } } } };
    await apply({ ...(await project(network)), addons: { 'gateway-api': true } });
    expect(await get('/apis/gateway.networking.k8s.io/v1/gatewayclasses/cilium')).toBeDefined();
  });
});
