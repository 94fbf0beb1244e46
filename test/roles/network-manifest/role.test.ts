import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { networkManifest } from '../../../roles/network-manifest/index.ts';
import { answerBeforeChanges, inventory, kubeadmStateOutput, stateOutputs } from '../../support/kubernetes-hosts.ts';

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
    answer: answerBeforeChanges({ ...stateOutputs(kubeadmStateOutput.controlPlane), 'file-content': stored }),
  });
  return cluster.run(networkManifest(vars), on);
}

const sha256 = createHash('sha256').update(text).digest('hex');

test('writes the manifest on every node and applies it from the first healthy one', async () => {
  const file = 'file /etc/kubernetes/konverge/network.yaml';
  expect(await run('mn01', { text })).toEqual([`mn01: ${file}`, 'mn01: manifest network']);
  expect(await run('mn02', { text })).toEqual([`mn02: ${file}`]);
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
