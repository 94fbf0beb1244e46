import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { asKonvergeError } from '../../../../lib/core/errors.ts';
import type { AnyResource, Change } from '../../../../lib/resources/contract.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { converge, type RunEnvironment, runOn } from '../../../support/resource-harness.ts';
import { type InitialState, type Traces, tracePaths } from './path-states.ts';

export interface Subject {
  readonly create: (path: string, dir: string) => AnyResource | readonly AnyResource[];
  /** For a partly managed file: maps the old content to the expected content, both as byte strings. */
  readonly expectedContent?: (before: string) => string;
  /** The initial content of the file, if the state has one. Default: unrelated lines. */
  readonly text?: string;
  /** Set if the resource also manages everything below the path. */
  readonly ownsTree?: true;
}

export interface Case {
  readonly dir: string;
  readonly path: string;
  readonly state: InitialState;
  /** The paths to check for unexpected changes. Default: the directory. */
  readonly traced?: readonly string[];
}

/** Lists the changes that the resource should not have made. */
function findUnexpectedChanges(
  { path, state }: Case,
  { expectedContent, ownsTree }: Subject,
  isDone: boolean,
  before: Traces,
  after: Traces,
): unknown[] {
  const managed = new Set([path, ...(state.aliases ?? []).map((name) => join(dirname(path), name))]);
  const isParent = (entry: string): boolean => path.startsWith(`${entry}/`);
  // A partial download is kept so that the next run can resume it.
  const paths = [...new Set([...Object.keys(before), ...Object.keys(after)])].filter(
    (entry) => !entry.endsWith('.part'),
  );
  const modified = paths.filter((entry) => JSON.stringify(before[entry]) !== JSON.stringify(after[entry]));
  if (!isDone) return modified;
  const original = before[path];
  const desired =
    original === undefined || expectedContent === undefined
      ? after[path]
      : { ...original, content: expectedContent(original.content) };
  return [
    ...modified.filter(
      (entry) =>
        !managed.has(entry) &&
        !(ownsTree && entry.startsWith(`${path}/`)) &&
        !(isParent(entry) && before[entry] === undefined),
    ),
    ...(JSON.stringify(desired) === JSON.stringify(after[path]) ? [] : [{ expected: desired, actual: after[path] }]),
  ];
}

/** Returns `converged` or the error message. The second run must have the same result and change nothing. */
async function applyTwice(resources: readonly AnyResource[], environment: RunEnvironment): Promise<string> {
  const outcome: string[] = [];
  for (const run of ['first', 'second']) {
    try {
      const changes: Change[] = [];
      for (const resource of resources) changes.push(...(await converge('dash', resource, environment)));
      outcome.push(run === 'second' && changes.length > 0 ? `changed again: ${JSON.stringify(changes)}` : 'converged');
    } catch (error) {
      const { message, details } = asKonvergeError(error);
      outcome.push(details.fix === undefined ? `no fix: ${message} (${details.said})` : message);
    }
  }
  const [first = '', second = ''] = outcome;
  return first === second ? first : `first ${first}, then ${second}`;
}

/**
 * Sets up the state, applies the resource twice, and returns `converged` or the error message. Fails if the runs
 * differ, an error has no fix, or anything outside the resource changes.
 */
export async function checkIdempotence(
  subject: Subject,
  testCase: Case,
  environment: RunEnvironment,
  text: string,
): Promise<string> {
  const { dir, path, state } = testCase;
  const setup = await runOn('dash', sh`d=${dir} p=${path} text=${text}; ${state.setUp}`, environment);
  expect([path, setup.code, setup.stderr.toString()]).toEqual([path, 0, '']);
  const traced = testCase.traced ?? [dir];
  const before = await tracePaths(traced, environment);
  const outcome = await applyTwice([subject.create(path, dir)].flat(), environment);
  expect(outcome).not.toMatch(/no fix|changed again|, then /);
  const after = await tracePaths(traced, environment);
  expect([path, outcome, findUnexpectedChanges(testCase, subject, outcome === 'converged', before, after)]).toEqual([
    path,
    outcome,
    [],
  ]);
  return outcome.replaceAll(path, 'PATH').replaceAll(dir, 'DIR');
}
