import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest';
import { refused } from '../../../lib/core/errors.ts';
import { addProjectNote, clearWarnings } from '../../../lib/core/warning.ts';
import { file, hostSet, httpCheck, play, playbook, sh, tasks, waitFor } from '../../../lib/index.ts';
import type { PlayOptions } from '../../../lib/play/play.ts';
import { localProject } from '../../support/local-project.ts';

const folder = mkdtempSync(join(tmpdir(), 'konverge-result-'));
const run = localProject(folder, ['h1', 'h2', 'h3', 'h4']);
const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
const parseEnd = (lines: string) => JSON.parse(lines.trim().split('\n').at(-1) ?? '');
const fileViews = ['--log', 'run.log', '--junit', 'run.xml', '--report', 'run.html'];

afterEach(clearWarnings);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const nothing = tasks('nothing', async () => {});

/** Deploys to h1, h2 and h3, and then runs a play on h1, h2 and h4. */
const rollout = (failing: string, options: PlayOptions, fail = (): unknown => Promise.reject(refused('no'))) =>
  playbook('site', ({ all }) => {
    const some = (...names: string[]) => hostSet(all.hosts.filter(({ name }) => names.includes(name)));
    const deploy = tasks('deploy', async ({ host, check }) => (!check && host.name === failing ? fail() : undefined));
    const sequential = 'oneByOne' in options && { oneByOne: some('h2', 'h3') };
    return [
      play('Deploy', some('h1', 'h2', 'h3'), [deploy], { ...options, ...sequential }),
      play('Report', some('h1', 'h2', 'h4'), [nothing]),
    ];
  });

describe('a stopped run', () => {
  test.each([
    ['batch-failed', 'h1', { serial: 1, maxFailPercent: 100 }, ['h2', 'h3', 'h4'], []],
    ['max-fail-percent', 'h2', { serial: 2, maxFailPercent: 0 }, ['h3', 'h4'], ['h1']],
    ['any-errors-fatal', 'h1', { anyErrorsFatal: true }, ['h4'], ['h2']],
    ['one-by-one', 'h2', { oneByOne: { hosts: [] } }, ['h3', 'h4'], ['h1']],
  ])('names its cause and the hosts with work left: %s', async (cause, failing, options, notReached, unfinished) => {
    const end = parseEnd((await run(rollout(failing, options), '--json')).stdout);
    expect(end.stopped).toMatchObject({ cause, play: 'Deploy', notReached, unfinished });
    expect(end.retry).toEqual([failing, ...notReached, ...unfinished].toSorted());
  });

  test('says so in every format, and counts the roles that did not run', async () => {
    const { code, stdout } = await run(rollout('h2', { serial: 1 }), ...fileViews);
    const reason = 'h2 failed, and a run never continues after a whole batch has failed.';
    expect(code).toBe(2);
    expect(stdout).toContain(
      `\nThe run stopped in play 'Deploy': ${reason}\n  not reached: h3, h4\n  not finished: h1\n`,
    );
    expect(stdout).toMatch(/\n1 of 4 hosts failed, 2 not reached, .*; retry with --limit 'h1,h2,h3,h4'\n$/);
    expect(parseEnd(read('run.log')).recap).toMatchObject([1, 1, 1, 1].map((skipped) => ({ skipped })));
    expect(read('run.xml')).toMatch(/classname="h3.Deploy" name="not reached".*<skipped message=".*whole batch/);
    expect(read('run.xml')).toMatch(/<testsuites .* skipped="3"/);
    expect(read('run.html')).toContain(`${reason}</li><li>not reached: h3, h4</li><li>not finished: h1</li><li>retry`);
  });

  test('is not reported if the other hosts finish', async () => {
    const end = parseEnd((await run(rollout('h1', {}), '--json')).stdout);
    expect(end.stopped).toBeUndefined();
    expect(end).toMatchObject({ retry: ['h1'], recap: [1, 0, 0, 0].map((skipped) => ({ skipped })) });
  });

  test('after an interrupt, does not count a host that it never reached as the cause', async () => {
    const interrupt = (): void => process.listeners('SIGINT').at(-1)?.('SIGINT');
    const { code, stdout } = await run(rollout('h1', { serial: 1 }, interrupt));
    expect(code).toBe(130);
    expect(stdout).toContain("play 'Deploy': it was interrupted.\n  not reached: h2, h3, h4\n  not finished: h1\n");
    expect(stdout).not.toContain('--limit');
  });

  test('that a guard refuses has no hint, also in a pipe', async () => {
    const guard = { check: async () => [{ host: 'h2', message: 'is unreachable', fix: 'start it' }] };
    const { stdout, stderr } = await run({ ...rollout('', {}), guard });
    expect(stdout).toContain('the playbook has refused h2, so no host was changed.\n  not reached: h1, h3, h4\n');
    expect(stdout + stderr).not.toMatch(/--limit|--resume/);
  });
});

test('notes reach the end of every format, and equal ones are listed once', async () => {
  addProjectNote('site.ts:3: a type error\n  on two lines', 'type-error');
  const noting = tasks('app', async ({ note, host, check }) => {
    note(host.name === 'h4' ? 'has no swap' : 'is <old>');
    if (!check) addProjectNote('found during the run', 'during-run');
  });
  const { code, stdout } = await run(
    playbook('site', ({ all }) => [play('One', all, [noting])]),
    ...fileViews,
  );
  const [progress = '', summary = ''] = stdout.split('\nhost ');
  expect(code).toBe(0);
  expect(progress).not.toContain('a type error');
  expect(summary.split('\n\n')[1]?.split('\n').toSorted()).toEqual([
    '    on two lines',
    'ℹ h1, h2, h3 · app: is <old>',
    'ℹ h4 · app: has no swap',
    'ℹ project: found during the run [during-run]',
    'ℹ project: site.ts:3: a type error [type-error]',
  ]);
  expect(read('run.log')).toContain('"type":"note","host":"","role":"project","id":"type-error","text":"site.ts:3');
  expect(parseEnd(read('run.log')).recap).toHaveLength(4);
  expect(read('run.xml')).toMatch(/<testsuite name="project".*\n +<system-out>project: site.ts:3: a type error\n/);
  expect(read('run.xml').split('<system-out>app: is &lt;old&gt;')).toHaveLength(4);
  expect(read('run.html')).toContain('<b>h1, h2, h3 · app:</b> is &lt;old&gt;');
  expect(read('run.html')).toContain('<b>project:</b> site.ts:3');
  expect(read('run.html')).toContain('<b>4</b><span>hosts');
});

test('a health check that fails after a change has its own name, and does not deny the change', async () => {
  const url = 'http://127.0.0.1:1/';
  const deploy = tasks('deploy', ({ ensure }) =>
    ensure(file(join(folder, 'release'), { content: '2' }), httpCheck(url, { seconds: 0 })),
  );
  const book = playbook('site', ({ all }) => [play('One', all, [deploy])]);
  const { stdout } = await run(book, '--limit', 'h1', ...fileViews);
  expect(stdout).toMatch(/✖ h1 · deploy · httpCheck http\S+ timed out .*, after earlier changes by this role\n/);
  expect(stdout + read('run.xml') + read('run.html')).not.toMatch(/\bgate\b|changed nothing/);
  expect(read('run.log')).toContain(`"kind":"gate","id":"${url}"`);
  expect(read('run.log')).toContain(`"resource":"gate ${url}"`);
});

test.each([
  ['for', 'the API'],
  ['until', 'the API is ready'],
])('a long wait says in a pipe that it waits %s %s, and what it last saw', async (word, id) => {
  const ready = join(folder, `ready-${word}`);
  const wait = waitFor(id, { until: sh`echo status 503; test -e ${ready}`, seconds: 60, every: 0.1, fix: 'x' });
  const book = playbook('site', ({ all }) => [play('One', all, [tasks('app', ({ ensure }) => ensure(wait))])]);
  rmSync(join(folder, 'run.log'), { force: true });
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] });
  const running = run(book, '--limit', 'h1', '--log', 'run.log');
  while (!existsSync(join(folder, 'run.log')) || !read('run.log').includes('status 503')) await sleep(20);
  vi.advanceTimersByTime(30_000);
  writeFileSync(ready, '');
  const { stdout } = await running.finally(() => vi.useRealTimers());
  expect(stdout).toContain(`… h1 · app: waiting ${word} ${id} (30 s); last output: status 503\n`);
  expect(read('run.log')).toContain(`"type":"waiting","hosts":["h1"],"what":"${id}"`);
});

test.each([
  ['"h1"', '"stage1"', 'the plan was created for stage1, which this inventory does not have'],
  ['"limit": "h1"', '"limit": "staging"', "the plan's limit: "],
])('a plan of another inventory does not blame --limit: %s', async (from, to, message) => {
  await run(rollout('', {}), '--check', '--limit', 'h1', '--out', 'plan.json');
  writeFileSync(join(folder, 'plan.json'), read('plan.json').replaceAll(from, to));
  const { code, stderr } = await run(rollout('', {}), '--plan', 'plan.json');
  expect([code, stderr]).toEqual([3, expect.stringContaining(message)]);
  expect(stderr).not.toContain('--limit');
});
