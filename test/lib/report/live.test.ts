import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunEvent } from '../../../lib/report/events.ts';
import { createView } from '../../../lib/report/index.ts';
import { renderFrame } from '../../../lib/report/live/renderer.ts';
import { createScreen } from '../../../lib/report/live/screen.ts';
import { noPaint } from '../../../lib/report/paint.ts';
import { fakeStream } from '../../support/fake-stream.ts';
import { resourceEvent, sampleRun, validationError } from '../../support/sample-events.ts';
import { renderTerminal } from '../../support/terminal-emulator.ts';
import { playAfter } from './live-frame.ts';

const flags = { json: false, plain: false, verbose: false, diff: false, check: false, env: {} };

async function frameAfter(events: readonly RunEvent[], lines = 20, columns = 80): Promise<readonly string[]> {
  return renderFrame((await playAfter(events)).status, 61_000, { columns, lines }, noPaint);
}

test('the play, its hosts and their roles are listr2 tasks that follow the events', async () => {
  const { task: play } = await playAfter(sampleRun().slice(0, 14));
  expect(play).toMatchObject({ title: 'Every node', state: 'STARTED' });
  expect(play?.subtasks).toMatchObject([
    { title: 'mn01', state: 'FAILED', subtasks: [{ title: 'chrony', state: 'FAILED' }, {}] },
    {
      title: 'wn01',
      state: 'STARTED',
      subtasks: [{ title: 'chrony', state: 'STARTED', output: 'service chronyd' }, {}],
    },
    { title: 'wn02', state: 'FAILED', output: '\nno route to host' },
  ]);
  const { task: finished } = await playAfter(sampleRun());
  expect([finished?.state, finished?.subtasks[1]?.state]).toEqual(['COMPLETED', 'COMPLETED']);
});

test('the frame has one row per host, failures first', async () => {
  expect((await frameAfter(sampleRun().slice(0, 14))).join('\n')).toMatchInlineSnapshot(`
    "Every node  0 of 3 hosts done  2 failed  1 m 01 s
      host    ok    ±  ✖      time  role · resource
    ✖ mn01     1    0  1            chrony · file /etc/chrony.conf  validation fail…
    ✖ wn02     0    0  1            no route to host
    ⠋ wn01     1    1  0  1 m 00 s  chrony · service chronyd"
  `);
  expect((await frameAfter(sampleRun())).join('\n')).toMatchInlineSnapshot(`
    "Every node  1 of 3 hosts done  2 failed  1 m 01 s
      host    ok    ±  ✖      time  role · resource
    ✖ mn01     1    0  1            chrony · file /etc/chrony.conf  validation fail…
    ✖ wn02     0    0  1            no route to host
    ✔ wn01     1    1  0            chrony"
  `);
});

test('a host is done after its role ends, and runs again when the next role starts', async () => {
  const events = sampleRun().slice(0, 15);
  const frame = await frameAfter(events);
  expect(frame.at(-1)).toMatch(/^✔ wn01 /);
  expect(frame[0]).toContain('1 of 3 hosts done');
  const nextRole: RunEvent = { type: 'role-start', host: 'wn01', play: 'p', role: 'swap', at: 58_000 };
  expect((await frameAfter([...events, nextRole])).at(-1)).toMatch(/^⠋ wn01 .* 3 s {2}swap$/);
});

test('live output is shown until the next resource', async () => {
  const events = sampleRun().slice(0, 11);
  expect((await frameAfter(events)).join('\n')).toMatch(/chrony · chronyc waitsync {2}try: 1, refid: 0$/m);
  expect((await frameAfter([...events, resourceEvent('mn01')])).join('\n')).not.toContain('refid');
});

test('a failed host stays failed in the next play, and delegated work counts for its target', async () => {
  const next: RunEvent = { type: 'play-start', play: 'Next', hosts: ['mn01', 'wn01'], at: 700 };
  const rows = await frameAfter([...sampleRun().slice(0, -1), next, resourceEvent('wn01', { on: 'wn02' })]);
  expect(rows[0]).toBe('Next  0 of 3 hosts done  2 failed  1 m 01 s');
  expect(rows.slice(2).map((row) => row.slice(0, 27).trimEnd())).toEqual([
    '✖ mn01     1    0  1',
    '✖ wn02     1    0  1',
    '· wn01     1    1  0',
  ]);
  expect(rows[3]).toContain('no route to host');
});

const hosts = Array.from({ length: 30 }, (_, i) => `h${i}`);
const start: RunEvent = { type: 'run-start', playbook: 'p', check: false, hosts, at: 0 };
const failure = (host: string): RunEvent => ({ type: 'host-failed', host, error: validationError, at: 0 });

test('hosts outside the play are skipped and not counted', async () => {
  const rows = await frameAfter([start, { type: 'play-start', play: 'One', hosts: ['h9'], at: 0 }], 5);
  expect(rows[0]).toContain('0 of 1 host done');
  expect(rows.slice(2).map((row) => row.slice(0, 4))).toEqual(['· h9', '- h0', '  … ']);
});

test('hosts that do not fit are counted; failed and running hosts come first', async () => {
  const events: RunEvent[] = [
    start,
    { type: 'role-start', host: 'h7', play: 'p', role: 'chrony', at: 0 },
    failure('h29'),
  ];
  const rows = await frameAfter(events, 6);
  expect(rows).toHaveLength(6);
  expect(rows.slice(2, 5).map((row) => row.slice(0, 5).trim())).toEqual(['✖ h29', '⠋ h7', '· h0']);
  expect(rows[5]).toBe('  … 27 more hosts: 27 waiting');
  expect(await frameAfter(events, 1)).toHaveLength(1);
  expect(await frameAfter(events, 3)).toHaveLength(3);
});

test('failures leave half of the rows to the other hosts', async () => {
  const some = await frameAfter([start, ...hosts.slice(0, 20).map(failure)], 9);
  expect(some.slice(2, 8).map((row) => row[0])).toEqual(['✖', '✖', '✖', '·', '·', '·']);
  const all = await frameAfter([start, ...hosts.map(failure)], 9);
  expect(all.filter((row) => row.startsWith('✖'))).toHaveLength(6);
});

test.each([20, 40, 80])('no line is wider than %d columns', async (columns) => {
  const rows = await frameAfter(sampleRun().slice(0, 13), 20, columns);
  expect(Math.max(...rows.map((row) => row.length))).toBeLessThanOrEqual(columns);
});

test('the screen writes only changed lines, and all lines after a resize', async () => {
  const written: string[] = [];
  const stream = fakeStream();
  const screen = createScreen(stream, { write: (text) => written.push(text) });
  screen.draw(() => ['a', 'b']);
  screen.draw(() => ['a', 'b']);
  screen.draw(() => ['a', 'c']);
  expect(written).toHaveLength(2);
  expect(written[1]).not.toContain('a');
  screen.print('above\n');
  screen.draw(() => ['a', 'c']);
  screen.draw(() => ['a']);
  stream.columns = 60;
  screen.draw(() => ['a']);
  expect(await renderTerminal(written.join(''))).toEqual(['above', 'a', '']);
  screen.close();
  screen.close();
  screen.draw(() => ['late']);
  expect(await renderTerminal(written.join(''))).toEqual(['above', '']);
  expect(written).toHaveLength(6);
});

test('a terminal shows rows during the run, then the recap in their place, with the cursor restored', async () => {
  const stdout = fakeStream({ isTTY: true, rows: 10 });
  const view = createView({ ...flags, stdout });
  const events = sampleRun();
  for (const event of events.slice(0, 13)) view.show(event);
  const lines = () => renderTerminal(stdout.text());
  await expect.poll(async () => (await lines()).join('\n')).toContain('✖ mn01     1    0  1');
  expect(stdout.text()).toContain('\u001b[?25l');
  const above = ['site: 3 hosts', 'Every node (3 hosts)', 'ℹ wn01 · chrony: the clock was 3 s behind'];
  expect((await lines()).slice(0, 3)).toEqual(above);
  stdout.columns = 60;
  await expect.poll(async () => (await lines())[5]).toHaveLength(60);
  for (const event of events.slice(13)) view.show(event);
  await view.close();
  const last = await lines();
  expect(last.slice(0, 3)).toEqual(above);
  expect(last[4]).toMatch(/^host {3}ok {2}changed/);
  expect(last.join('\n')).not.toContain('role · resource');
  expect(stdout.text().lastIndexOf('\u001b[?25h')).toBeGreaterThan(stdout.text().lastIndexOf('\u001b[?25l'));
  expect(stdout.text().lastIndexOf('\u001b[?7h')).toBeGreaterThan(stdout.text().lastIndexOf('\u001b[?7l'));
});

test('closing before or during the run leaves the terminal restored', async () => {
  const before = fakeStream({ isTTY: true });
  await createView({ ...flags, stdout: before }).close();
  expect(before.text()).toBe('');
  const stdout = fakeStream({ isTTY: true });
  const view = createView({ ...flags, stdout });
  view.show(start);
  await expect.poll(stdout.text).toContain('h0');
  await view.close();
  expect(stdout.text()).toMatch(/\[\?25l[\s\S]*\[\?25h$/);
});

test.each([
  [{ columns: 0 }, {}],
  [{ isTTY: false }, {}],
  [{}, { TERM: 'dumb' }],
])('falls back to plain lines if rows cannot be drawn: %j %j', async (settings, env) => {
  const stdout = fakeStream({ isTTY: true, ...settings });
  const view = createView({ ...flags, stdout, env });
  for (const event of sampleRun()) view.show(event);
  await view.close();
  expect(stdout.text()).toContain('— chrony');
  expect(stdout.text()).not.toContain('\u001b[?');
});

test('a terminal that stops reporting its size is treated as 80×24', async () => {
  const stdout = fakeStream({ isTTY: true });
  const view = createView({ ...flags, stdout });
  stdout.columns = 0;
  stdout.rows = 0;
  view.show(start);
  // The run's title, the frame and the cursor's line.
  await expect.poll(() => renderTerminal(stdout.text())).toHaveLength(1 + 22 + 1);
  await view.close();
});

test('the cursor is restored if the process crashes', async () => {
  const script = `
    import { createView } from ${JSON.stringify(join(import.meta.dirname, '../../../lib/report/index.ts'))};
    const stdout = Object.assign(process.stdout, { isTTY: true, columns: 80, rows: 24 });
    const view = createView({ json: false, plain: false, verbose: false, diff: false, check: false, stdout });
    view.show({ type: 'run-start', playbook: 'p', check: false, hosts: ['a'], at: 0 });
    setInterval(() => { if (stdout.bytesWritten > 0) throw new Error('a bug'); }, 10);
  `;
  const child = spawn(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', script], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const written: string[] = [];
  child.stdout.on('data', (chunk: Buffer) => written.push(chunk.toString()));
  const code = await new Promise((resolve) => child.on('close', resolve));
  expect(code).toBe(1);
  expect(written.join('')).toMatch(/\[\?25l[\s\S]*\[\?7h\S*\[\?25h$/);
});
