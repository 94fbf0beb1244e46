import { describe, expect, test } from 'vitest';
import { plannedContent, planRole, resourceTitles } from '../../lib/testing/index.ts';
import { backupSchedule } from '../../roles/backup-schedule/index.ts';
import { verifyUnits } from '../support/systemd-analyze.ts';

const given = { cluster: 'lab', versions: {}, keep: 3 };
const program = '/usr/local/sbin/konverge-backup';

describe.each(['01:30', 'Mon..Fri 04:00', '*-*-* 00/6:00:00'])('at %s', (schedule) => {
  test('its units are what systemd takes', async () => {
    const plan = await planRole(backupSchedule({ ...given, schedule }));
    const units = Object.fromEntries(
      ['konverge-backup.timer', 'konverge-backup.service'].map((name) => [name, plannedContent(plan, name)]),
    );
    expect(await verifyUnits(units, [program])).toBe('');
  });
});

test('without a schedule nothing of it is there', async () => {
  expect(resourceTitles(await planRole(backupSchedule(given)))).toEqual([
    'service konverge-backup.timer',
    'absent /etc/systemd/system/konverge-backup.timer',
    'absent /etc/systemd/system/konverge-backup.service',
    `absent ${program}`,
  ]);
});

test.each(['', '01:30\nExecStart=/bin/false', '$(reboot)'])('%j is no time', async (schedule) => {
  await expect(planRole(backupSchedule({ ...given, schedule }))).rejects.toThrow(/is no time/);
});
