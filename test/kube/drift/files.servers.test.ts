import { expect, test } from 'vitest';
import { duplicateManifestsProbe } from '../../../kube/drift/duplicate-manifests.ts';
import { convergeFiles } from '../../../kube/drift/files.ts';
import { buildInitConfig } from '../../../kube/kubeadm/config.ts';
import { caFile, joinMarker, kubeletClientFile, kubeletConf } from '../../../kube/paths.ts';
import { sh } from '../../../lib/index.ts';
import { freePorts } from '../../support/api-server.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { caPem } from '../../support/kubernetes-hosts.ts';
import { kubeadmNode } from './node.ts';

const repair = { repairDrift: true };

async function joinedNode(group: string) {
  const [endpointPort, apiPort] = await freePorts(2);
  const settings = clusterSettings({ version: '1.34.3', endpoint: '127.0.0.1', endpointPort, apiPort });
  const node = await kubeadmNode(settings.version, group);
  for (const path of [kubeletClientFile, '/var/lib/kubelet/kubeadm-flags.env']) await node.box.put(path, 'stub');
  const run = (vars = {}, check = false) =>
    node.run((context) => convergeFiles(context, { ...settings, ...vars }), check);
  return { ...node, settings, run };
}

test('kubeconfigs and certificates are restored without an API server, but no CA is', async () => {
  const { shell, run, settings } = await joinedNode('controlPlane');
  const config = buildInitConfig({ settings, machine: { name: 'cp1', address: '127.0.0.1' }, controlPlanes: [] });
  await shell(sh`printf %s ${config.replace('clusterName:', 'encryptionAlgorithm: ECDSA-P256\n$&')} >/etc/config
kubeadm init phase certs all --config /etc/config && kubeadm init phase kubeconfig all --config /etc/config --kubeconfig-dir /etc/kubernetes &&
cd /etc/kubernetes && rm super-admin.conf kubelet.conf pki/front-proxy-client.key && echo '<html>' >>admin.conf &&
sed -i 's|server: .*|server: https://localhost:1\n    insecure-skip-tls-verify: true|' scheduler.conf`);
  await expect(run({ repairDrift: false })).rejects.toThrow(/front-proxy-client.key is missing.*kubeadm-damage/);
  await expect(run()).rejects.toThrow(
    /^\S+scheduler.conf differs .* in server, insecure-skip-tls-verify;.*kubeadm-drift/,
  );
  const changes = [
    'kubeadm-certificate front-proxy-client: /etc/kubernetes/pki/front-proxy-client.key, restart kubelet',
    'kubeadm-kubeconfig /etc/kubernetes/admin.conf: content',
    'kubeadm-kubeconfig /etc/kubernetes/kubelet.conf: create, restart kubelet',
    'kubeadm-kubeconfig /etc/kubernetes/scheduler.conf: server, insecure-skip-tls-verify, restart kube-scheduler',
  ];
  expect((await run(repair, true)).changes).toEqual(changes);
  expect((await run(repair)).changes).toEqual(changes);
  expect(await run(repair)).toMatchObject({ changes: [], notes: [] });
  expect(await shell(sh`cd /etc/kubernetes; stat -c %a *.conf tmp/*/* | uniq -c`)).toBe('7 600');
  expect((await run({ ...repair, apiPort: (await freePorts(1))[0] })).changes).toEqual([]);
  await shell(sh`rm /etc/kubernetes/pki/ca.key /etc/kubernetes/admin.conf`);
  expect(await run(repair)).toMatchObject({ changes: [], notes: [expect.stringContaining('ca.key is missing; copy')] });
  await shell(sh`mkdir /etc/kubernetes/manifests
echo '    - --cluster-signing-key-file=/etc/kubernetes/pki/ca.key' >/etc/kubernetes/manifests/kube-controller-manager.yaml`);
  await expect(run()).rejects.toThrow(/ca.key is missing.*kubeadm-key-missing/);
});

test("a worker's kubelet.conf is restored, but not during a join or for an endpoint that does not respond", async () => {
  const { box, shell, run, settings } = await joinedNode('workers');
  await box.put(caFile, caPem);
  await box.put(joinMarker, '');
  expect(await run(repair)).toMatchObject({ changes: [], notes: [] });
  await shell(sh`rm ${joinMarker}`);
  await expect(run({ repairDrift: false })).rejects.toThrow(`${kubeletConf} is missing`);
  expect((await run()).changes).toHaveLength(1);
  expect(await shell(sh`kubectl --kubeconfig ${kubeletConf} config view --minify`)).toContain(
    `:${settings.endpointPort}`,
  );
  expect(await shell(sh`cat /etc/calls`)).toBe('try-restart kubelet.service');
  expect(await run({ ...repair, endpointPort: settings.apiPort })).toMatchObject({
    changes: [],
    notes: [expect.stringContaining('differs in server, but stays')],
  });
  await shell(sh`rm ${caFile}`);
  await expect(run(repair)).rejects.toThrow(`${caFile} is missing`);
});

test('by default, an edit of a kubeconfig that a run has found clean is undone', async () => {
  const { box, shell, run } = await joinedNode('workers');
  await box.put(caFile, caPem);
  await run();
  expect(await run()).toMatchObject({ changes: [], notes: [] });

  const edit = sh`sed -i 's|server: .*|&\n    tls-server-name: api|' ${kubeletConf}`;
  await shell(edit);
  expect((await run()).changes).toEqual([`kubeadm-kubeconfig ${kubeletConf}: tls-server-name, restart kubelet`]);

  await shell(edit);
  expect(await run({ repairDrift: false })).toMatchObject({ changes: [], notes: [expect.stringContaining('differs')] });
  await expect(run()).rejects.toThrow('kubeadm-drift');
});

test('a copy of a manifest is found, unless it is hidden or has another pod', async () => {
  const { box, shell } = await kubeadmNode('1.34.3');
  const files = { 'etcd.yaml': 'etcd', 'etcd.yaml.bak': 'etcd', '.etcd.yaml': 'etcd', 'vip.yaml': 'kube-vip' };
  for (const [file, name] of Object.entries(files))
    await box.put(`/etc/kubernetes/manifests/${file}`, `metadata:\n  name: ${name}\n`);
  const found = duplicateManifestsProbe.parse(Buffer.from(await shell(duplicateManifestsProbe.script)));
  expect(found).toMatchObject([{ message: expect.stringContaining('/etcd.yaml.bak is a second manifest') }]);
});
