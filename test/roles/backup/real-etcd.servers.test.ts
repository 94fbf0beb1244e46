import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { plannedContent, planRole } from '../../../entries/testing.ts';
import { backupProgram, scheduledBackupDir } from '../../../kube/backup/timer.ts';
import { backup } from '../../../roles/backup/index.ts';
import { backupSchedule } from '../../../roles/backup-schedule/index.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { clusterId, createCluster } from '../restore/etcd-cluster.ts';

const slow = { timeout: 4 * 60_000 };
const older = 'lab-2020-01-01T000000Z';

async function setUp() {
  const { cluster, sh, e, externalEtcd } = await createCluster(['mn01']);
  const directory = await tempDir();
  const vars = { cluster: 'lab', versions: {}, externalEtcd, keep: 1 };
  writeFileSync(join(directory, `${older}-${clusterId}.tgz`), '');
  await sh(`${e} put /registry/configmaps/kube-system/kubeadm-config x
mkdir -p ${scheduledBackupDir} && : >${scheduledBackupDir}/${older}.tgz`);
  const withoutTime = (name: string): string => name.replace(/-(?!2020)\d{4}-.*?Z/, '-NOW');
  return {
    sh,
    backUp: () => cluster.run(backup({ ...vars, directory }), 'mn01'),
    async runTimer(this: void, reserves: { path: string; free: string }[] = []) {
      return sh(plannedContent(await planRole(backupSchedule({ ...vars, reserves })), backupProgram));
    },
    listSaved: () =>
      readdirSync(directory)
        .filter((name) => name !== '.gitignore')
        .map(withoutTime),
    listScheduled: async () => (await sh(`ls -A ${scheduledBackupDir}`)).split('\n').map(withoutTime),
  };
}

test('a snapshot on which etcdutl fails is kept and replaces none; a missing etcdutl is no failure', slow, async () => {
  const { sh, backUp, runTimer, listSaved, listScheduled } = await setUp();
  await sh(`printf '#!/bin/sh\\necho Error: invalid database >&2; exit 1\\n' >/usr/local/bin/etcdutl
chmod +x /usr/local/bin/etcdutl`);
  const failure = 'etcdutl cannot read the snapshot: Error: invalid database';
  await expect(backUp()).rejects.toThrow(failure);
  expect(listSaved()).toEqual([`${older}-${clusterId}.tgz`, `lab-NOW-${clusterId}.unverified.tgz`]);
  await expect(runTimer()).rejects.toThrow(new RegExp(`exit 1: .*^${failure}`, 'ms'));
  expect(await listScheduled()).toEqual([`${older}.tgz`, 'lab-NOW.unverified.tgz']);

  // A stub for the etcdctl of 3.6, which reports that version. The real etcd here is older.
  await sh(`cd /usr/local/bin && rm etcdutl && mv etcdctl etcdctl.real
printf '#!/bin/sh\\n[ "$1" != version ] || exec echo etcdctl version: 3.6.4\\nexec "$0.real" "$@"\\n' >etcdctl
chmod +x etcdctl`);
  expect((await backUp()).notes[1]).toContain('this etcd has no etcdutl');
  expect(listSaved().toSorted()).toEqual([`lab-NOW-${clusterId}.tgz`, `lab-NOW-${clusterId}.unverified.tgz`]);
  await runTimer();
  expect((await listScheduled()).toSorted()).toEqual(['lab-NOW.tgz', 'lab-NOW.unverified.tgz']);
});

test(
  'the timer leaves the reserves of its file system free, and records the id for an API that is down',
  slow,
  async () => {
    const { sh, backUp, runTimer, listSaved, listScheduled } = await setUp();
    for (const free of ['99.9999%', '1Pi']) {
      await expect(runTimer([{ path: '/var/lib/etcd', free }])).rejects.toThrow(
        /exit 1: no space for a backup of up to 1 MiB: .* must stay free for \/var\/lib\/etcd/,
      );
    }
    expect(await listScheduled()).toEqual([`${older}.tgz`]);

    await runTimer([
      { path: '/var/lib/etcd', free: '1Mi' },
      { path: '/var/lib/etcd', free: '100%' },
      { path: '/proc', free: '1Pi' },
      { path: '/var/lib/missing', free: '1Pi' },
    ]);
    expect(await listScheduled()).toEqual(['lab-NOW.tgz']);

    await sh("echo 'exit 1' >/usr/local/bin/kubectl");
    expect((await backUp()).notes[0]).toContain('no API server is ready');
    expect(listSaved()).toEqual([`${older}-${clusterId}.tgz`, `lab-NOW-${clusterId}.tgz`]);
  },
);
