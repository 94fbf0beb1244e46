import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { forQuickStart, overrides } from '../lab/overrides.ts';
import { addressIn, quickStart } from '../lab/shape.ts';
import { loadFixture } from '../support/inventory.ts';

// What the lab reads from the lock file of its mirror, which exists only once the lab has started.
const archives = {
  containerd: '2.1.9',
  runc: '1.1.5',
  crictl: '1.32.0',
  nerdctl: '1.4.0',
  buildkit: '0.12.5',
  etcd: '3.5.30',
};
const versions = { kubernetes: '1.34.3', ...archives, cniPlugins: '1.9.1', calico: '3.31.7' };
const checksums = Object.fromEntries(
  Object.entries(archives).map((entry) => [entry.join('-'), { amd64: 'a'.repeat(64) }]),
);

async function listNotes(vars: object): Promise<readonly string[]> {
  const { controlPlane, workers } = quickStart;
  const hosts = Object.fromEntries(
    [...controlPlane, ...workers].map((name) => [name, { address: addressIn(quickStart, name) }]),
  );
  const files = { 'all.yaml': stringify({ security: { encryption: true }, ...vars }) };
  return (await loadFixture({ hosts, groups: { controlPlane, workers }, files })).notes;
}

test.each([
  ['Calico', undefined, ['buildkit', 'etcd']],
  ['flannel', { plugin: 'flannel' }, ['buildkit', 'calico', 'etcd']],
])('the vars of the demo give no note with %s', async (_, network, unused) => {
  const vars = { ...overrides, versions, checksums, network };
  expect((await listNotes(vars)).map((note) => /versions\.(\w+)/.exec(note)?.[1] ?? note).toSorted()).toEqual(unused);
  expect(await listNotes(forQuickStart(vars))).toEqual([]);
});
