import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { objectPath } from '../../../kube/api/api-get.ts';
import { convergeObjects } from '../../../kube/drift/objects.ts';
import { renderedObjectsProbe } from '../../../kube/drift/rendered-objects.ts';
import { buildInitConfig } from '../../../kube/kubeadm/config.ts';
import { describeObject } from '../../../kube/manifests/kube-object.ts';
import { adminConf, caFile, kubeletClientFile } from '../../../kube/paths.ts';
import { sh } from '../../../lib/index.ts';
import { corednsSettings, corefileEditorProbe } from '../../../roles/coredns/internal.ts';
import { startApiServer } from '../../support/api-server.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { kubeadmNode } from './node.ts';

const machine = { name: 'cp1', address: '127.0.0.1' };

test.each(['1.29.4', '1.31.4', '1.32.3'])('kubeadm %s lists its objects without an API server', async (version) => {
  const node = await kubeadmNode(version);
  const settings = clusterSettings({ version, endpoint: '127.0.0.1' });
  const config = buildInitConfig({ settings, machine, controlPlanes: [] });
  await node.shell(sh`printf %s ${config} >/etc/config && kubeadm init phase certs ca --config /etc/config`);
  const probe = renderedObjectsProbe(config, settings);
  const result = probe.parse(Buffer.from(await node.shell(probe.script)));
  const names = 'error' in result ? [result.error] : result.objects.map(describeObject);
  expect(names).toEqual(expect.arrayContaining(['ConfigMap kube-public/cluster-info', 'Service kube-system/kube-dns']));
  expect(names).toHaveLength(26);
});

test("kubeadm's objects are named or restored, and keep the fields of others", async () => {
  const api = await startApiServer({ flags: ['--service-cluster-ip-range=10.96.0.0/16', '--allow-privileged'] });
  onTestFinished(() => api.stop());
  const node = await kubeadmNode('1.34.3');
  const kubeconfig = readFileSync(api.kubeconfig, 'utf8');
  const pem = (field: string) => atob(new RegExp(`${field}-data: (.*)`).exec(kubeconfig)?.[1] ?? '');
  await node.box.put(adminConf, kubeconfig);
  await node.box.put(caFile, pem('certificate-authority'));
  await node.box.put('/etc/kubernetes/pki/ca.key', pem('client-key'));
  await node.box.put(kubeletClientFile, pem('client-certificate') + pem('client-key'));
  const settings = clusterSettings({
    version: '1.34.3',
    endpoint: '127.0.0.1',
    endpointPort: api.port,
    apiPort: api.port,
  });
  await node.shell(sh`printf %s ${buildInitConfig({ settings, machine, controlPlanes: [] })} >/etc/config
for phase in 'upload-config all' bootstrap-token 'addon all'; do kubeadm init phase $phase --config /etc/config || exit; done`);
  const run = (vars = {}, check = false) =>
    node.run(
      (context) =>
        convergeObjects(context, { ...settings, ...vars }, (server) =>
          corefileEditorProbe(corednsSettings.parse({}), server),
        ),
      check,
    );
  const repair = { repairDrift: true };
  const path = (kind: string, name: string, namespace = 'kube-system') =>
    objectPath(kind.startsWith('Cluster') ? { kind, name } : { kind, name, namespace });
  const restarted = { metadata: { annotations: { restartedAt: 'now' } } };
  await api.call('PATCH', path('Deployment', 'coredns'), { spec: { replicas: 5, template: restarted } });
  await api.call('PATCH', path('ServiceAccount', 'coredns'), { imagePullSecrets: [{ name: 'registry' }] });
  await api.call('PATCH', path('Role', 'kube-proxy'), {
    rules: [],
    metadata: { annotations: { 'meta.helm.sh/release-name': 'x' } },
  });
  expect(await run(repair)).toMatchObject({ changes: [], notes: [] });

  await api.call('DELETE', path('Service', 'kube-dns'));
  await api.call('DELETE', path('RoleBinding', 'kubeadm:bootstrap-signer-clusterinfo', 'kube-public'));
  await api.call('DELETE', path('ClusterRoleBinding', 'kubeadm:get-nodes'));
  await api.kubectl('create clusterrolebinding kubeadm:get-nodes --clusterrole view --group x'.split(' '));
  await api.kubectl('-n kube-system set env deployment/coredns TOKEN=hunter2'.split(' '));
  await api.call('PATCH', path('DaemonSet', 'kube-proxy'), { spec: { template: { spec: { hostPID: true } } } });
  await api.call('PATCH', path('ConfigMap', 'kube-proxy'), { data: { 'kubeconfig.conf': 'x' } });
  await api.call('PATCH', path('ConfigMap', 'coredns'), { data: { Corefile: '.:53 {\n}\n' } });
  const kept = [expect.stringContaining('another Corefile'), expect.stringContaining('--user system:anonymous')];
  await expect(run()).rejects.toThrow(/Service kube-system\/kube-dns is missing.*kubeadm-drift/);
  const noted = await run({ repairDrift: false });
  expect(noted.changes).toEqual([]);
  expect(noted.notes).toHaveLength(7);
  expect(noted.notes).toContainEqual(expect.stringMatching(/^Service kube-system\/kube-dns is missing.*repairDrift/));
  expect(await run({ ...repair, dnsDomain: 'other.local' })).toMatchObject({
    changes: [],
    notes: [expect.stringContaining('networking in the ConfigMap kubeadm-config differs')],
  });

  const changes = [
    'ClusterRoleBinding kubeadm:get-nodes: roleRef.name, subjects[0].name',
    'Service kube-system/kube-dns: create',
    'ConfigMap kube-system/kube-proxy: data.kubeconfig.conf, restart daemonset/kube-proxy',
    'Deployment kube-system/coredns: spec.template.spec.containers[0].env',
    'DaemonSet kube-system/kube-proxy: spec.template.spec.hostPID',
  ].map((change) => `kubeadm-object ${change}`);
  expect(await run(repair, true)).toEqual({ changes, notes: kept, details: expect.not.stringContaining('hunter2') });
  expect((await run(repair)).changes).toEqual(changes);
  expect(await run(repair)).toMatchObject({ changes: [], notes: kept });
  expect(await api.call('GET', path('Deployment', 'coredns'))).toMatchObject({
    spec: { replicas: 5, template: restarted },
  });
  expect(await node.shell(sh`cat /etc/kubernetes/tmp/konverge-replaced/DaemonSet-*`)).toContain('"hostPID": true');

  // A cluster of an earlier release keeps its images until the next upgrade, although the vars name others.
  const otherImage = await run({ dns: { imageTag: 'v1.11.1' } });
  expect(otherImage.changes).toEqual([]);
  expect(otherImage.notes).toContainEqual(expect.stringMatching(/coredns differs .*\.image;/));

  expect(await run()).toMatchObject({ changes: [], notes: kept });
  await api.call('DELETE', path('Service', 'kube-dns'));
  expect((await run()).changes).toEqual(['kubeadm-object Service kube-system/kube-dns: create']);
});
