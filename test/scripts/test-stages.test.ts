import { assert, expect, test } from 'vitest';
import { type Phase, runPhases, type Sequence } from '../../scripts/test-runner.ts';
import { quickCheck, selections } from '../../scripts/test-stages.ts';
import { backgroundFiles } from '../../scripts/test-tiers.ts';
import vitestConfig from '../../vitest.config.ts';
import { sources } from '../architecture/imports.ts';

const outcome = (fields = {}) => ({ passed: 0, failed: 0, failures: [], skipped: [], ...fields });
const stage = (title: string, fields = {}) => ({ title, run: async () => outcome(fields) });

async function outputOf(...phases: Parameters<typeof runPhases>[0]) {
  const lines: string[] = [];
  const ok = await runPhases(phases, (line) => lines.push(line));
  return { ok, text: lines.join('\n').replaceAll(/ +\d+ s {2}/g, 'N s ') };
}

const titlesOf = (steps: Phase | Sequence = []): string[] =>
  steps.flatMap((step) => ('run' in step ? step.title : titlesOf(step)));

test('`npm test` has the stages of `npm run check` and of the lab', () => {
  const [all, check = [], lab = []] = ['all', 'check', 'lab'].map((name) => titlesOf(selections.get(name)));
  expect(new Set(all)).toEqual(new Set([...check, ...lab, 'pack the package', 'build the lab', 'background tests']));
});

test('the foreground and background suites divide the default suite between them', () => {
  const suite = (mode: string) => vitestConfig({ mode, command: 'serve' }).test;
  const [unit, integration] = suite('test')?.projects ?? [];
  assert(typeof integration === 'object' && 'test' in integration && integration.test?.exclude !== undefined);
  const exclude = [...integration.test.exclude, ...backgroundFiles];
  expect(suite('foreground')).toEqual({
    ...suite('test'),
    projects: [unit, { ...integration, test: { ...integration.test, exclude } }],
  });
  expect(suite('background')).toMatchObject({ ...integration.test, testTimeout: 600_000, include: backgroundFiles });
  expect(sources(['test'])).toEqual(expect.arrayContaining([...backgroundFiles]));
});

test('the quick check runs no other tests than the unit tests if no file is selected', () => {
  const lastPhase = (files: string[]) => titlesOf(quickCheck(files).slice(1));
  expect(lastPhase([])).toEqual(['unit tests']);
  expect(lastPhase(['test/a.sandbox.test.ts'])).toEqual(['unit tests', 'changed areas']);
});

test('the ten slowest files of all stages are listed, the slowest first', async () => {
  const files = (...seconds: number[]) => ({ files: seconds.map((s) => ({ file: `f${s}`, ms: s * 1000 })) });
  const { text } = await outputOf([stage('a', files(1, 30, 5, 7, 9, 11))], [stage('b', files(2, 4, 100, 8, 10, 12))]);
  const expected = [100, 30, 12, 11, 10, 9, 8, 7, 5, 4].map((s) => `N s f${s}\n`).join('');
  expect(text).toContain(`\nslowest files:\n${expected}\ntime:`);
});

test('the time of each stage and skipped tests are listed, and the run passes', async () => {
  expect(await outputOf([stage('a', { passed: 2 })], [stage('b', { passed: 1, skipped: ['b.test.ts: x'] })])).toEqual({
    ok: true,
    text: '\n── a\n\n── b\n\ntime:\nN s a\nN s b\nN s total\n\nskipped:\n  b.test.ts: x\n\n3 passed, 0 failed',
  });
});

test('a failed stage fails the run, and later stages still run', async () => {
  const failed = stage('lint', { failed: 1, failures: ['npm run lint'] });
  expect(await outputOf([failed], [stage('tests', { passed: 4 })])).toEqual({
    ok: false,
    text: expect.stringMatching(/\nfailed:\n {2}npm run lint\n\n4 passed, 1 failed$/),
  });
});

test('the stages of an inner list run one after the other, also after a failure, while another stage runs', async () => {
  let release = () => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  const events: string[] = [];
  const logging = (title: string, work: () => unknown, fields = {}) => ({
    title,
    async run() {
      events.push(`${title} starts`);
      await work();
      events.push(`${title} ends`);
      return outcome(fields);
    },
  });
  const first = logging('first', () => {}, { failed: 1, failures: ['x'] });
  const { ok, text } = await outputOf([[first, logging('second', release)], logging('long', () => released)]);
  expect(events.slice(0, 4)).toEqual(['first starts', 'long starts', 'first ends', 'second starts']);
  expect(text).toContain('── first, then second | long\n\ntime:\nN s first\nN s second\nN s long\n');
  expect(ok).toBe(false);
});

test('the stages of a phase run side by side and label their lines, and the next phase waits for them', async () => {
  const talking = (title: string) => ({
    title,
    async run(print: (line: string) => void) {
      print('starts');
      await Promise.resolve();
      print('ends');
      return outcome();
    },
  });
  const { text } = await outputOf([talking('a'), talking('b')], [talking('c')]);
  expect(text).toContain('── a | b\n[a] starts\n[b] starts\n[a] ends\n[b] ends\n\n── c\nstarts\nends\n');
});

test('a phase in a sequence starts after the stage before it, while another stage still runs', async () => {
  let release = () => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  const talking = (title: string, work: () => unknown = () => {}) => ({
    title,
    async run(print: (line: string) => void) {
      print('starts');
      await work();
      print('ends');
      return outcome({ passed: 1 });
    },
  });
  const pair = [talking('b', () => released), talking('c', () => setImmediate(release))];
  const { text } = await outputOf([[talking('a'), pair], talking('long', () => released)]);
  const order = ['[a] starts', '[long] starts', '[a] ends', '[b] starts', '[c] starts', '[c] ends'];
  expect(text).toContain(`── a, then (b | c) | long\n${order.join('\n')}\n`);
  expect(text).toMatch(/\n4 passed, 0 failed$/);
});
