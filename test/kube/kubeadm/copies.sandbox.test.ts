import { expect, test } from 'vitest';
import { copiesDir, keepCopy } from '../../../kube/kubeadm/drift.ts';
import { sh } from '../../../lib/index.ts';
import { runOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

test('a copy replaces only the oldest ones of its name', async () => {
  const box = await sandbox();
  const script = sh`mkdir -p ${copiesDir} && cd ${copiesDir} && echo other >b.yaml.20200101T000000Z
for day in 1 2 3 4 5 6; do echo "$day" >"a.yaml.2020010$day"T000000Z; done
${keepCopy('a.yaml', sh`echo new`)}
cat ./*`;
  const { stdout } = await runOn('dash', script, box.environment);
  expect(stdout.toString()).toBe('3\n4\n5\n6\nnew\nother\n');
});
