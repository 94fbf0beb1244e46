/* evidence
needs: no lab
covers: [cluster/features/addons, kube/addons, kube/helm, kube/manifests]
proves:
  The presets MetalLB, cert-manager and Gateway API, with upstream's files: API server
*/

import { expect, test } from 'vitest';
import { chart, folderOf, mirror, usePresetServer } from '../cluster/features/addons/upstream.ts';
import { describeUpstream } from '../support/upstream.ts';

describeUpstream("upstream's files of a preset with many CRDs", () => {
  const { get, container, converge } = usePresetServer();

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
});
