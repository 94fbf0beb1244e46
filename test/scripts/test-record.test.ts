import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { recordTimes } from '../../scripts/test-record.ts';
import { type RunTimes, runPhases, type Stage } from '../../scripts/test-runner.ts';
import { tempDir } from '../support/resource-harness.ts';

test('each run appends the times of its stages, also after a failure', async () => {
  const file = join(await tempDir(), 'cache/times.jsonl');
  let now = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
  onTestFinished(() => clock.mockRestore());
  const stage = (title: string, seconds: number, failed: number): Stage => ({
    title,
    async run() {
      now += seconds * 1000;
      return { passed: 0, failed, failures: [], skipped: [] };
    },
  });
  const record = (times: RunTimes): void => void recordTimes(times, '0123abcd', file);
  await runPhases([[stage('lint', 2, 1)], [stage('tests', 30, 0)]], () => {}, record);
  await runPhases([[stage('lint', 3, 0)]], () => {}, record);
  const lines = readFileSync(file, 'utf8').trim().split('\n');
  const common = { finished: expect.any(String), commit: '0123abcd' };
  expect(lines.map((line) => JSON.parse(line))).toEqual([
    { ...common, failed: 1, seconds: 32, stages: { lint: 2, tests: 30 } },
    { ...common, failed: 0, seconds: 3, stages: { lint: 3 } },
  ]);
});

test('a file that cannot be written is only reported', async () => {
  const message = recordTimes({ failed: 0, seconds: 0, stages: {} }, undefined, await tempDir());
  expect(message).toMatch(/^times not recorded: EISDIR/);
});
