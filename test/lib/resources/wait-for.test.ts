import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { waitFor } from '../../../lib/resources/wait-for.ts';
import { sh } from '../../../lib/script/sh.ts';
import { timeoutMultiplierVariable } from '../../../lib/script/timeout.ts';
import { converge, noPriorChanges, shells, tempDir } from '../../support/resource-harness.ts';

describe.each(shells)('waitFor under %s', (shell) => {
  it('waits until the condition holds', async () => {
    const path = join(await tempDir(), 'ready');
    const until = sh`printf x >>${path}; grep -q xxx ${path}`;
    const resource = waitFor('it is ready', { until, seconds: 100, every: 0.05, fix: 'wait' });
    expect(await converge(shell, resource)).toEqual([{ path: 'wait', to: 'it is ready' }]);
    expect(await converge(shell, resource)).toEqual([]);
  });

  it('times out with the last output', async () => {
    const attempts = join(await tempDir(), 'attempts');
    const until = sh`printf x >>${attempts}; echo "still at $((1 + 1))"; echo why >&2; exit 5 # no`;
    const resource = waitFor('never', { until, seconds: 1, every: 0.2, fix: 'look at the log' });
    await expect(converge(shell, resource)).rejects.toMatchObject({
      code: 'TimedOut',
      message: expect.stringMatching(/^timed out after [1-9]\d* s waiting for: never$/),
      details: { said: 'still at 2\nwhy', fix: expect.stringMatching(/^look at the log; .*`timeoutMultiplier`/) },
    });
    // The probes, the first attempt, and at most one more per 0.2 s of the 1 s. A slow machine makes fewer.
    expect(readFileSync(attempts, 'utf8')).toMatch(/^x{2,8}$/);
  });

  it('scales the timeout for a slow host', async () => {
    const resource = waitFor('never', { until: sh`false`, seconds: 1, every: 0.2, fix: 'x' });
    const slow = converge(shell, resource, { env: { [timeoutMultiplierVariable]: '2' } });
    await expect(slow).rejects.toThrow(/^timed out after (?![01] )\d+ s/);
  });

  // Each of these would exceed the time limit of the test if the wait kept a limit other than its own.
  it('stops a check that hangs, with its children, and shows what it last saw', async () => {
    const pids = join(await tempDir(), 'pids');
    const until = sh`echo connecting; sh -c ${`trap '' TERM; echo $$ >>${pids}; exec sleep 600`} | cat`;
    await expect(converge(shell, waitFor('api', { until, seconds: 1, fix: 'x' }))).rejects.toMatchObject({
      code: 'TimedOut',
      details: {
        said: 'connecting\nthe last check was still running, and was stopped; if it needs longer, raise seconds',
      },
    });
    const isRunning = (pid: string): boolean => existsSync(`/proc/${pid}/exe`);
    await expect.poll(() => readFileSync(pids, 'utf8').trim().split('\n').filter(isRunning)).toEqual([]);
  });

  it('does not pause beyond the limit', async () => {
    const resource = waitFor('never', { until: sh`false`, seconds: 0.3, every: 600, fix: 'x' });
    await expect(converge(shell, resource)).rejects.toMatchObject({ code: 'TimedOut' });
  });

  it('accepts a check that is too slow for the probe', async () => {
    const resource = waitFor('slow', { until: sh`sleep 0.7`, seconds: 5, fix: 'x' });
    expect(await converge(shell, resource)).toHaveLength(1);
  });

  it('times out without output details if the check prints nothing', async () => {
    const resource = waitFor('never', { until: sh`false`, seconds: 0, fix: 'x' });
    const error: unknown = await converge(shell, resource).catch((thrown: unknown) => thrown);
    expect(error).not.toHaveProperty('details.said');
  });
});

it('waitFor is marked as a wait and reports no change once the condition holds', () => {
  const resource = waitFor('x', { until: sh`true`, seconds: 1, fix: 'x' });
  expect([resource.effect, resource.diff({ satisfied: true }, noPriorChanges)]).toEqual(['wait', []]);
});
