import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { commandFailed } from '../../../lib/core/errors.ts';
import type { RunEvent } from '../../../lib/report/events.ts';
import { createView, type ViewOptions } from '../../../lib/report/index.ts';
import { fakeStream } from '../../support/fake-stream.ts';
import { confChange, hostRecap, resourceEvent, sampleRun, servers } from '../../support/sample-events.ts';
import { renderLastScreen, renderTerminal } from '../../support/terminal-emulator.ts';
import { siteRun } from './site-sample.ts';

const size = { columns: 120, rows: 40 };

async function show(events: readonly RunEvent[], options: Partial<ViewOptions> = {}): Promise<string> {
  const stdout = fakeStream({ isTTY: true, ...size });
  const flags = { json: false, plain: false, verbose: false, diff: false, check: false };
  const view = createView({ ...flags, stdout, env: {}, ...options });
  for (const event of events) view.show(event);
  await view.close();
  return stdout.text();
}

const render = async (...args: Parameters<typeof show>) => (await renderTerminal(await show(...args))).join('\n');

const runOf = (hosts: readonly string[], events: readonly RunEvent[]): readonly RunEvent[] => [
  { type: 'run-start', playbook: 'site', check: false, hosts, at: 0 },
  { type: 'play-start', play: 'One', hosts, at: 0 },
  ...events,
  { type: 'run-end', recap: hosts.map((host) => hostRecap(host)), exitCode: 0, ms: 1, at: 1 },
];

const change = (host: string, overrides: Parameters<typeof resourceEvent>[1] = {}) =>
  resourceEvent(host, { status: 'changed', changes: [confChange], ...overrides });

test('a dry run ends with its changes, grouped across hosts, and with the whole time of each host', async () => {
  expect(await render(siteRun({ check: true }), { check: true, diff: true })).toMatchInlineSnapshot(`
    "site: 5 hosts, dry run: no changes are made
    Prepare hosts (5 hosts)
    ℹ k8s-wn01 · chrony: the clock was 3 s behind
    ± Prepare hosts  10 changes on 5 hosts, 22.5 s

    host      ok  would change  failed  unreachable  skipped  finished after  round trips
    k8s-mn01  19             2       0            0        0          37.2 s           31
    k8s-mn02  19             2       0            0        0          35.9 s           31
    k8s-mn03  19             2       0            0        0          34.5 s           31
    k8s-wn01  19             2       0            0        0          35.9 s           31
    k8s-wn02  19             2       0            0        0          37.3 s           31
    total     95            10       0            0        0          37.4 s          155

    k8s-mn01, k8s-mn02, k8s-mn03, k8s-wn01, k8s-wn02 · sysctl
      ± sysctls 90-kubernetes.conf: would change: net.ipv4.ip_forward 0 → 1
    k8s-mn01, k8s-mn02, k8s-wn01, k8s-wn02 · chrony
      ± file /etc/chrony.conf: would change: content differs
        --- before: /etc/chrony.conf
        +++ after: /etc/chrony.conf
        @@ -1,2 +1,3 @@
         server ntp0.example.org iburst
         server ntp1.example.org iburst
        +server ntp2.example.org iburst
    k8s-mn03 · chrony
      ± file /etc/chrony.conf: would change: content differs
        --- before: /etc/chrony.conf
        +++ after: /etc/chrony.conf
        @@ -0,0 +1,3 @@
        +server ntp0.example.org iburst
        +server ntp1.example.org iburst
        +server ntp2.example.org iburst

    ℹ k8s-wn01 · chrony: the clock was 3 s behind

    10 changes to be made on 5 of 5 hosts, in 37.4 s.
    "
  `);
});

test('a real run ends with its changes, and then its failures', async () => {
  expect(await render(sampleRun())).toMatchInlineSnapshot(`
    "site: 3 hosts
    Every node (3 hosts)
    ℹ wn01 · chrony: the clock was 3 s behind

    host   ok  changed  failed  unreachable  skipped  finished after  round trips
    mn01    1        0       1            0        0          501 ms            3
    wn01    1        1       0            0        0          661 ms            4
    wn02    0        0       0            1        1           99 ms            0
    total   2        1       1            1        1          662 ms            7

    wn01 · chrony
      ± file /etc/chrony.conf: content differs

    ℹ wn01 · chrony: the clock was 3 s behind

    ✖ wn02: no route to host
      fix:     is it up?

    ✖ mn01 · chrony · file /etc/chrony.conf: validation failed; this step changed nothing
      command: chronyd -p -f /etc/.chrony.conf.a1b2   (root, exit 1, 0.2 s)
      output:  Could not parse directive \`servr\` at line 3
      from:    roles/chrony/index.ts:22
      fix:     fix the template and run again: npx konverge site --tags chrony --limit mn01

    2 of 3 hosts failed, 1 change on 1 of 3 hosts, in 662 ms; retry with --limit 'mn01,wn02'
    "
  `);
});

const line = '  ± file /etc/chrony.conf: content differs';
const other = { changes: [{ ...confChange, text: { before: '', after: servers(1) } }] };

test.each([
  ['hosts that finish in any order', [change('h10'), change('h2', { ms: 99 })], ['h2, h10 · chrony', line]],
  ['other contents, without --diff', [change('h2'), change('h10', other)], ['h2, h10 · chrony', line]],
  [
    'one resource that changes twice',
    [change('h2'), change('h2'), change('h10')],
    ['h2, h10 · chrony', line, 'h2 · chrony', line],
  ],
  ['two roles', [change('h2'), change('h2', { role: 'ntp' })], ['h2 · chrony', line, 'h2 · ntp', line]],
  [
    'delegated changes',
    [change('h2', { on: 'h10' }), change('h10', { on: 'h10' })],
    ['h2 · chrony · on h10', line, 'h10 · chrony', line],
  ],
  [
    'other values',
    [change('h2', { changes: [{ path: 'mode', from: '0600', to: '0644' }] }), change('h10')],
    ['h2 · chrony', '  ± file /etc/chrony.conf: mode 0600 → 0644', 'h10 · chrony', line],
  ],
])('groups only identical changes: %s', async (_, events, expected) => {
  expect((await render(runOf(['h2', 'h10'], events))).split('\n\n')[2]?.split('\n')).toEqual(expected);
});

test('the table of 200 hosts does not push a change off the screen', async () => {
  const hosts = Array.from({ length: 200 }, (_, i) => `node-${i}.example.org`);
  const output = await show(
    runOf(
      hosts,
      hosts.map((host) => change(host)),
    ),
  );
  expect(await renderLastScreen(output, size)).toContain(`\nall 200 hosts · chrony\n${line}\n`);
});

test('the changes so far are listed if the run does not reach its end', async () => {
  expect(await render(runOf(['h1'], [change('h1')]).slice(0, -1))).toBe(`site: 1 host\n\nh1 · chrony\n${line}\n`);
});

test('--verbose prints every play and role, and each diff once', async () => {
  const text = await render(sampleRun(), { verbose: true, diff: true });
  expect(text).toContain('Every node (3 hosts)\n');
  expect(text).toContain('— chrony');
  expect(text.split('+server ntp2')).toHaveLength(2);
});

test('the first error is on the last screen once, for any length of the failures', async () => {
  const failure = (host: string, lines: number): RunEvent => {
    const said = Array.from({ length: lines }, (_, i) => `line ${i} `.repeat(i % 2 === 0 ? 30 : 1)).join('\n');
    const error = commandFailed(`${host} is broken`, { said, fix: `repair ${host}` });
    return { type: 'host-failed', host, error, at: 0 };
  };
  for (let lines = 0; lines <= 20; lines += 1) {
    const output = await show(runOf(['a', 'b'], [failure('b', lines), failure('a', 7)]));
    for (const after of ['$ ', 'to resume: --resume\n$ ']) {
      const screen = await renderLastScreen(output + after, size);
      expect(screen.split('✖ b: b is broken')).toHaveLength(2);
      expect(screen).toContain('repair b');
    }
  }
});

test.each([80, 50])('the last messages are broken between words on %i columns', async (columns) => {
  const words = 'the service answers every request with an internal error'.split(' ');
  const sentence = [...words, ...words, ...words].join(' ');
  const command = `curl ${'--retry 1 '.repeat(9)}URL`;
  const error = commandFailed(sentence, { fix: sentence, said: sentence, ran: command });
  const stdout = fakeStream({ isTTY: true, columns, rows: 100 });
  const flags = { json: false, plain: false, verbose: false, diff: false, check: false };
  const view = createView({ ...flags, stdout, env: { FORCE_COLOR: '1' } });
  const stopped = { cause: 'guard', reason: sentence, notReached: ['b'], unfinished: [] } as const;
  const recap = [hostRecap('a', { failed: 1 }), hostRecap('b')];
  view.show({ type: 'note', host: 'a', role: 'app', text: sentence, at: 0 });
  view.show({ type: 'host-failed', host: 'a', error, at: 0 });
  view.show({ type: 'run-end', recap, stopped, retry: ['a', 'b'], exitCode: 2, ms: 1, at: 1 });
  await view.close();
  const lines = stripVTControlCharacters(stdout.text()).split(/\r?\n/);
  const tooLong = lines.filter((each) => each.length > columns && !/^(host|a|b|total) {2}/.test(each));
  expect(tooLong).toEqual([`  command: ${command}`]);
  expect(lines.join(' ').replaceAll(/ +/g, ' ').split(sentence)).toHaveLength(7);
  expect(lines.join('\n')).toContain("--limit 'a,b'");
});

test('a long change is broken between words', async () => {
  const changes = [{ path: `admit ${'10.77.0.41, '.repeat(12)}and start` }];
  const lines = (await render(runOf(['web1'], [change('web1', { changes })]))).split('\n');
  const first = lines.findIndex((line) => line.startsWith('  ± '));

  expect(lines[first]).toMatch(/ 10\.77\.0\.41,$/);
  expect(lines[first + 1]).toMatch(/^ {4}10\.77\.0\.41, .* start$/);
});
