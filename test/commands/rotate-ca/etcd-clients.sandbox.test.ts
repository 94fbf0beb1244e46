import { describe, expect, test } from 'vitest';
import { rotateCaPlaybook } from '../../../commands/rotate-ca/index.ts';
import { progressProbe } from '../../../commands/rotate-ca/progress.ts';
import { fakeHosts } from '../../../entries/testing.ts';
import { etcdClientsProbe } from '../../../kube/etcd/other-clients.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { loadFixture } from '../../support/inventory.ts';
import { kubeadmStateOutput, runsProbe } from '../../support/kubernetes-hosts.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

describe.each(shells)('the probe in %s', (shell) => {
  test("finds the certificates of Kubespray's network plugins", async () => {
    const box = await sandbox();
    const read = async () => (await runOn(shell, etcdClientsProbe.script, box.environment)).stdout.toString();
    expect(await read()).toBe('');
    for (const name of ['cilium', 'calico']) await box.put(`/etc/${name}/certs/ca_cert.crt`, 'pem');
    expect(etcdClientsProbe.parse(Buffer.from(await read()))).toMatchObject([{ name: 'Cilium' }, { name: 'Calico' }]);
  });
});

/** Runs the first play on a worker, and returns its notes. */
async function checkWorker(clients: string, force: boolean): Promise<readonly string[]> {
  const loaded = await loadFixture();
  const [first] = rotateCaPlaybook({ force }).build(createCluster(loaded, ['etcd']));
  const hosts = fakeHosts({
    hosts: loaded.hosts,
    answer(_, script) {
      if (runsProbe(script, etcdClientsProbe)) return clients;
      return runsProbe(script, progressProbe) ? '' : kubeadmStateOutput.worker;
    },
  });
  for (const step of first?.steps ?? []) await hosts.run(step, 'wn01');
  return hosts.notes;
}

test('rotate-ca refuses to start while Cilium uses etcd, unless it is forced', async () => {
  const message = 'Cilium would lose its connection to etcd';
  await expect(checkWorker('Cilium\n', false)).rejects.toThrow(message);
  expect(await checkWorker('Cilium\n', true)).toEqual([expect.stringContaining(message)]);
  expect(await checkWorker('', false)).toEqual([]);
});
