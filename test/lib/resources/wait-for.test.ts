import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { waitFor } from '../../../lib/resources/wait-for.ts';
import { sh } from '../../../lib/script/sh.ts';
import { timeoutMultiplierVariable } from '../../../lib/script/timeout.ts';
import { converge, noPriorChanges, shells, tempDir } from '../../support/resource-harness.ts';

describe.each(shells)('gate, under %s', (shell) => {
  it('waits until it is so', async () => {
    const path = join(await tempDir(), 'ready');
    const wish = waitFor('it is ready', { until: sh`test -e ${path}`, seconds: 10, every: 0.05, fix: 'wait' });
    setTimeout(() => writeFileSync(path, ''), 200);
    expect(await converge(shell, wish)).toEqual([{ path: 'wait', to: 'it is ready' }]);
    expect(existsSync(path)).toBe(true);
    expect(await converge(shell, wish)).toEqual([]);
  });

  it('times out, with the last output', async () => {
    const attempts = join(await tempDir(), 'attempts');
    const until = sh`printf x >>${attempts}; echo "still at $((1 + 1))"; echo why >&2; exit 5 # no`;
    const wish = waitFor('never', { until, seconds: 1, every: 0.2, fix: 'look at the log' });
    await expect(converge(shell, wish)).rejects.toMatchObject({
      code: 'TimedOut',
      message: 'waited 1 s in vain for: never',
      details: { said: 'still at 2\nwhy', fix: 'look at the log; a slow host: its `patience` in hosts.ts' },
    });
    // The probe, the first attempt, and at most one more for each 0.2 s of the 1 s. A slow machine makes fewer.
    expect(readFileSync(attempts, 'utf8')).toMatch(/^x{2,8}$/);
  });

  it('has more patience with a slow host', async () => {
    const wish = waitFor('never', { until: sh`false`, seconds: 1, every: 0.2, fix: 'x' });
    const slow = converge(shell, wish, { env: { [timeoutMultiplierVariable]: '2' } });
    await expect(slow).rejects.toThrow('waited 2 s in vain');
  });

  it('gives up on what says nothing', async () => {
    const wish = waitFor('never', { until: sh`false`, seconds: 0, fix: 'x' });
    const error: unknown = await converge(shell, wish).catch((thrown: unknown) => thrown);
    expect(error).not.toHaveProperty('details.said');
  });
});

it('is a gate', () => {
  const wish = waitFor('x', { until: sh`true`, seconds: 1, fix: 'x' });
  expect([wish.gate, wish.diff({ yes: true }, noPriorChanges)]).toEqual([true, []]);
});
