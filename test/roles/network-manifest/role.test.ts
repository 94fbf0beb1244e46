import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { formatRecord } from '../../../lib/resources/records/store.ts';
import { networkManifest } from '../../../roles/network-manifest/index.ts';
import { answerBeforeChanges, inventory, kubeadmStateOutput, stateOutputs } from '../../support/kubernetes-hosts.ts';
import { answerDryRuns } from '../../support/named-probes.ts';

const text = `apiVersion: v1
kind: Namespace
metadata: { name: cilium }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: cilium, namespace: cilium }
`;

const run = async (...args: Parameters<typeof runRole>) => (await runRole(...args)).said();

function runRole(on: string, vars: Parameters<typeof networkManifest>[0], stored = text) {
  const cluster = fakeHosts({
    hosts: inventory,
    answer: answerBeforeChanges({
      ...stateOutputs(kubeadmStateOutput.controlPlane),
      'file-content': stored,
      records: '',
    }),
  });
  return cluster.run(networkManifest(vars), on);
}

const sha256 = createHash('sha256').update(text).digest('hex');

test('writes the manifest on every node and applies it from the first healthy one', async () => {
  const file = 'file /etc/kubernetes/konverge/network.yaml';
  expect(await run('mn01', { text })).toEqual([
    `mn01: ${file}`,
    'mn01: manifest network',
    'mn01: record network-manifest (add)',
  ]);
  expect(await run('mn02', { text })).toEqual([`mn02: ${file}`]);
});

test('a webhook that rejects the pods refuses the change of a workload, unless it is ignored', async () => {
  const metadata = { name: 'cilium', namespace: 'cilium', uid: '1' };
  const live = { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata, spec: { template: { spec: { containers: [] } } } };
  const changed = `${text}spec: { minReadySeconds: 5 }\n`;
  const outputs = answerBeforeChanges({
    ...stateOutputs(kubeadmStateOutput.controlPlane),
    'file-content': changed,
    records: '',
    'replacement-pods': JSON.stringify(live),
    'dry-runs': answerDryRuns('/pods', 'failed calling webhook "a.example"'),
  });
  const cluster = fakeHosts({
    hosts: inventory,
    answer: (name, script) =>
      script.includes('#said') ? `asked\n${JSON.stringify(live)}\n#said 0\n\n#end\n` : outputs(name, script),
    reply: (name, script) => (script.includes('# probe ') ? (outputs(name, script) ?? '') : ''),
  });
  await expect(cluster.run(networkManifest({ text: changed }), 'mn01')).rejects.toThrow(
    'the pods of DaemonSet cilium/cilium: failed calling webhook "a.example"',
  );
  const result = await cluster.run(networkManifest({ text: changed, ignoreAdmissionErrors: true }), 'mn01');
  expect(result.said()).toContain('mn01: manifest network');
});

test('typographic quotes in the manifest give a note', async () => {
  const { notes } = await runRole('mn02', { text: text.replace('{ name: cilium }', '{ name: “cilium” }') });
  expect(JSON.stringify(notes)).toMatch(/line 3 of the network manifest .*quot/);
});

test('downloads the manifest from source', async () => {
  const source = { urls: ['https://example.test/cilium.yaml'], sha256 };
  expect(await run('mn01', { source })).toContain('mn01: download /etc/kubernetes/konverge/network.yaml');
});

test.each([
  [{}, 'exactly one of text and source'],
  [{ text, source: { urls: ['https://x.test/y'], sha256 } }, 'exactly one of text and source'],
  [{ text: '# nothing\n' }, 'the manifest is empty'],
  [{ text: 'a: 1\n---\nb:\n    c: 1\n  d: 2\n' }, /manifest .*YAML/],
])('rejects %j before connecting', (vars, message) => {
  const [mn01] = inventory;
  if (mn01 === undefined) throw new Error('no mn01');
  expect(() => networkManifest(vars).prepare(mn01, inventory)).toThrow(message);
});

test('rejects a document that is not a Kubernetes object', async () => {
  await expect(run('mn01', { text: 'a: 1\n' }, 'a: 1\n')).rejects.toThrow('the network manifest is invalid');
});

test('reports an object that was removed from the manifest, unless it is deleted', async () => {
  const names = ['Namespace/cilium', 'DaemonSet.apps/cilium -n cilium', 'ConfigMap/gone -n a', 'ConfigMap/old -n a'];
  const answer = answerBeforeChanges({
    ...stateOutputs(kubeadmStateOutput.controlPlane),
    'file-content': text,
    records: `\x1erecord /network-manifest.json\n${formatRecord(names.map((name) => ({ type: 'object', name })))}`,
    'deleted-objects': '0\n',
  });
  const { notes } = await fakeHosts({ hosts: inventory, answer }).run(networkManifest({ text }), 'mn01');
  expect(notes).toEqual([expect.stringContaining('`kubectl delete ConfigMap/old -n a`')]);
});
