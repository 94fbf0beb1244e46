import { expect, test } from 'vitest';
import type { Recap } from '../../../lib/report/events.ts';
import { formatHostList } from '../../../lib/report/host-names.ts';
import { formatHostTable } from '../../../lib/report/host-table.ts';
import { renderFrame } from '../../../lib/report/live/renderer.ts';
import { noPaint } from '../../../lib/report/paint.ts';
import { hostRecap } from '../../support/sample-events.ts';

const terminal = { columns: 80, lines: 22 };
const format = (recap: readonly Recap[], size: object = terminal) =>
  formatHostTable({ recap, check: true, ms: 1 }, { ...size, paint: noPaint, timeHeader: 'finished after' });
const fleet = Array.from({ length: 32 }, (_, i) => `web${i + 10}.eu-central.production.example.com`);
const firstColumn = (lines: readonly string[]) => lines.slice(1, -1).map((line) => line.split('  ')[0]);

test.each([4, 20, 38, 100])('the table fits 80 columns with names of %i characters, and keeps a failure', (length) => {
  const lines = format([hostRecap('a'.repeat(length)), { ...hostRecap('b'), failed: 1 }]);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
  expect(lines[0]).toMatch(/ok +would change +failed/);
});

test('on a terminal, equal hosts share a row and lose their domain', () => {
  const recap = fleet.map((host, i) => ({ ...hostRecap(host), changed: [28, 29, 30].includes(i) ? 2 : 1 }));
  expect(firstColumn(format(recap))).toEqual(['web10–web37, web41', 'web38 and 2 more']);
  expect(firstColumn(format(recap, {}))).toEqual(fleet);
});

test('names stay distinct', () => {
  const names = ['web.eu.production.example.com', 'web.us.production.example.com'];
  expect(firstColumn(format(names.map((host) => hostRecap(host))))).toEqual(['web.eu', 'web.us']);
});

test('numbered DNS names form a range', () => {
  expect(formatHostList(fleet)).toBe(`${fleet[0]}–${fleet[31]}`);
});

test('the live rows leave room for the activity', () => {
  const activity = 'web · file /etc/nginx/conf.d/site.conf';
  const row = { state: 'running', ok: 0, changed: 0, failed: 0, startedAt: 0, activity, detail: '' } as const;
  const rows = fleet.map((host) => ({ ...row, host }));
  expect(renderFrame({ title: 'Deploy', rows }, 0, terminal, noPaint)[2]).toContain(activity);
});
