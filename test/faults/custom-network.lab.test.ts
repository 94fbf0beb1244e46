/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [cluster/features/addons, cluster/features/network, kube/addons, roles/network-manifest, roles/network-ready]
proves:
  Network plugin of your own: cluster with stubs
  Cloud controller before the pod network: cluster with stubs
*/

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { expectConverged, expectWorkingCluster, kubectlIn, resetHosts, run } from '../e2e/cluster.ts';
import { stubCloudController } from '../lab/addons.ts';
import { calicoManifestUrl, mirror } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import type { Shape } from '../lab/shape.ts';

// Two nodes whose network plugin is a manifest of the project, and whose kubelets wait for a cloud controller.

const folder = mkdtempSync(join(tmpdir(), 'konverge-own-'));
const file = join(folder, 'plugin.yaml');
const pair: Shape = {
  controlPlane: ['xn02'],
  workers: ['xn03'],
  vars: {
    network: { plugin: 'manifest', manifest: { file } },
    kubeadm: { ...overrides.kubeadm, kubeletExtraArgs: { 'cloud-provider': 'external' } },
    addons: { 'stub-cloud-controller-manager': { objects: stubCloudController } },
  },
};

afterAll(() => rmSync(folder, { recursive: true }));

it('site builds the cluster in one run', async () => {
  // The Calico stub is the lab's only plugin. Here it lacks the edits of the role calico.
  const manifest = await (await fetch(calicoManifestUrl)).text();
  writeFileSync(file, manifest.replaceAll('quay.io/calico', `${mirror.registry}/calico`));
  resetHosts(pair);
  const roles = run(pair, 'site').resources.map(({ role }) => role);
  expect([roles.includes('network-manifest'), roles.includes('calico')]).toEqual([true, false]);
});

it('the cloud controller has initialized both Nodes, which run a workload', () => {
  expect(kubectlIn(pair, ['get', 'nodes', '-o', 'jsonpath={.items[*].spec.providerID}'])).toBe(
    'stub://xn02 stub://xn03',
  );
  expectWorkingCluster(pair, { from: 'xn03', to: 'xn03' });
});

it('a second run changes nothing', () => expectConverged(pair));
