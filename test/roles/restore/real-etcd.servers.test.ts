import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { plannedContent, planRole } from '../../../entries/testing.ts';
import { backup } from '../../../roles/backup/index.ts';
import { backupSchedule, scheduledBackupDir } from '../../../roles/backup-schedule/index.ts';
import { etcd } from '../../../roles/etcd/index.ts';
import { etcdClient } from '../../../roles/etcd-client/index.ts';
import { resolveBackupFile, restore } from '../../../roles/restore/index.ts';
import { createEtcdHosts, serveEtcdRelease } from '../../support/etcd-hosts.ts';
import { tempDir } from '../../support/resource-harness.ts';

const minutes = 60_000;
const names = ['mn01', 'mn02', 'mn03'];
const clientFiles = {
  caFile: '/etc/kubernetes/etcd-client/ca.crt',
  certFile: '/etc/kubernetes/etcd-client/client.crt',
  keyFile: '/etc/kubernetes/etcd-client/client.key',
};
// A kubectl stub that reports a ready API server. The API is not under test.
const controlPlane = `mkdir -p /usr/local/bin /etc/kubernetes/pki /etc/kubernetes/manifests
echo authority >/etc/kubernetes/pki/ca.crt
touch /etc/kubernetes/admin.conf
printf '#!/bin/sh\necho ok\n' >/usr/local/bin/kubectl && chmod +x /usr/local/bin/kubectl`;

/** Creates hosts that run external etcd. `e` is an etcdctl command for mn01 that contacts all members. */
async function createCluster(hosts: readonly string[]) {
  const source = await serveEtcdRelease();
  const cluster = await createEtcdHosts(hosts);
  for (const name of hosts) await cluster.run(etcd({ version: '3.4.23', source, token: 'lab' }), name);
  const { sh } = cluster.host('mn01');
  await sh(controlPlane);
  await cluster.run(etcdClient({ source, ...clientFiles }), 'mn01');
  const endpoints = cluster.inventory.map(({ address }) => `https://${address}:2379`);
  const e = `etcdctl --command-timeout=30s --endpoints=${endpoints.join(',')} --cacert=${clientFiles.caFile} --cert=${clientFiles.certFile} --key=${clientFiles.keyFile}`;
  return { cluster, source, sh, e, externalEtcd: { endpoints, ...clientFiles } };
}

test('with one member, a backup fails while etcd is down, and a restore resumes after each interruption', {
  timeout: 4 * minutes,
}, async () => {
  const { cluster, sh, e, externalEtcd } = await createCluster(['mn01']);
  await sh(`${e} put /registry/before x`);
  const scheduled = { cluster: 'lab', versions: {}, externalEtcd, keep: 2, schedule: '01:30' };
  const script = plannedContent(await planRole(backupSchedule(scheduled)), '/usr/local/sbin/konverge-backup');
  await sh(script);
  const created = await sh(`ls -A ${scheduledBackupDir}`);
  await cluster.host('mn01').kill();
  // The script fails, which `konverge status` reports, and the existing backup is kept.
  await expect(sh(script)).rejects.toThrow(/exit 1/);
  expect(await sh(`ls ${scheduledBackupDir}`)).toBe(created);
  await sh('systemctl start etcd.service');

  // A stub for etcdutl 3.6, which supports --bump-revision. The real etcd here is older.
  await sh(`cat >/usr/local/bin/etcdutl <<'END'
#!/bin/sh
case "$*" in *--help*) exec echo ' --bump-revision' ;; esac
echo "$*" >>/etc/kubernetes/etcdutl-calls
ETCDCTL_API=3 exec /usr/local/bin/etcdctl $(echo "$*" | sed 's/ --bump-revision 1000000000 --mark-compacted$//')
END
chmod +x /usr/local/bin/etcdutl`);

  const directory = await tempDir();
  const text = await sh(`base64 -w0 ${scheduledBackupDir}/${created}`);
  writeFileSync(join(directory, created), Buffer.from(text, 'base64'));
  const members = cluster.inventory.map(({ name, address }) => ({ name, address }));
  const restoreInput = { cluster: 'lab', members, external: true, ...resolveBackupFile(join(directory, created)) };
  const data = '/var/lib/etcd';
  const interruptions: Readonly<Record<string, string>> = {
    'during staging': `mkdir -p ${data}/restore-ID.part/member`,
    'after the old data was moved': `systemctl stop etcd.service; mv ${data}/member ${data}/member.before-ID`,
    'after the new data was moved': `systemctl stop etcd.service; mv ${data}/member ${data}/member.before-ID; mv ${data}/restore-ID/member ${data}/member`,
  };
  for (const [i, [when, state]] of Object.entries(interruptions).entries()) {
    await sh(`${e} put /registry/after${i} y`);
    if (i > 0) await cluster.run(restore({ ...restoreInput, id: `first${i}`, step: 'stage' }), 'mn01');
    await sh(state.replaceAll('ID', `first${i}`));
    for (const step of ['stage', 'stop', 'swap', 'finish'] as const) {
      await cluster.run(restore({ ...restoreInput, id: i > 0 ? `second${i}` : `first${i}`, step }), 'mn01');
    }
    const keys = await sh(`${e} get --prefix /registry --keys-only | grep .`);
    expect({ when, keys }).toEqual({ when, keys: '/registry/before' });
  }
  expect(await sh('grep -c "bump-revision 1000000000 --mark-compacted$" /etc/kubernetes/etcdutl-calls')).toBe('3');
  expect(await sh(`ls ${data}`)).toBe('member\nmember.before-first0\nmember.before-first1\nmember.before-first2');
});

test('with three members, an interrupted restore resumes and discards the writes made after the backup', {
  timeout: 8 * minutes,
}, async () => {
  const { cluster, source, sh, e, externalEtcd } = await createCluster(names);
  await sh(`${e} put /registry/before x`);

  // The archive is saved on the controller with mode 0600, and no copy stays on the host.
  const directory = join(await tempDir(), 'backups');
  const step = backup({ directory, cluster: 'lab', versions: { etcd: '3.4.23' }, externalEtcd, keep: 1 });
  expect((await cluster.run(step, 'mn01', { check: true })).changed).toEqual(['mn01: backup lab']);
  const created = await cluster.run(step, 'mn01');
  expect(created.notes[0]).toMatch(/^saved \S+\/lab-\S+Z\.tgz \([\d.]+ MiB, etcd revision \d+, sha256 [0-9a-f]{64}\)$/);
  const [file = ''] = readdirSync(directory);
  expect(statSync(join(directory, file)).mode & 0o777).toBe(0o600);
  expect(await sh('ls /var/lib/konverge/backup 2>/dev/null || :')).toBe('');

  // Scheduled backups have the same format, and only the newest are kept.
  const scheduled = backupSchedule({ cluster: 'lab', versions: {}, externalEtcd, keep: 2, schedule: '01:30' });
  const script = plannedContent(await planRole(scheduled), '/usr/local/sbin/konverge-backup');
  for (let run = 0; run < 3; run++) await sh(`${script}\nsleep 1`);
  expect(await sh(`cd ${scheduledBackupDir} && ls -A | wc -l && stat -c %a * | sort -u`)).toBe('2\n600');
  expect(await sh(`cd ${scheduledBackupDir} && tar -tzf $(ls | tail -n 1) | grep -cxE 'snapshot.db|pki/ca.crt'`)).toBe(
    '2',
  );

  await sh(`${e} put /registry/after y`);
  await sh(`${e} member list`);
  const members = cluster.inventory.map(({ name, address }) => ({ name, address }));
  const restoreInput = {
    cluster: 'lab',
    members,
    external: true,
    id: 'one',
    ...resolveBackupFile(join(directory, file)),
  };
  const runStep = async (name: 'stage' | 'stop' | 'swap' | 'finish', hosts = names): Promise<readonly string[]> => {
    const ran = await Promise.all(hosts.map((host) => cluster.run(restore({ ...restoreInput, step: name }), host)));
    return ran.flatMap(({ changed }) => changed);
  };

  // A corrupt backup, or one of another cluster, is rejected before anything is stopped.
  const bad = join(await tempDir(), 'bad.tgz');
  const bytes = readFileSync(join(directory, file));
  bytes[Math.floor(bytes.length / 2)] = (bytes[Math.floor(bytes.length / 2)] ?? 0) ^ 1;
  writeFileSync(bad, bytes);
  await expect(
    cluster.run(restore({ ...restoreInput, step: 'stage', ...resolveBackupFile(bad) }), 'mn02'),
  ).rejects.toThrow('verify and stage the etcd snapshot');
  await cluster.host('mn02').sh('rm /etc/kubernetes/konverge/restore.unfinished');
  await expect(cluster.run(restore({ ...restoreInput, step: 'stage', cluster: 'other' }), 'mn02')).rejects.toThrow(
    'verify and stage the etcd snapshot',
  );
  await cluster.host('mn02').sh('rm /etc/kubernetes/konverge/restore.unfinished');

  // Interrupt the restore during one member's swap. The next run has a new ID but resumes the first restore.
  await cluster.host('mn03').kill();
  await cluster.host('mn03').sh('rm -r /var/lib/etcd/member');
  await runStep('stage');
  await runStep('stop');
  await cluster.host('mn01').sh('mv /var/lib/etcd/member /var/lib/etcd/member.before-one');
  restoreInput.id = 'two';
  expect(await runStep('stage')).toEqual([]);
  await runStep('stop');
  await runStep('swap');
  expect(await sh(`${e} get --prefix /registry --keys-only | grep .`)).toBe('/registry/before');
  expect(await sh(`${e} endpoint health 2>&1 | grep -c 'is healthy'`)).toBe('3');
  expect(await cluster.host('mn02').sh('ls /var/lib/etcd')).toBe('member\nmember.before-one');

  // Writes made after the swap survive further runs of the same restore.
  await sh(`${e} put /registry/new z`);
  for (const name of ['stage', 'stop', 'swap', 'finish'] as const) await runStep(name);
  expect(await sh(`${e} get --prefix /registry --keys-only | grep .`)).toBe('/registry/before\n/registry/new');
  expect(await sh('ls /etc/kubernetes/konverge')).not.toContain('unfinished');

  // The etcd role finds nothing to change.
  for (const name of names)
    expect((await cluster.run(etcd({ version: '3.4.23', source, token: 'lab' }), name)).changed).toEqual([]);
});
