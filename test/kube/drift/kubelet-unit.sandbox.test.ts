import { expect, test } from 'vitest';
import { noteKubeletUnit } from '../../../kube/drift/kubelet-unit.ts';
import { kubeletConf } from '../../../kube/paths.ts';
import { defineRole } from '../../../lib/index.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';

test("a node's missing unit, and the flags of its environment file and drop-ins, are named", async () => {
  const { box, hosts } = await sandboxHost();
  const role = defineRole({ name: 'unit', run: (context) => noteKubeletUnit(context) });
  const listNotes = async () => (await hosts.run(role(), 'web1')).notes.map((text) => text.split(/[,;]/)[0]);
  const dropIns = '/etc/systemd/system/kubelet.service.d';
  for (const name of ['kubeadm', 'kubectl', 'kubelet']) await box.stub(name, 'exit 1');
  await box.put('/etc/default/kubelet', 'KUBELET_EXTRA_ARGS=--anonymous-auth=true\n');
  await box.put(`${dropIns}/10-kubeadm.conf`, '[Service]\nExecStart=/usr/bin/kubelet --config=/a\n');
  await box.put(`${dropIns}/20-own.conf`, '[Service]\nEnvironment="KUBELET_EXTRA_ARGS=--v=4"\n');
  expect(await listNotes(), 'before the join').toEqual([]);

  await box.put(kubeletConf, '');
  expect(await listNotes()).toEqual([
    '/usr/lib/systemd/system/kubelet.service is missing',
    '/etc/default/kubelet gives the kubelet --anonymous-auth',
    `${dropIns}/20-own.conf gives the kubelet --v`,
  ]);
});
