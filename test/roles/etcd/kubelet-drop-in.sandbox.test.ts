import { expect, test } from 'vitest';
import { etcdKubeletDropInAbsent } from '../../../kube/etcd/external/install.ts';
import { converge, shells } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

test.each(shells)('removes the standalone-kubelet drop-in, in %s', async (shell) => {
  const host = await sandbox();
  await host.stub('systemctl', 'echo "$*" >>"$MEMORY/log"');
  expect(await converge(shell, etcdKubeletDropInAbsent, host.environment)).toEqual([]);
  await host.put('/etc/systemd/system/kubelet.service.d/20-etcd-service-manager.conf', '[Service]\nExecStart=\n');
  expect(await converge(shell, etcdKubeletDropInAbsent, host.environment)).toEqual([
    { path: expect.stringContaining('remove /etc/systemd/system/kubelet.service.d/20-etcd-service-manager.conf') },
  ]);
  expect(await converge(shell, etcdKubeletDropInAbsent, host.environment)).toEqual([]);
});
