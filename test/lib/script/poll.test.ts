import { describe, expect, it } from 'vitest';
import { pollUntil } from '../../../lib/core/poll-until.ts';
import { poll } from '../../../lib/script/poll.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { runOn, shells } from '../../support/resource-harness.ts';

describe.each(shells)('poll in %s', (shell) => {
  const run = async (script: Script) => String((await runOn(shell, script)).stdout);
  const every = 0.01;

  it('repeats the condition in the calling shell until it holds', async () => {
    expect(await run(sh`n=0; ${poll(sh`n=$((n + 1)); [ $n = 3 ]`, { seconds: 60, every })}; echo $? $n`)).toBe('0 3\n');
  });

  it('fails after the time limit, however long an attempt takes', async () => {
    const slow = poll(sh`n=$((n + 1)); sleep 2; false`, { seconds: 2, every });
    expect(await run(sh`n=0; ${slow} || echo failed $n`)).toBe('failed 1\n');
  });

  it('scales a number of seconds, and makes at least one attempt', async () => {
    const script = poll(sh`echo attempt; false`, { seconds: 600 });
    expect(await run(sh`KONVERGE_PATIENCE=0; ${script}; echo $?`)).toBe('attempt\n1\n');
  });

  it('keeps its limit when a nested poll times out', async () => {
    const inner = poll(sh`false`, { seconds: sh`0` });
    const outer = poll(sh`${inner}; n=$((n + 1)); [ $n = 3 ]`, { seconds: 60, every });
    expect(await run(sh`n=0; ${outer}; echo $? $n`)).toBe('0 3\n');
  });
});

describe('pollUntil', () => {
  it('returns the first value that is done', async () => {
    let n = 0;
    expect(
      await pollUntil(async () => ++n, { host: 'a', isDone: (value) => value === 3, seconds: 60, every: 0.001 }),
    ).toBe(3);
  });

  it('returns the last value after the time limit', async () => {
    let n = 0;
    expect(await pollUntil(async () => ++n, { host: 'a', isDone: () => false, seconds: 0 })).toBe(1);
  });
});
