import { assert, expect, test } from 'vitest';
import { fakeFacts, realHosts } from '../../../entries/testing.ts';
import { scheduledBackupDir } from '../../../kube/backup/timer.ts';
import { sh, tasks } from '../../../lib/index.ts';
import { removeScheduledBackups } from '../../../roles/kubeadm-leave/backups.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { runOn, sessionOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

const backupAt = (time: string): string => `lab-2026-03-${time}Z.tgz`;
const own = [backupAt('01T013500'), backupAt('02T013900'), 'lab-2026-03-03T013000Z.unverified.tgz', 'notes.txt'];

test.each([
  ['are deleted if the other has a newer one', [backupAt('03T013000')], false, undefined],
  ["are deleted if the other's timer has only started first", [backupAt('02T013000')], false, undefined],
  ['stay if the other has only an older one', [backupAt('01T013000')], false, 'no remaining node has'],
  ['stay if the other has only an unverified one', own.slice(2), false, 'no remaining node has'],
  ['stay on storage that may be shared', [backupAt('03T013000')], true, 'a mount point'],
])('the backups of a node that leaves %s', async (_, remaining, isMounted, reason) => {
  const boxes = [await sandbox(), await sandbox()] as const;
  const [staying, leaving] = boxes;
  for (const name of remaining) await staying.put(`${scheduledBackupDir}/${name}`, '');
  for (const name of own) await leaving.put(`${scheduledBackupDir}/${name}`, '');
  if (isMounted) await runOn('dash', sh`mount --bind ${scheduledBackupDir} ${scheduledBackupDir}`, leaving.environment);
  const views = inventory.slice(0, 2);
  const hosts = realHosts(views, async (view) => {
    const { environment } = boxes[views.findIndex(({ name }) => name === view.name)] ?? assert.fail(view.name);
    const host = { ...view, ssh: {}, become: { method: 'none' as const }, local: false };
    return { host, session: sessionOn('dash', environment, view.name), facts: fakeFacts(view) };
  });

  const step = tasks('leave', async (context) =>
    removeScheduledBackups(context, await context.on('mn02'), 'controlPlane'),
  );
  const { notes } = await hosts.run(step, 'mn01');
  const { stdout } = await runOn('dash', sh`ls ${scheduledBackupDir}`, leaving.environment);
  expect(stdout.toString().trim().split('\n')).toEqual(reason === undefined ? ['notes.txt'] : own);
  expect(notes).toEqual([reason ?? []].flat().map((text) => expect.stringContaining(text)));
});
