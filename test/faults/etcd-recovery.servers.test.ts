/* evidence
needs: no lab
covers: [roles/etcd, roles/etcd-client]
proves:
  Recovery of the members of external etcd: hosts without a cluster
*/

import { expect, test } from 'vitest';
import { defineExternalEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { etcdStateProbe, findEtcdProblems } from '../../kube/etcd/state.ts';
import { etcd } from '../../roles/etcd/index.ts';
import { etcdClient } from '../../roles/etcd-client/index.ts';
import { etcdHasClusterProbe } from '../../roles/kubeadm-init/external-etcd.ts';
import { allVoting, etcdctlFor, members, names, runSerially } from '../roles/etcd/members.ts';
import { createEtcdHosts, serveEtcdRelease } from '../support/etcd-hosts.ts';

const minutes = 60_000;

test('bootstraps a cluster and recovers from a reinstall, an interruption, a power failure and expired certificates', {
  timeout: 20 * minutes,
}, async () => {
  const source = await serveEtcdRelease();
  const cluster = await createEtcdHosts([...names, 'mn04'], ['mn04']);
  const step = etcd({ version: '3.4.23', source, token: 'lab' });
  const expectConverged = async (): Promise<void> => {
    expect(await runSerially(cluster, step)).toEqual([]);
    expect(await members(cluster, 'mn02')).toEqual(allVoting);
  };

  // Bootstrap and scale out. The real run makes the changes that --check predicted.
  const predicted = await runSerially(cluster, step, true);
  expect(await cluster.host('mn01').sh('ls -d /etc/etcd 2>/dev/null || :')).toBe('');
  expect(await runSerially(cluster, step)).toEqual(predicted);
  expect(predicted).toContain('mn01: etcd-ca /etc/etcd/pki/ca.crt');
  expect(predicted).toContain('mn03 on mn01: command voting etcd member mn03');
  await expectConverged();
  await cluster.host('mn01').sh(`${etcdctlFor(cluster, 'mn01')} put /registry/x y`);

  // Each host has the CA with its key, and a private member key. Clients without a certificate are rejected.
  for (const name of names) {
    const { sh } = cluster.host(name);
    expect(await sh('cd /etc/etcd/pki && stat -c "%n %a %U" ca.key member.key; stat -c "%a %U" /var/lib/etcd')).toBe(
      'ca.key 600 root\nmember.key 600 etcd\n700 etcd',
    );
    expect(await sh('cat /etc/etcd/pki/ca.key')).toBe(await cluster.host('mn01').sh('cat /etc/etcd/pki/ca.key'));
  }
  await expect(
    cluster
      .host('mn01')
      .sh(`${etcdctlFor(cluster, 'mn01').replace(/--cert=\S+ --key=\S+/, '')} get x --command-timeout=3s`),
  ).rejects.toThrow(/exit 1/);

  // Reinstall the host that generated the CA and bootstrapped the cluster.
  await cluster.wipe('mn01');
  const reinstalled = await cluster.run(step, 'mn01');
  expect(reinstalled.notes[0]).toContain('reinstalled under the same name');
  expect(reinstalled.notes[1]).toMatch(/^etcd: 3 voting members, 2 healthy without mn01; quorum is 2 now and 2 of 2/);
  expect(reinstalled.changed).toContainEqual(
    expect.stringMatching(/^mn01 on mn02: command remove etcd member mn01 \(\w+\)$/),
  );
  await expectConverged();
  expect(await cluster.host('mn01').sh(`${etcdctlFor(cluster, 'mn01')} get /registry/x --print-value-only`)).toBe('y');

  // Simulate a run that was killed after it added the member and before it started etcd.
  await cluster.wipe('mn03');
  // A request to a leader that has just disappeared times out, so retry.
  const via = etcdctlFor(cluster, 'mn02').replace('=30s', '=3s');
  const peer = cluster.inventory[2]?.address;
  await cluster.host('mn02').sh(`for i in 1 2 3 4 5 6 7 8; do
  id=$(${via} member list | grep ', mn03, ' | cut -d, -f1); [ -n "$id" ] || break
  ${via} member remove "$id" || sleep 2
done
for i in 1 2 3 4 5 6 7 8; do ${via} member add mn03 --learner --peer-urls=https://${peer}:2380 && exit; sleep 2; done; exit 1`);
  const resumed = await cluster.run(step, 'mn03');
  expect(resumed.notes).toEqual(['the etcd member was added but never started']);
  await expectConverged();

  // Set up an API server's client on a host without etcd.
  const folder = '/etc/kubernetes/etcd-client';
  const files = { caFile: `${folder}/ca.crt`, certFile: `${folder}/client.crt`, keyFile: `${folder}/client.key` };
  const client = etcdClient({ source, ...files });
  cluster.cut('mn01');
  const predictedForClient = (await cluster.run(client, 'mn04', { check: true })).changed;
  expect((await cluster.run(client, 'mn04')).changed).toEqual(predictedForClient);
  expect((await cluster.run(client, 'mn04')).changed).toEqual([]);
  cluster.cut('mn01', false);
  const asClient = `etcdctl --command-timeout=30s --endpoints=https://${cluster.inventory[1]?.address}:2379 --cacert=${files.caFile} --cert=${files.certFile} --key=${files.keyFile}`;
  const { sh } = cluster.host('mn04');
  expect(await sh(`${asClient} get /registry/x --print-value-only`)).toBe('y');
  expect(await sh(`stat -c '%a %U' ${folder} ${files.keyFile}`)).toBe('700 root\n600 root');
  expect(await sh('command -v etcdctl')).toBe('/usr/local/bin/etcdctl');

  // The probes of kubeadm-init and verify work with that client.
  const external = {
    endpoints: cluster.inventory.slice(0, 3).map(({ address }) => `https://${address}:2379`),
    ...files,
  };
  expect(await sh(etcdHasClusterProbe(external, '/registry').script.text)).toBe('held');
  expect(await sh(etcdHasClusterProbe(external, '/other').script.text)).toBe('empty');
  const probe = etcdStateProbe(defineExternalEtcdctl(external));
  const state = probe.parse(Buffer.from(await sh(probe.script.text)));
  expect(findEtcdProblems(state, cluster.inventory.slice(0, 3))).toEqual([]);
  expect(findEtcdProblems(state, cluster.inventory)).toEqual([
    expect.stringMatching(/^etcd: mn04 .* is not a member$/),
  ]);

  // After a power failure on all hosts, the first member has no quorum and does not wait for it.
  for (const name of names) await cluster.host(name).kill();
  expect((await cluster.run(step, 'mn01')).notes).toContain(
    'etcd is running, but has no quorum until more members start',
  );
  expect((await cluster.run(step, 'mn02')).notes).toEqual(['starting etcd with its existing data']);
  expect((await cluster.run(step, 'mn03')).notes).toEqual(['the etcd member is not responding']);
  await expectConverged();

  // With all certificates expired, the members reject each other, and the first must not wait for quorum.
  for (const name of names) await cluster.host(name).sh(expireCertificate);
  for (const name of names) await cluster.host(name).sh('systemctl restart etcd.service');
  await expect(members(cluster, 'mn02')).rejects.toThrow('exit 1');
  expect((await cluster.run(step, 'mn01')).notes).toContain(
    'etcd is running, but has no quorum until more members start',
  );
  await runSerially(cluster, step);
  await expectConverged();
  expect(await cluster.host('mn01').sh(`${etcdctlFor(cluster, 'mn01')} get /registry/x --print-value-only`)).toBe('y');
});

const expireCertificate = `cd /etc/etcd/pki && openssl x509 -x509toreq -copy_extensions copyall -in member.crt -signkey member.key |
  openssl x509 -req -copy_extensions copyall -CA ca.crt -CAkey ca.key -days -1 -set_serial 7 >ended.crt && cat ended.crt >member.crt && rm ended.crt`;
