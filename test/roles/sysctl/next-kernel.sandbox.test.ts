import { expect, test } from 'vitest';
import { type Probe } from '../../../lib/index.ts';
import { nextKernelModules } from '../../../roles/sysctl/next-kernel.ts';
import { runOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

test('the newest kernel gets its modules, and a node a note if no repository has them', async () => {
  const box = await sandbox({ layers: ['/usr/lib'] });
  const read = async <State>(probe: Probe<State>) =>
    probe.parse((await runOn('dash', probe.script, box.environment)).stdout);
  async function decide() {
    const notes: string[] = [];
    const facts = { kernel: '6.12.0-55.el10.x86_64' };
    const resources = await nextKernelModules({ facts, read, note: (text) => notes.push(text) });
    return [...resources.flatMap(({ needs }) => needs?.packages ?? []), ...notes];
  }
  const addKernel = (release: number) => box.put(`/usr/lib/modules/6.12.0-${release}.el10.x86_64/vmlinuz`, '');
  const installed = [{ name: 'kernel-modules-extra', version: '6.12.0-124.el10' }];

  await box.stub('dnf', 'echo extra-modules 6.12.0-200.el10');
  await addKernel(55);
  expect(await decide()).toEqual([]);
  await addKernel(124);
  expect(await decide()).toEqual(installed);

  await box.put('/etc/kubernetes/kubelet.conf', '');
  expect(await decide()).toEqual([expect.stringContaining('no repository has kernel-modules-extra')]);
  await box.stub('dnf', 'echo extra-modules 6.12.0-124.el10');
  expect(await decide()).toEqual(installed);

  await box.put('/usr/lib/modules/6.12.0-124.el10.x86_64/modules.dep', 'kernel/net/bridge/br_netfilter.ko.xz:\n');
  expect(await decide()).toEqual([]);
});
