import { expect, test } from 'vitest';
import { commandFailed } from '../../../lib/core/errors.ts';
import { formatResourceDiffs } from '../../../lib/report/diffs.ts';
import type { RunEvent } from '../../../lib/report/events.ts';
import { createHtmlDocument } from '../../../lib/report/html/page.ts';
import { combineViews, createView } from '../../../lib/report/index.ts';
import { createJunitDocument } from '../../../lib/report/junit.ts';
import { fakeStream } from '../../support/fake-stream.ts';
import { confChange, hostRecap, resourceEvent, sampleRun } from '../../support/sample-events.ts';

const flags = { json: false, plain: true, verbose: false, diff: false, check: false, env: {} };

async function render(events: readonly RunEvent[], overrides: Partial<typeof flags & { profile: boolean }> = {}) {
  const stdout = fakeStream({ isTTY: false });
  const view = createView({ ...flags, ...overrides, stdout });
  for (const event of events) view.show(event);
  await view.close();
  return stdout.text();
}

test('the plain view prints headings, changes, notes, failures and the recap', async () => {
  expect(await render(sampleRun())).toMatchInlineSnapshot(`
    "site: 3 hosts

    Every node (3 hosts)
    ✖ wn02: no route to host
    — chrony
    ± wn01 · chrony · file /etc/chrony.conf: content differs (210 ms)
    ℹ wn01 · chrony: the clock was 3 s behind
    ✖ mn01 · chrony · file /etc/chrony.conf: validation failed; this step changed nothing

    host   ok  changed  failed  unreachable  skipped    time  round trips
    mn01    1        0       1            0        0  401 ms            3
    wn01    1        1       0            0        0  560 ms            4
    wn02    0        0       0            1        1    0 ms            0
    total   2        1       1            1        1  662 ms            7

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

test('identical failures are printed once in the recap, and a long --limit hint is omitted', async () => {
  const hosts = Array.from({ length: 30 }, (_, i) => `wn${String(i + 1).padStart(2, '0')}`);
  const failed = hosts.map((host): RunEvent => {
    const said = host === 'wn30' ? 'E: another thing' : 'E: no such package';
    const place = { host, role: 'chrony', resource: 'package chrony' };
    return {
      type: 'host-failed',
      host,
      at: 5,
      error: commandFailed('apt-get failed', { place, said, fix: 'see apt' }),
    };
  });
  const recap = hosts.map((host) => ({ ...hostRecap(host), failed: 1 }));
  const text = await render([...failed, { type: 'run-end', at: 6, exitCode: 2, ms: 6, recap, retry: hosts }]);
  expect(text.slice(text.lastIndexOf('\ntotal'))).toMatch(
    /^\ntotal[^\n]*\n\n✖ wn01–wn29 · chrony · package chrony: apt-get failed\n/,
  );
  expect(text).toContain('\n\n✖ wn30 · chrony · package chrony: apt-get failed\n  output:  E: another thing\n');
  expect(text).toMatch(/\n30 of 30 hosts failed, [^;\n]*\.\n$/);
});

test('--check --diff prints pending changes with their diffs', async () => {
  const text = await render(sampleRun(true), { check: true, diff: true });
  expect(text.split('\n\nhost')[0]).toMatchInlineSnapshot(`
    "site: 3 hosts, dry run: no changes are made

    Every node (3 hosts)
    ✖ wn02: no route to host
    — chrony
    ± wn01 · chrony · file /etc/chrony.conf: would change: content differs
    ℹ wn01 · chrony: the clock was 3 s behind
    ✖ mn01 · chrony · file /etc/chrony.conf: validation failed; this step changed nothing
      wn01
        --- before: /etc/chrony.conf
        +++ after: /etc/chrony.conf
        @@ -1,2 +1,3 @@
         server ntp0.example.org iburst
         server ntp1.example.org iburst
        +server ntp2.example.org iburst"
  `);
  expect(text).toContain('host   ok  would change  failed');
  expect(text).toContain('2 of 3 hosts failed, 1 change to be made on 1 of 3 hosts');
});

test.each([
  [[{ path: 'enabled', to: 'yes', dependsOn: 'unit x' }], 'may change: enabled: yes (depends on unit x)'],
  [
    [
      { path: 'a', dependsOn: 'x' },
      { path: 'b', dependsOn: 'x' },
    ],
    'may change: a, b (depends on x)',
  ],
  [[{ path: 'a', dependsOn: 'x' }, { path: 'b' }], 'would change: a, b'],
])('--check marks changes that depend on an earlier step: %j', async (changes, expected) => {
  const event = {
    type: 'resource',
    host: 'a',
    role: 'r',
    kind: 'k',
    id: 'i',
    status: 'would-change',
    changes,
  } as const;
  expect(await render([{ ...event, at: 0, ms: 0 }], { check: true })).toContain(`± a · r · k i: ${expected}\n`);
});

test('--verbose also prints unchanged resources, connections and live output', async () => {
  const defaultLines = new Set((await render(sampleRun())).split('\n'));
  const extraLines = (await render(sampleRun(), { verbose: true }))
    .split('\n')
    .filter((line) => !defaultLines.has(line));
  expect(extraLines.filter((line) => !/^ +(stack:|at) /.test(line)).join('\n')).toMatchInlineSnapshot(`
    "  mn01: connected (90 ms)
      wn01: connected (95 ms)
    ✔ mn01 · chrony · package chrony: up to date (12 ms)
      mn01 · chrony · chronyc waitsync | try: 1, refid: 0
    ✔ wn01 · chrony · service chronyd: up to date (12 ms)"
  `);
});

test('--profile prints the timings of resources, roles and connections', async () => {
  const text = await render(sampleRun(), { profile: true });
  expect(text.slice(text.indexOf('slowest'), text.indexOf('\nhost   ok'))).toMatchInlineSnapshot(`
    "slowest resources                       status    time
    wn01 · chrony · file /etc/chrony.conf  changed  210 ms
    mn01 · chrony · package chrony              ok   12 ms
    mn01 · chrony · file /etc/chrony.conf   failed   12 ms
    wn01 · chrony · service chronyd             ok   12 ms

    role    hosts  round trips  slowest on  slowest   total
    chrony      1            4        wn01   560 ms  560 ms

    host  connect  round trips
    mn01    90 ms            3
    wn01    95 ms            4
    wn02                     0
    "
  `);
});

const role = (host: string, type: 'role-start' | 'role-end', name = 'chrony'): RunEvent =>
  type === 'role-start'
    ? { type, host, play: 'p', role: name, at: 1 }
    : { type, host, play: 'p', role: name, ms: 1, trips: 1, at: 1 };

const changed = (host: string, count = 3): RunEvent =>
  resourceEvent(host, {
    status: 'changed',
    changes: [{ ...confChange, text: { before: '', after: 'x\n'.repeat(count) } }],
  });

test('identical diffs are printed once, as soon as every host has finished the role', async () => {
  const stdout = fakeStream();
  const view = createView({ ...flags, diff: true, stdout });
  const countDiffs = (...events: readonly RunEvent[]): number => {
    const before = stdout.text().length;
    for (const event of events) view.show(event);
    return stdout.text().slice(before).split('--- before').length - 1;
  };
  expect(
    countDiffs(role('a', 'role-start'), role('b', 'role-start', 'sysctl'), changed('a'), role('a', 'role-end')),
  ).toBe(0);
  expect(countDiffs(role('b', 'role-end', 'sysctl'), role('b', 'role-start'), changed('b'))).toBe(0);
  expect(countDiffs(role('b', 'role-end'))).toBe(1);
  expect(stdout.text()).toContain('  a, b\n    --- before: /etc/chrony.conf\n');
  // A failed host does not delay the diffs, and its own diffs are printed.
  expect(countDiffs(role('a', 'role-start', 'etcd'), role('b', 'role-start', 'etcd'))).toBe(0);
  expect(countDiffs(changed('c', 1), changed('d', 2), { type: 'play-end', play: 'p', ms: 1, at: 2 })).toBe(2);
  const failure: RunEvent = { type: 'host-failed', host: 'a', error: commandFailed('x'), at: 2 };
  expect(countDiffs(role('a', 'role-start'), changed('a'), failure)).toBe(1);
  expect(countDiffs(role('b', 'role-start'), changed('b'))).toBe(0);
  expect(countDiffs({ type: 'run-end', recap: [], exitCode: 2, ms: 2, at: 2 })).toBe(1);
  await view.close();
});

test('diff headers reflect created and removed content, and a change without text has no diff', () => {
  const change = (overrides: object): { id: string; changes: (typeof confChange)[] } => ({
    id: '/etc/hosts: konverge',
    changes: [{ path: 'block', ...overrides }],
  });
  expect(formatResourceDiffs(change({ to: 'x', text: { before: '', after: 'x\n' } }))[0]).toMatch(
    /^--- before\n\+\+\+ after: \/etc\/hosts\n/,
  );
  expect(formatResourceDiffs(change({ from: 'x', text: { before: 'x\n', after: '' } }))[0]).toMatch(
    /^--- before: \/etc\/hosts\n\+\+\+ after\n/,
  );
  expect(formatResourceDiffs(change({ from: 'x', to: 'y' }))).toEqual([]);
  expect(formatResourceDiffs(change({ from: 'x', to: 'y', text: { before: 'x', after: 'x' } }))).toEqual([]);
});

const runEnd = (overrides: Partial<Extract<RunEvent, { type: 'run-end' }>>): RunEvent => ({
  type: 'run-end',
  recap: [hostRecap('mn10'), hostRecap('mn9')],
  exitCode: 0,
  ms: 8000,
  at: 8000,
  ...overrides,
});

test.each([
  [runEnd({}), 'Nothing to do: all 2 hosts up to date, in 8.0 s.'],
  [runEnd({ recap: [hostRecap('a')] }), 'Nothing to do: 1 host up to date, in 8.0 s.'],
  [runEnd({ recap: [hostRecap('a', { changed: 3 }), hostRecap('b')] }), '3 changes on 1 of 2 hosts, in 8.0 s.'],
  [runEnd({ exitCode: 130 }), 'Interrupted after 8.0 s: 0 changes on 0 of 2 hosts.'],
  [runEnd({ exitCode: 1 }), 'The run failed (exit code 1), 0 changes on 0 of 2 hosts, in 8.0 s.'],
  [runEnd({ exitCode: 5, recap: [hostRecap('a', { changed: 1 })] }), '1 change on 1 of 1 host, in 8.0 s.'],
  [
    runEnd({ exitCode: 2, recap: [hostRecap('b', { failed: 1 }), hostRecap('a', { unreachable: true })] }),
    '2 of 2 hosts failed, 0 changes on 0 of 2 hosts, in 8.0 s.',
  ],
])('the result line summarizes the run: case %#', async (event, expected) => {
  expect((await render([event])).trimEnd().split('\n').at(-1)).toBe(expected);
});

test('hosts are sorted in natural order', async () => {
  expect((await render([runEnd({})])).match(/^mn\d+/gm)).toEqual(['mn9', 'mn10']);
});

test('a delegated change names its target host', async () => {
  const event = resourceEvent('mn02', { on: 'mn01', status: 'changed', changes: [{ path: 'token' }] });
  expect(await render([event])).toBe('± mn02 · chrony · on mn01 · file /etc/chrony.conf: token (12 ms)\n');
});

test('a closed pipe does not abort the run', async () => {
  const stdout = fakeStream();
  const view = createView({ ...flags, stdout });
  view.show(runEnd({}));
  const before = stdout.text().length;
  expect(before).toBeGreaterThan(0);
  Object.assign(stdout, { write: () => expect.unreachable('nothing more is written') });
  stdout.emit('error', new Error('EPIPE'));
  view.show(runEnd({}));
  await view.close();
  expect(stdout.text()).toHaveLength(before);
});

test('combineViews forwards every event to every view', async () => {
  const streams = [fakeStream(), fakeStream()];
  const view = combineViews(streams.map((stdout) => createView({ ...flags, json: true, stdout })));
  view.show(runEnd({}));
  await view.close();
  expect(streams[0]?.text()).toBe(streams[1]?.text());
  expect(streams[0]?.text()).toContain('"run-end"');
});

test('a long list of changes is counted; --diff, --verbose and JSON have every change', async () => {
  const changes = Array.from({ length: 40 }, (_, i) => ({ path: `ConfigMap kube-system/c${i}`, to: 'created' }));
  const [start] = sampleRun();
  const applied = sampleRun().find((event) => event.type === 'resource' && event.status === 'changed');
  if (start === undefined || applied?.type !== 'resource') throw new Error('the sample run has changed');
  const events = [start, { ...applied, kind: 'manifest', id: 'calico', changes }];
  expect((await render(events)).split('\n')[1]).toMatchInlineSnapshot(
    `"± wn01 · chrony · manifest calico: 40 changes: ConfigMap kube-system/c0: created, ConfigMap kube-system/c1: created, ConfigMap kube-system/c2: created and 37 more (--diff lists all) (210 ms)"`,
  );
  const listed = changes.map(({ path }) => `    ${path}: created\n`).join('');
  expect(await render(events, { diff: true })).toContain(`manifest calico: 40 changes (210 ms)\n${listed}`);
  expect(await render(events, { verbose: true })).toContain(listed);
  expect(await render(events, { json: true })).toContain(JSON.stringify(changes));
});

test('a command without a description is shown by its id alone', async () => {
  const event = { type: 'resource', at: 0, host: 'a', role: 'r', kind: 'command', id: 'x', ms: 1 } as const;
  const changes = [{ path: 'run command' }];
  expect(await render([{ ...event, changes, status: 'changed' }])).toContain('command x: ran (1 ms)');
  expect(await render([{ ...event, changes, status: 'would-change' }])).toContain('command x: would run\n');
  const dependent = [{ path: 'run command', dependsOn: 'a check' }];
  expect(await render([{ ...event, changes: dependent, status: 'would-change' }])).toContain(
    'command x: may run (depends on a check)\n',
  );
});

test('the reports describe such a command by its id', () => {
  const event = { type: 'resource', at: 0, host: 'a', role: 'r', kind: 'command', id: 'start x', ms: 1 } as const;
  for (const document of [createJunitDocument(), createHtmlDocument()]) {
    document.show({ ...event, changes: [{ path: 'run command' }], status: 'changed' });
    expect(document.text()).toMatch(/(?:changed: |"summary">)start x</);
    expect(document.text()).not.toContain('run command');
  }
});

test('the diffs of a timer name the file of each unit', () => {
  const text = { before: 'a\n', after: 'b\n' };
  const changes = ['backup.service: content', 'backup.timer: content'].map((path) => ({ path, text }));
  expect(formatResourceDiffs({ id: 'backup', changes }).map((diff) => diff.split('\n', 2))).toEqual([
    ['--- before: backup.service', '+++ after: backup.service'],
    ['--- before: backup.timer', '+++ after: backup.timer'],
  ]);
});
