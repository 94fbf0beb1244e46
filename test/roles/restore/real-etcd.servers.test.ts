import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { plannedContent, planRole } from '../../../entries/testing.ts';
import { scheduledBackupDir } from '../../../kube/backup/timer.ts';
import { backupSchedule } from '../../../roles/backup-schedule/index.ts';
import { resolveBackupFile, restore } from '../../../roles/restore/index.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { createCluster } from './etcd-cluster.ts';

const minutes = 60_000;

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
    'after the old data was moved': `mv ${data}/member ${data}/member.before-ID`,
    'after the new data was moved': `mv ${data}/member ${data}/member.before-ID; mv ${data}/restore-ID/member ${data}/member`,
  };
  for (const [i, [when, state]] of Object.entries(interruptions).entries()) {
    await sh(`${e} put /registry/after${i} y`);
    for (const step of i > 0 ? (['stage', 'stop'] as const) : [])
      await cluster.run(restore({ ...restoreInput, id: `first${i}`, step }), 'mn01');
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
