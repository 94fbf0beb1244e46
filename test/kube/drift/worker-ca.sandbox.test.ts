import { expect, test } from 'vitest';
import { z } from 'zod';
import { host } from '../../../entries/testing.ts';
import { convergeFiles } from '../../../kube/drift/files.ts';
import { copiesDir } from '../../../kube/kubeadm/drift.ts';
import { caFile, kubeletClientFile, kubeletConf, pkiDir } from '../../../kube/paths.ts';
import { defineRole, sh } from '../../../lib/index.ts';
import { fakeFacts } from '../../../lib/testing/hosts.ts';
import { realHosts } from '../../../lib/testing/test-hosts.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { caPem as foreignCa } from '../../support/kubernetes-hosts.ts';
import { createCluster } from '../../support/pki-files.ts';
import { runOn, sessionOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

const pki = createCluster()('127.0.0.1');
const ca = pki['ca.crt'] ?? '';

/** A control-plane node, and a worker that has its kubelet.conf from `workerCa`. systemctl is a stub. */
async function createNodes(workerCa: string) {
  const [controlPlane, worker] = [await sandbox(), await sandbox()];
  for (const [name, text = ''] of Object.entries(pki)) await controlPlane.put(`${pkiDir}/${name}`, text);
  await controlPlane.put(kubeletConf, '');
  for (const path of [kubeletClientFile, '/var/lib/kubelet/kubeadm-flags.env']) await worker.put(path, 'stub');
  await worker.put('/etc/stubs/systemctl', '#!/bin/sh\n[ "$1" = try-restart ] && echo "$*" >>/etc/calls\n', 0o755);
  await worker.put(caFile, workerCa);

  const environments = { cp1: controlPlane.environment, wn1: { ...worker.environment, path: ['/etc/stubs'] } };
  const views = [host('cp1', '127.0.0.1', 'controlPlane'), host('wn1', '127.0.0.2', 'workers')];
  const hosts = realHosts(views, async (view) => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session: sessionOn('dash', view.name === 'cp1' ? environments.cp1 : environments.wn1, view.name),
    facts: fakeFacts(view, 'debian'),
  }));
  async function run(vars = {}, check = false) {
    const settings = clusterSettings({ endpoint: '127.0.0.1', ...vars });
    const role = defineRole({ name: 'drift', vars: z.object({}), run: (context) => convergeFiles(context, settings) });
    const { appliedChanges } = await hosts.run(role({}), 'wn1', { check });
    return appliedChanges.map(({ name }) => name).filter((name) => !name.startsWith('record'));
  }
  const shell = async (script: ReturnType<typeof sh>) =>
    (await runOn('dash', script, worker.environment)).stdout.toString();
  return { worker, run, shell };
}

test("a worker gets the cluster's ca.crt back, with a copy of the foreign one and a restart of its kubelet", async () => {
  const { worker, run, shell } = await createNodes(ca);
  await run();
  await worker.put('/etc/calls', '');
  await worker.put(caFile, foreignCa);

  await expect(run({ repairDrift: false })).rejects.toThrow('ca.crt differs from that of cp1');
  expect(await run({}, true)).toEqual([`command restore ${caFile}`]);
  expect(await run()).toEqual([`command restore ${caFile}`]);
  expect([await worker.get(caFile), await worker.get('/etc/calls')]).toEqual([ca, 'try-restart kubelet.service\n']);
  expect(await shell(sh`cat ${copiesDir}/ca.crt.*`)).toBe(foreignCa);
  expect(await run()).toEqual([]);

  await shell(sh`rm ${caFile}`);
  await run();
  expect(await worker.get(caFile)).toBe(ca);
});

test('a worker with nothing that shows its cluster keeps its ca.crt, and fails', async () => {
  const { worker, run } = await createNodes(foreignCa);
  await expect(run()).rejects.toThrow('kubeadm-key-differs');
  expect(await worker.get(caFile)).toBe(foreignCa);
});
