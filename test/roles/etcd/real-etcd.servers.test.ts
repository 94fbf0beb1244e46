import { expect, test } from 'vitest';
import { etcd } from '../../../roles/etcd/index.ts';
import { createEtcdHosts, serveEtcdRelease } from '../../support/etcd-hosts.ts';
import { allVoting, members, runSerially } from './members.ts';

const minutes = 60_000;
test('a member that lost its data does not bootstrap a new cluster, and the next run rejoins it', {
  timeout: 6 * minutes,
}, async () => {
  const cluster = await createEtcdHosts(['mn01', 'mn02', 'mn03']);
  const step = etcd({ version: '3.4.23', source: await serveEtcdRelease(), token: 'lab' });
  await runSerially(cluster, step);
  for (const name of ['mn01', 'mn02']) {
    const { sh } = cluster.host(name);
    await cluster.host(name).kill();
    await sh('mv /var/lib/etcd/member /var/lib/etcd/unmounted; systemctl start etcd.service; sleep 3');
    expect(await sh('systemctl is-active etcd.service; ls -d /var/lib/etcd/member/wal 2>/dev/null || :')).toBe(
      'inactive',
    );
    expect((await cluster.run(step, name)).notes).toContainEqual(
      expect.stringContaining('reinstalled under the same name'),
    );
    expect(await members(cluster, 'mn03')).toEqual(allVoting);
  }
});

test('refuses a host with unmanaged etcd data or a stacked member, and changes nothing', {
  timeout: 2 * minutes,
}, async () => {
  const source = { amd64: { urls: ['http://127.0.0.1:9/none'], sha256: 'a'.repeat(64) } };
  const cluster = await createEtcdHosts(['mn01', 'mn02']);
  const step = etcd({ version: '3.4.23', source });
  const { sh } = cluster.host('mn01');
  await sh('mkdir -p /var/lib/etcd/member/wal && touch /var/lib/etcd/member/wal/0.wal');
  await expect(cluster.run(step, 'mn01')).rejects.toThrow(
    '/var/lib/etcd contains etcd data that konverge did not create',
  );
  await sh('rm -r /var/lib/etcd && mkdir -p /etc/kubernetes/manifests && touch /etc/kubernetes/manifests/etcd.yaml');
  await expect(cluster.run(step, 'mn01')).rejects.toThrow('already runs a stacked etcd member');
  expect(await sh('ls -d /etc/etcd /var/lib/etcd 2>/dev/null || :')).toBe('');
});
