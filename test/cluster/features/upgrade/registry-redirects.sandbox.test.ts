import { expect, test } from 'vitest';
import { registryRedirectsStep } from '../../../../entries/cluster.ts';
import { suggestTransferFix } from '../../../../lib/resources/transfers/failures.ts';
import { loadFixture } from '../../../support/inventory.ts';
import { nodeWithImages, singleNode } from './registry-node.ts';

test('a registry whose redirect the new containerd denies refuses the node, and only that one is named', async () => {
  const node = await nodeWithImages(['a.test/public:1', 'b.test:5000/deleted:1', 'b.test:5000/shop/redirected:1']);
  await expect(node.check()).rejects.toMatchObject({
    message: expect.stringMatching(
      /^containerd 2\.3\.9 would deny pulls from b\.test:5000 \(blocked http:\S+ scheme not permitted\) \[registry-redirect\]$/,
    ),
    details: { fix: expect.stringContaining('enforce_destination_policy') },
  });
  expect(await node.listLeftovers()).toBe('');
});

test('a deleted image and a denied mirror with a fallback pass, and a registry that needs a login is noted', async () => {
  const images = ['a.test/deleted:1', 'b.test/mirrored:1', 'c.test/private:1', 'd.test/private:1', 'd.test/public:1'];
  const node = await nodeWithImages(images);
  expect(await node.check()).toEqual({
    changed: [],
    notes: [expect.stringMatching(/^not checked without credentials: .* can pull from c\.test;/)],
  });
});

test('a node whose containerd already has the policy is not checked', async () => {
  const node = await nodeWithImages(['b.test/redirected:1'], '2.0.15');
  expect(await node.check()).toEqual({ changed: [], notes: [] });
});

const reportOnly = `[plugins."io.containerd.transfer.v1.local"]
enforce_destination_policy = false
[plugins."io.containerd.cri.v1.images"]
enforce_local_pull_destination_policy = false`;

test.each([
  ['1.36.8', '', true],
  ['1.34.12', '', true],
  ['1.31.14', '', false],
  ['1.36.8', reportOnly, false],
  ['1.34.12', reportOnly, false],
])('Kubernetes %s with containerd.extra %j has the check: %s', async (kubernetes, extra, isChecked) => {
  const files = { 'all.yaml': JSON.stringify({ versions: { kubernetes }, containerd: { extra } }) };
  const { hosts } = await loadFixture({ ...singleNode, files });
  expect(hosts.map((host) => registryRedirectsStep.isFor(host))).toEqual([isChecked]);
});

test('a pull that the policy denies gets its own fix, although the output says that a dial failed', () => {
  const output = `destination policy: Head "http://10.0.0.1/x": dial tcp 10.0.0.1:80: callscreen: blocked 10.0.0.1 port 80 (private): class not permitted
gave up after 3 attempts: the source is unreachable`;
  expect(suggestTransferFix(output)).toContain('enforce_destination_policy');
});
