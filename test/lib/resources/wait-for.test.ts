import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { waitFor } from '../../../lib/resources/wait-for.ts';
import { sh } from '../../../lib/script/sh.ts';
import { timeoutMultiplierVariable } from '../../../lib/script/timeout.ts';
import { converge, noPriorChanges, shells, tempDir } from '../../support/resource-harness.ts';

describe.each(shells)('waitFor under %s', (shell) => {
  it('waits until the condition holds', async () => {
    const path = join(await tempDir(), 'ready');
    const resource = waitFor('it is ready', { until: sh`test -e ${path}`, seconds: 10, every: 0.05, fix: 'wait' });
    setTimeout(() => writeFileSync(path, ''), 200);
    expect(await converge(shell, resource)).toEqual([{ path: 'wait', to: 'it is ready' }]);
    expect(existsSync(path)).toBe(true);
    expect(await converge(shell, resource)).toEqual([]);
  });

  it('times out with the last output', async () => {
    const attempts = join(await tempDir(), 'attempts');
    const until = sh`printf x >>${attempts}; echo "still at $((1 + 1))"; echo why >&2; exit 5 # no`;
    const resource = waitFor('never', { until, seconds: 1, every: 0.2, fix: 'look at the log' });
    await expect(converge(shell, resource)).rejects.toMatchObject({
      code: 'TimedOut',
      message: 'timed out after 1 s waiting for: never',
      details: { said: 'still at 2\nwhy', fix: expect.stringMatching(/^look at the log; .*`timeoutMultiplier`/) },
    });
    // The probe, the first attempt, and at most one more per 0.2 s of the 1 s. A slow machine makes fewer.
    expect(readFileSync(attempts, 'utf8')).toMatch(/^x{2,8}$/);
  });

  it('scales the timeout for a slow host', async () => {
    const resource = waitFor('never', { until: sh`false`, seconds: 1, every: 0.2, fix: 'x' });
    const slow = converge(shell, resource, { env: { [timeoutMultiplierVariable]: '2' } });
    await expect(slow).rejects.toThrow('timed out after 2 s');
  });

  it('times out without output details if the check prints nothing', async () => {
    const resource = waitFor('never', { until: sh`false`, seconds: 0, fix: 'x' });
    const error: unknown = await converge(shell, resource).catch((thrown: unknown) => thrown);
    expect(error).not.toHaveProperty('details.said');
  });
});

it('waitFor is marked as a gate and reports no change once the condition holds', () => {
  const resource = waitFor('x', { until: sh`true`, seconds: 1, fix: 'x' });
  expect([resource.gate, resource.diff({ satisfied: true }, noPriorChanges)]).toEqual([true, []]);
});
