/* evidence
needs: no lab
covers: [kube/backup, roles/backup, roles/backup-schedule, roles/restore]
proves:
  Backup and restore of three members of external etcd: hosts without a cluster
*/

import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { plannedContent, planRole } from '../../entries/testing.ts';
import { scheduledBackupDir } from '../../kube/backup/timer.ts';
import { backup } from '../../roles/backup/index.ts';
import { backupSchedule } from '../../roles/backup-schedule/index.ts';
import { etcd } from '../../roles/etcd/index.ts';
import { readBackupEntry } from '../../roles/restore/backup-file.ts';
import { resolveBackupFile, restore } from '../../roles/restore/index.ts';
import { restoreMember } from '../../roles/restore-member/index.ts';
import { etcdctlFor } from '../roles/etcd/members.ts';
import { createCluster } from '../roles/restore/etcd-cluster.ts';
import { tempDir } from '../support/resource-harness.ts';

const minutes = 60_000;
const names = ['mn01', 'mn02', 'mn03'];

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
  expect(created.notes[0]).toMatch(
    /^saved \S+\/lab-\S+Z-3f2a9c1e\.tgz \([\d.]+ MiB, etcd revision \d+, sha256 [0-9a-f]{64}\)$/,
  );
  const [file = ''] = globSync('*.tgz', { cwd: directory });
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
  await expect(cluster.run(restore({ ...restoreInput, step: 'stage', cluster: 'other' }), 'mn02')).rejects.toThrow(
    'verify and stage the etcd snapshot',
  );
  expect(await cluster.host('mn02').sh('ls /var/lib/konverge')).not.toContain('restore');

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

test('a restore that cannot be repeated is replaced: after the loss of its file, and of a host', {
  timeout: 15 * minutes,
}, async () => {
  const { cluster, sh, externalEtcd } = await createCluster(names.slice(0, 2));
  const [e, key] = [etcdctlFor(cluster, 'mn01'), '/registry/configmaps/kube-system/kubeadm-config'];
  async function backUp() {
    const directory = await tempDir();
    await cluster.run(backup({ directory, cluster: 'lab', versions: {}, externalEtcd }), 'mn01');
    return resolveBackupFile(join(directory, globSync('*.tgz', { cwd: directory }).join()));
  }
  async function run(id: string, file: typeof first, size: number, steps: number) {
    const members = cluster.inventory.slice(0, size).map(({ name, address }) => ({ name, address }));
    for (const step of (['stage', 'stop', 'swap', 'finish'] as const).slice(0, steps)) {
      const role = restore({ cluster: 'lab', members, external: true, id, step, ...file });
      await Promise.all(members.map(({ name }) => cluster.run(role, name)));
    }
  }
  await sh(`${e} put ${key} first; echo keys >/etc/keys
echo '    - --encryption-provider-config=/etc/keys' >/etc/kubernetes/manifests/kube-apiserver.yaml`);
  const first = await backUp();
  await sh(`${e} put ${key} second`);
  await run('one', first, 2, 2);

  // The backup of a stopped control plane has the current data and the encryption keys.
  await sh("echo 'exit 1' >/usr/local/bin/kubectl");
  const second = await backUp();
  expect(await readBackupEntry(second.from, 'encryption.yaml')).toBe('keys\n');
  await run('two', second, 2, 3);

  await cluster.host('mn02').kill();
  cluster.cut('mn02');
  await run('three', second, 1, 4);
  expect(await sh(`${e} get ${key} --print-value-only`)).toBe('second');
  expect(await sh('cd /var/lib/etcd && echo member*')).toBe('member member.before-three member.before-two');

  // The lost host comes back with its marker.
  cluster.cut('mn02', false);
  const returned = cluster.host('mn02');
  await returned.sh("echo 'echo ok' >/usr/local/bin/kubectl; chmod +x /usr/local/bin/kubectl");
  const members = cluster.inventory.map(({ name, address }) => ({ name, address }));
  await cluster.run(
    restoreMember({ id: 'four', cluster: 'lab', members, external: true, endpointMode: 'external' }),
    'mn02',
  );
  expect(await returned.sh(`${etcdctlFor(cluster, 'mn02')} get ${key} --print-value-only`)).toBe('second');
  expect(await returned.sh('ls /etc/kubernetes/konverge')).not.toContain('unfinished');
});
