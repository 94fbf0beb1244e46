/* evidence
needs: no lab
covers: [kube/etcd, kube/backup, roles/backup, roles/backup-schedule, roles/restore, roles/restore-member]
proves:
  Divergence, replacement of a member and recovery from a survivor, with external etcd: hosts without a cluster
*/

import { execFileSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, expect, test } from 'vitest';
import { plannedContent, planRole } from '../../entries/testing.ts';
import { scheduledBackupDir } from '../../kube/backup/timer.ts';
import { compareMembers } from '../../kube/etcd/comparison.ts';
import { backup } from '../../roles/backup/index.ts';
import { backupSchedule } from '../../roles/backup-schedule/index.ts';
import { etcd } from '../../roles/etcd/index.ts';
import { resolveBackupFile, restore } from '../../roles/restore/index.ts';
import { restoreMember } from '../../roles/restore-member/index.ts';
import { allVoting, etcdctlFor, members as listMembers, names } from '../roles/etcd/members.ts';
import { createCluster } from '../roles/restore/etcd-cluster.ts';
import { tempDir } from '../support/resource-harness.ts';

const slow = { timeout: 10 * 60_000 };
const patiently = { timeout: 60_000, interval: 500 };
const database = '/var/lib/etcd/member/snap/db';

async function setUp() {
  const { cluster, source, externalEtcd } = await createCluster(names);
  const on = (name: string, script: string) =>
    cluster.host(name).sh(`e() { ${etcdctlFor(cluster, name)} "$@"; }\n${script}`);
  const members = cluster.inventory.map(({ name, address }) => ({ name, address }));
  const directory = await tempDir();
  const etcdRole = etcd({ version: '3.4.23', source, token: 'lab' });
  await on('mn01', 'e put /registry/configmaps/kube-system/kubeadm-config original-value');
  return {
    cluster,
    on,
    members,
    directory,
    etcdRole,
    externalEtcd,
    backUp: () => cluster.run(backup({ directory, cluster: 'lab', versions: {}, externalEtcd, keep: 1 }), 'mn01'),
    async compare(this: void) {
      const result = await compareMembers(members, true, async (name, probe) =>
        probe.parse(Buffer.from(await on(name, probe.script.text))),
      );
      return `${result.verdict}: ${result.members.map(({ standing }) => standing).join(' ')}`;
    },
    async replace(this: void, name: string, id: string) {
      const { changed } = await cluster.run(restoreMember({ id, cluster: 'lab', members, external: true }), name);
      expect((await cluster.run(etcdRole, name)).changed).toEqual([]);
      return changed;
    },
  };
}

const agreed = 'agreed: good good good';

test('a diverged member is found, left out of backups, and replaced', slow, async () => {
  const { on, directory, externalEtcd, compare, backUp, replace } = await setUp();
  expect(await compare()).toBe(agreed);
  expect(await replace('mn01', 'none')).toEqual([]);

  // One value differs, at the same revision.
  await on(
    'mn01',
    `systemctl stop etcd.service; sed -i s/original-value/modified-value/g ${database}; systemctl start etcd.service`,
  );
  await expect.poll(compare, patiently).toBe('diverged: odd good good');
  const printValue = (file: string) =>
    `tar -xzOf ${file} snapshot.db | grep -aoE '(original|modified)-value' | sort -u`;
  expect((await backUp()).notes[0]).toContain('mn01 has diverged');
  expect(execFileSync('sh', ['-c', printValue(`${directory}/*`)], { encoding: 'utf8' })).toBe('original-value\n');
  const scheduled = backupSchedule({ cluster: 'lab', versions: {}, externalEtcd, keep: 1, schedule: '01:30' });
  const timer = plannedContent(await planRole(scheduled), '/usr/local/sbin/konverge-backup');
  await on('mn01', timer);
  expect(await on('mn01', printValue(`${scheduledBackupDir}/*`))).toBe('original-value');

  // Without the third member, neither of the two is chosen.
  const saved = await on('mn01', `ls ${scheduledBackupDir}`);
  await on('mn03', 'systemctl stop etcd.service');
  await expect(backUp()).rejects.toThrow(/cannot tell which is right: mn01 has .*, mn02 has /);
  await expect(on('mn01', timer)).rejects.toThrow('cannot tell which is right');
  await expect(replace('mn02', 'none')).rejects.toThrow('cannot tell which is right');
  expect(await on('mn01', `ls ${scheduledBackupDir}`)).toBe(saved);
  await on('mn03', 'systemctl start etcd.service; e endpoint health');

  // etcd's own periodic check would raise this alarm.
  const login = '--cacert /etc/etcd/pki/ca.crt --cert /etc/etcd/pki/member.crt --key /etc/etcd/pki/member.key';
  const alarm = JSON.stringify({ action: 'ACTIVATE', alarm: 'CORRUPT', memberID: '1' });
  await on('mn02', `curl -fsS --noproxy '*' ${login} -d '${alarm}' ${externalEtcd.endpoints[1]}/v3/maintenance/alarm`);
  expect(await on('mn02', 'e alarm list')).toContain('CORRUPT');
  await replace('mn01', 'one');
  expect(await compare()).toBe(agreed);
  expect(await on('mn01', 'e alarm list; e get --prefix /registry --print-value-only')).toBe('original-value');
  expect(await on('mn01', 'grep -rl modified-value /var/lib/etcd')).toBe('/var/lib/etcd/member.before-one/snap/db');
});

test(
  "a member without its data does not start; with kubeadm's flags it stays behind, and is replaced",
  slow,
  async () => {
    const { cluster, on, members, compare, replace } = await setUp();
    await on('mn02', 'for n in $(seq 25); do e put a $n; done; e compact 26');
    for (const name of names.toReversed()) await cluster.host(name).kill();
    await on('mn01', 'rm -r /var/lib/etcd/member; systemctl start etcd.service');
    await expect.poll(() => on('mn01', 'systemctl is-active etcd.service || :'), patiently).toBe('inactive');
    const url = `https://${members[0]?.address}:2380`;
    const settings = `CLUSTER_STATE=new CLUSTER_TOKEN=lab ADVERTISE_PEER_URLS=${url} CLUSTER=mn01=${url}`;
    await on('mn01', `printf 'ETCD_INITIAL_%s\\n' ${settings} >/etc/etcd/initial.env; systemctl start etcd.service`);
    // These entries of its log conflict with the others' log.
    await on('mn01', 'for n in $(seq 20); do e del nothing; done');
    for (const name of names.slice(1)) await on(name, 'systemctl start etcd.service');
    await expect.poll(compare, patiently).toBe('unknown: unverified good good');
    await replace('mn01', 'two');
    expect(await compare()).toBe(agreed);
    expect(await on('mn01', 'e get a --consistency=s --print-value-only')).toBe('25');
  },
);

test('the newest survivor is restored after an interruption, and the cluster grows back', slow, async () => {
  const { cluster, on, directory, members, etcdRole, compare, backUp, replace } = await setUp();
  const older = 'lab-2020-01-01T000000Z.tgz';
  writeFileSync(join(directory, older), '');
  await on('mn01', "systemctl stop etcd.service; printf '#!/bin/sh\\nexit 1\\n' >/usr/local/bin/kubectl");
  // For 100 ms, a write is only in etcd's log. Without a quorum, a member that was killed then does not apply it.
  await on('mn02', 'e put /registry/secrets/default/last written && sleep 1');
  await cluster.host('mn03').kill();
  cluster.cut('mn03');
  // After a restart without a quorum, the survivor serves no requests.
  await cluster.host('mn02').kill();
  await on('mn02', 'systemctl start etcd.service');
  await expect(replace('mn01', 'none')).rejects.toThrow('no reachable etcd member has a quorum');

  const { notes } = await backUp();
  expect(notes.slice(1, 3)).toEqual([
    'the etcd database of mn01 has revision 2',
    'the etcd database of mn02 has revision 3',
  ]);
  expect(readdirSync(directory)).toContain(older);
  const file = /--from (\S+)/.exec(notes.join('\n'))?.[1] ?? assert.fail('no command');
  const input = { cluster: 'lab', members: members.slice(1, 2), external: true, ...resolveBackupFile(file) };
  for (const step of ['stage', 'stop'] as const) await cluster.run(restore({ ...input, id: 'one', step }), 'mn02');
  // The state after a kill between the two moves of the swap.
  await on('mn02', 'mv /var/lib/etcd/member /var/lib/etcd/member.before-one');
  for (const step of ['stage', 'stop', 'swap', 'finish'] as const)
    await cluster.run(restore({ ...input, id: 'two', step }), 'mn02');
  expect(await on('mn02', 'ls /var/lib/etcd')).toBe('member\nmember.before-one');

  // One machine comes back with its old data, and the other is new.
  await expect(cluster.run(etcdRole, 'mn01')).rejects.toMatchObject({
    details: { fix: expect.stringContaining('restore --member mn01') },
  });
  await replace('mn01', 'three');
  await cluster.wipe('mn03');
  cluster.cut('mn03', false);
  await cluster.run(etcdRole, 'mn03');
  expect(await listMembers(cluster, 'mn03')).toEqual(allVoting);
  expect(await compare()).toBe(agreed);
  expect(await on('mn03', 'e get /registry/secrets/default/last --print-value-only')).toBe('written');
});

test('50 comparisons under writes, deletions and compactions find no divergence', slow, async () => {
  const { on, compare } = await setUp();
  const load = on(
    'mn02',
    `n=0
while [ ! -e /var/lib/stop ] && [ $n -lt 2000 ]; do
  n=$((n + 1))
  revision=$(e put "a$((n % 7))" $n -w fields | sed -n 's/^"Revision" : //p')
  e put b $n && e del "a$((n % 5))" && e put c $n && e compact "$revision" || exit 1
done >/dev/null
echo $n`,
  );
  const results: string[] = [];
  for (let n = 0; n < 50; n += 1) results.push(await compare());
  await on('mn02', 'touch /var/lib/stop');
  const compactions = Number(await load);
  const conclusive = results.filter((result) => result === agreed).length;
  process.stdout.write(`${conclusive} of 50 agreed, during ${compactions} compactions\n`);
  expect(results.filter((result) => /^(diverged|split)/.test(result))).toEqual([]);
  expect(compactions).toBeGreaterThan(10);
  expect(conclusive).toBeGreaterThan(40);
});
