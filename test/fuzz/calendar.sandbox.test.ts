import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { isCalendarEvent } from '../../cluster/core/rules.ts';

const acceptedBySystemd = (text: string): boolean =>
  spawnSync('systemd-analyze', ['calendar', '--', text]).status === 0;

const dates = ['', 'Mon..Fri', 'sat,Sunday', 'Mo', '*-*-01', 'Sun *-*-1..7', '01,07-15', '*-13-01', '2030-1-1/2'];
const times = ['', '01:30', '*:0/15', '*:*/15', '24:00', '8..18/2:00:30.5', '18..8:00', '2', '03:00 Europe/Berlin'];
const others = ['daily', 'Weekly UTC', 'nightly', '0 2 * * *', '01:30 Mon', 'daily 02:00', '02:00 UTC', '1:2:3:4'];

test('isCalendarEvent agrees with systemd-analyze', () => {
  const events = [...dates.flatMap((date) => times.map((time) => `${date} ${time}`.trim())), ...others].filter(Boolean);
  expect(events.filter((text) => isCalendarEvent(text) !== acceptedBySystemd(text))).toEqual([]);
});
