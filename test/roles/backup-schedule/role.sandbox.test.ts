import { describe, expect, test } from 'vitest';
import { plannedContent, planRole, resourceTitles } from '../../../entries/testing.ts';
import { backupSchedule } from '../../../roles/backup-schedule/index.ts';
import { verifyUnits } from '../../support/systemd-analyze.ts';

const vars = { cluster: 'lab', versions: {}, keep: 3 };
const scriptPath = '/usr/local/sbin/konverge-backup';

describe.each(['01:30', 'Mon..Fri 04:00', '*-*-* 00/6:00:00'])('schedule %s', (schedule) => {
  test('renders units that systemd accepts', async () => {
    const plan = await planRole(backupSchedule({ ...vars, schedule }));
    const units = Object.fromEntries(
      ['konverge-backup.timer', 'konverge-backup.service'].map((name) => [name, plannedContent(plan, name)]),
    );
    expect(await verifyUnits(units, [scriptPath])).toBe('');
  });
});

test('takes a backup each night by default', async () => {
  expect(plannedContent(await planRole(backupSchedule(vars)), 'konverge-backup.timer')).toContain('OnCalendar=01:30\n');
});

test('removes the timer and the script with the schedule never', async () => {
  expect(resourceTitles(await planRole(backupSchedule({ ...vars, schedule: 'never' })))).toEqual([
    'service konverge-backup.timer',
    'absent /etc/systemd/system/konverge-backup.timer',
    'absent /etc/systemd/system/konverge-backup.service',
    `absent ${scriptPath}`,
  ]);
});

test.each(['', '01:30\nExecStart=/bin/false', '$(reboot)'])('rejects the schedule %j', async (schedule) => {
  await expect(planRole(backupSchedule({ ...vars, schedule }))).rejects.toThrow(/calendar expression/);
});
