import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { networkImageSteps, networkPlugin } from '../../../../cluster/features/network/schema.ts';
import { planRole } from '../../../../entries/testing.ts';
import { loadFixture } from '../../../support/inventory.ts';

async function load(network: string, files: Readonly<Record<string, string>> = {}) {
  const { hosts, folder } = await loadFixture({
    files: { ...files, 'all.yaml': `versions: { kubernetes: 1.34.3 }\nnetwork: { plugin: ${network} }\n` },
  });
  const [host] = hosts;
  if (host === undefined) throw new Error('the fixture has no host');
  return { hosts, host, folder, installVars: () => networkPlugin(host.vars).install?.prepare(host, hosts).vars };
}

// The tests run in the root of the repository, which has a package.json and a folder docs without a chart.
test.each([
  ['charts/mesh', 'inventory'],
  ['docs', 'inventory'],
  ['package.json', 'working'],
])('the chart %s is in the %s directory', async (path, base) => {
  const { folder, installVars } = await load(`chart, chart: { chart: ${path} }`);
  const expected = base === 'inventory' ? join(folder, path) : resolve(path);
  expect(installVars()).toMatchObject({ addon: { source: { chart: { path: expected } } } });
});

test.each([
  ['plugin.yaml', 'beside the inventory'],
  ['package.json', '"name": "konverge"'],
])('the manifest %s has the text %s', async (path, text) => {
  const { installVars } = await load(`manifest, manifest: { file: ${path} }`, {
    [`/${path}`]: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } } # beside the inventory',
  });
  expect(installVars()).toMatchObject({ text: expect.stringContaining(text) });
});

test.each([
  ['cilium', ['quay.io/cilium/cilium:v1.19.6']],
  ['cilium, cilium: { version: v1.18.12, imageRegistry: r.test/c }', ['r.test/c/cilium:v1.18.12']],
  ['cilium, cilium: { values: { image: { tag: own } } }', []],
  ['flannel', ['ghcr.io/flannel-io/flannel:v0.28.9', 'ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3']],
  ['flannel, flannel: { version: 0.26.0 }', []],
  ['kube-router, kubeRouter: { version: 2.5.0 }', ['docker.io/cloudnativelabs/kube-router:v2.5.0']],
])('upgrade pulls the images of %s in advance', async (network, images) => {
  const { hosts, host } = await load(network);
  const steps = networkImageSteps.pull.filter((step) => step.isFor(host));
  const plans = await Promise.all(steps.map((step) => planRole(step, { hosts, on: host.name })));
  expect(plans.map(({ resources }) => resources.map(({ id }) => id))).toEqual([images]);
});
