// The last release starts each program of project/programs.ts. From the state that it leaves on the host, the checkout
// must continue as that release does: with the same exit code, files and service actions.

import { describe, expect, test } from 'vitest';
import { hasLastRelease, lastRelease } from '../releases.ts';
import type { Result } from './project/driver.ts';
import type { Run } from './project/program.ts';
import { programs } from './project/programs.ts';
import { runPrograms } from './run-programs.ts';

const comparable = ({ exitCode, changes }: Result) => ({ 'exit code': exitCode, ...changes });

/** A program with a mistake would fail alike on both sides. */
function expectAsWritten({ exitCode, changes, output }: Result, { failsWith }: Pick<Run, 'failsWith'>): void {
  expect(exitCode, `${lastRelease} printed:\n${output}`).toBe(failsWith === undefined ? 0 : 2);
  expect(output).toContain(failsWith ?? '');
  expect(changes['inspect failed']).toBeUndefined();
}

/** In `npm test`, the programs get only the CPU time that the lab leaves. */
const timeout = 15 * 60_000;

describe.runIf(hasLastRelease())(`[needs the git history] after a run of ${lastRelease}`, { timeout }, () => {
  // The first test runs the programs of all tests that `-t` has selected.
  let results: ReturnType<typeof runPrograms> | undefined;

  test.for(Object.entries(programs))('%s', async ([title, program], { task }) => {
    const selected = task.suite?.tasks.filter(({ mode }) => mode !== 'skip').map(({ name }) => name);
    results ??= runPrograms(Object.entries(programs).filter(([name]) => selected?.includes(name)));
    const result = (await results).get(title);
    if (result === undefined) throw new Error('the program has not run');
    const { previous, old, now } = result;

    expectAsWritten(previous, program.previous);
    expectAsWritten(old, program);
    const needsResult = program.failsWith === undefined && !program.changesNothing;
    expect(needsResult && Object.keys(old.changes).length === 0, 'the program has no result').toBe(false);

    const outputs = `${lastRelease} printed:\n${old.output}\nthe checkout printed:\n${now.output}\n`;
    expect.soft(comparable(now), outputs).toEqual(comparable(old));
  });
});
