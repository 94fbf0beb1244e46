import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { plannedContent, planRole } from '../../../lib/testing/index.ts';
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
// An API server that is ready, as far as kubectl says: the API is no part of this test.
const controlPlane = `mkdir -p /usr/local/bin /etc/kubernetes/pki /etc/kubernetes/manifests
echo authority >/etc/kubernetes/pki/ca.crt
touch /etc/kubernetes/admin.conf
printf '#!/bin/sh\necho ok\n' >/usr/local/bin/kubectl && chmod +x /usr/local/bin/kubectl`;

/** Hosts with an etcd of their own; `e` asks all of them, on mn01. */
async function etcdOn(hosts: readonly string[]) {
  const source = await serveEtcdRelease();
  const all = await createEtcdHosts(hosts);
  for (const name of hosts) await all.run(etcd({ version: '3.4.23', source, token: 'lab' }), name);
  const { sh } = all.host('mn01');
  await sh(controlPlane);
  await all.run(etcdClient({ source, ...clientFiles }), 'mn01');
  const endpoints = all.inventory.map(({ address }) => `https://${address}:2379`);
  const e = `etcdctl --command-timeout=30s --endpoints=${endpoints.join(',')} --cacert=${clientFiles.caFile} --cert=${clientFiles.certFile} --key=${clientFiles.keyFile}`;
  return { all, source, sh, e, externalEtcd: { endpoints, ...clientFiles } };
}

test('one member: a backup fails while etcd is down, and a restore is killed at each of its steps', {
  timeout: 4 * minutes,
}, async () => {
  const { all, sh, e, externalEtcd } = await etcdOn(['mn01']);
  await sh(`${e} put /registry/before x`);
  const own = { cluster: 'lab', versions: {}, externalEtcd, keep: 2, schedule: '01:30' };
  const program = plannedContent(await planRole(backupSchedule(own)), '/usr/local/sbin/konverge-backup');
  await sh(program);
  const made = await sh(`ls -A ${scheduledBackupDir}`);
  await all.host('mn01').kill();
  // Its unit is then `failed`, which status.ts tells; what was there stays.
  await expect(sh(program)).rejects.toThrow(/exit 1/);
  expect(await sh(`ls ${scheduledBackupDir}`)).toBe(made);
  await sh('systemctl start etcd.service');

  // A stand-in for the etcdutl of 3.6, which lets no revision come twice; the etcd here is older.
  await sh(`cat >/usr/local/bin/etcdutl <<'END'
#!/bin/sh
case "$*" in *--help*) exec echo ' --bump-revision' ;; esac
echo "$*" >>/etc/kubernetes/asked
ETCDCTL_API=3 exec /usr/local/bin/etcdctl $(echo "$*" | sed 's/ --bump-revision 1000000000 --mark-compacted$//')
END
chmod +x /usr/local/bin/etcdutl`);

  const directory = await tempDir();
  const text = await sh(`base64 -w0 ${scheduledBackupDir}/${made}`);
  writeFileSync(join(directory, made), Buffer.from(text, 'base64'));
  const members = all.inventory.map(({ name, address }) => ({ name, address }));
  const given = { cluster: 'lab', members, external: true, ...resolveBackupFile(join(directory, made)) };
  const data = '/var/lib/etcd';
  const killed: Readonly<Record<string, string>> = {
    'while the data were laid beside': `mkdir -p ${data}/restore-ID.part/member`,
    'when the old data had been moved': `systemctl stop etcd.service; mv ${data}/member ${data}/member.before-ID`,
    'when the new ones were there': `systemctl stop etcd.service; mv ${data}/member ${data}/member.before-ID; mv ${data}/restore-ID/member ${data}/member`,
  };
  for (const [i, [when, state]] of Object.entries(killed).entries()) {
    await sh(`${e} put /registry/after${i} y`);
    if (i > 0) await all.run(restore({ ...given, id: `first${i}`, step: 'stage' }), 'mn01');
    await sh(state.replaceAll('ID', `first${i}`));
    for (const step of ['stage', 'stop', 'swap', 'finish'] as const) {
      await all.run(restore({ ...given, id: i > 0 ? `second${i}` : `first${i}`, step }), 'mn01');
    }
    const keys = await sh(`${e} get --prefix /registry --keys-only | grep .`);
    expect({ when, keys }).toEqual({ when, keys: '/registry/before' });
  }
  expect(await sh('grep -c "bump-revision 1000000000 --mark-compacted$" /etc/kubernetes/asked')).toBe('3');
  expect(await sh(`ls ${data}`)).toBe('member\nmember.before-first0\nmember.before-first1\nmember.before-first2');
});

test('three members: backup, more writes, all data lost, restore broken off and made again', {
  timeout: 8 * minutes,
}, async () => {
  const { all, source, sh, e, externalEtcd } = await etcdOn(names);
  await sh(`${e} put /registry/before x`);

  // The archive lies on this machine, for its user alone; nothing of it stays on the host.
  const directory = join(await tempDir(), 'backups');
  const step = backup({
    directory,
    cluster: 'lab',
    versions: { etcd: '3.4.23' },
    externalEtcd,
    keep: 1,
  });
  expect((await all.run(step, 'mn01', { check: true })).changed).toEqual(['mn01: backup lab']);
  const made = await all.run(step, 'mn01');
  expect(made.notes[0]).toMatch(/^\S+\/lab-\S+Z\.tgz: [\d.]+ MiB, revision \d+, sha256 [0-9a-f]{64}$/);
  const [file = ''] = readdirSync(directory);
  expect(statSync(join(directory, file)).mode & 0o777).toBe(0o600);
  expect(await sh('ls /var/lib/konverge/backup 2>/dev/null || :')).toBe('');

  // What a control plane makes by itself is such an archive too; the newest stay.
  const own = backupSchedule({
    cluster: 'lab',
    versions: {},
    externalEtcd,
    keep: 2,
    schedule: '01:30',
  });
  const program = plannedContent(await planRole(own), '/usr/local/sbin/konverge-backup');
  for (let turn = 0; turn < 3; turn++) await sh(`${program}\nsleep 1`);
  expect(await sh(`cd ${scheduledBackupDir} && ls -A | wc -l && stat -c %a * | sort -u`)).toBe('2\n600');
  expect(await sh(`cd ${scheduledBackupDir} && tar -tzf $(ls | tail -n 1) | grep -cxE 'snapshot.db|pki/ca.crt'`)).toBe(
    '2',
  );

  await sh(`${e} put /registry/after y`);
  await sh(`${e} member list`);
  const members = all.inventory.map(({ name, address }) => ({ name, address }));
  const given = { cluster: 'lab', members, external: true, id: 'one', ...resolveBackupFile(join(directory, file)) };
  const inAll = async (name: 'stage' | 'stop' | 'swap' | 'finish', hosts = names): Promise<readonly string[]> => {
    const ran = await Promise.all(hosts.map((host) => all.run(restore({ ...given, step: name }), host)));
    return ran.flatMap(({ changed }) => changed);
  };

  // One flipped byte, another cluster: nothing is stopped for it.
  const bad = join(await tempDir(), 'bad.tgz');
  const bytes = readFileSync(join(directory, file));
  bytes[Math.floor(bytes.length / 2)] = (bytes[Math.floor(bytes.length / 2)] ?? 0) ^ 1;
  writeFileSync(bad, bytes);
  await expect(all.run(restore({ ...given, step: 'stage', ...resolveBackupFile(bad) }), 'mn02')).rejects.toThrow(
    'the data of the backup',
  );
  await all.host('mn02').sh('rm /etc/kubernetes/konverge/restore.unfinished');
  await expect(all.run(restore({ ...given, step: 'stage', cluster: 'other' }), 'mn02')).rejects.toThrow(
    'the data of the backup',
  );
  await all.host('mn02').sh('rm /etc/kubernetes/konverge/restore.unfinished');

  // Broken off when one member has exchanged its data; the next run has another id, and goes on with the first.
  await all.host('mn03').kill();
  await all.host('mn03').sh('rm -r /var/lib/etcd/member');
  await inAll('stage');
  await inAll('stop');
  await all.host('mn01').sh('mv /var/lib/etcd/member /var/lib/etcd/member.before-one');
  given.id = 'two';
  expect(await inAll('stage')).toEqual([]);
  await inAll('stop');
  await inAll('swap');
  expect(await sh(`${e} get --prefix /registry --keys-only | grep .`)).toBe('/registry/before');
  expect(await sh(`${e} endpoint health 2>&1 | grep -c 'is healthy'`)).toBe('3');
  expect(await all.host('mn02').sh('ls /var/lib/etcd')).toBe('member\nmember.before-one');

  // What is written from now on stays, however often it is run until its end.
  await sh(`${e} put /registry/new z`);
  for (const name of ['stage', 'stop', 'swap', 'finish'] as const) await inAll(name);
  expect(await sh(`${e} get --prefix /registry --keys-only | grep .`)).toBe('/registry/before\n/registry/new');
  expect(await sh('ls /etc/kubernetes/konverge')).not.toContain('unfinished');

  // For the role etcd all is as it was.
  for (const name of names)
    expect((await all.run(etcd({ version: '3.4.23', source, token: 'lab' }), name)).changed).toEqual([]);
});
