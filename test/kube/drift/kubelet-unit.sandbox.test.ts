import { spawn } from 'node:child_process';
import { expect, onTestFinished, test } from 'vitest';
import { diagnoseHost } from '../../../kube/diagnosis/host-causes.ts';
import { hostObservationProbe } from '../../../kube/diagnosis/observe-host.ts';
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

test('a missing drop-in is the cause once the kubelet runs without it (systemctl and the kubelet are stubs)', async () => {
  const { box, shell } = await sandboxHost({ layers: ['/usr/lib', '/usr/bin'] });
  await box.stub('curl', "echo 'ok 200'");
  await box.put('/usr/lib/systemd/system/kubelet.service', '[Service]\n');
  const probe = hostObservationProbe({ programs: ['kubelet'] });
  async function observe(...flags: string[]) {
    const kubelet = spawn('sh', ['-c', 'read -r _', 'kubelet', ...flags]);
    onTestFinished(() => void kubelet.stdin.end());
    await box.stub('systemctl', `if [ "$1" = show ]; then echo ${kubelet.pid}; else echo active; fi`);
    return probe.parse(Buffer.from(await shell(probe.script)));
  }
  await box.put(kubeletConf, '');
  expect((await observe()).missingUnit, 'without the packages').toBeUndefined();

  for (const name of ['kubeadm', 'kubelet']) await box.put(`/usr/bin/${name}`, '', 0o755);
  const running = await observe(`--kubeconfig=${kubeletConf}`);
  expect([running.missingUnit?.isRunning, diagnoseHost('web1', running)]).toEqual([true, []]);
  expect(diagnoseHost('web1', await observe())).toEqual([
    {
      kind: 'kubelet',
      message: '/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf is missing, so the kubelet cannot work',
      fix: expect.stringContaining('apt-get install -y --reinstall'),
      isLasting: true,
    },
  ]);

  await box.put('/etc/os-release', 'ID="rocky"\nID_LIKE="rhel centos fedora"\n');
  expect((await observe()).missingUnit?.fix).toContain('dnf reinstall');
  await box.put('/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf', '[Service]\n');
  expect((await observe()).missingUnit).toBeUndefined();
});
