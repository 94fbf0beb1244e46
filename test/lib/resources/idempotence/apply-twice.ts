import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { asKonvergeError } from '../../../../lib/core/errors.ts';
import type { AnyResource, Change } from '../../../../lib/resources/contract.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { converge, type RunEnvironment, runOn } from '../../../support/resource-harness.ts';
import { type OddState, type Traces, tracesOf } from './path-states.ts';

export interface Kind {
  readonly wish: (path: string, folder: string) => AnyResource | readonly AnyResource[];
  /** for a file of which only a part is ours: what it holds afterwards, one character a byte */
  readonly edited?: (before: string) => string;
  /** what the file holds before, where there is one; default: lines of others */
  readonly text?: string;
  /** what is below the path is its own too */
  readonly whole?: true;
}

export interface Case {
  readonly folder: string;
  readonly path: string;
  readonly state: OddState;
  /** what is looked at for harm; default: the folder */
  readonly traced?: readonly string[];
}

/** What was altered although it is not the resource's. */
function harm(
  { path, state }: Case,
  { edited, whole }: Kind,
  isDone: boolean,
  before: Traces,
  after: Traces,
): unknown[] {
  const own = new Set([path, ...(state.behind ?? []).map((name) => join(dirname(path), name))]);
  const isParent = (each: string): boolean => path.startsWith(`${each}/`);
  // A download that is not finished lies there for the next run to go on with.
  const seen = [...new Set([...Object.keys(before), ...Object.keys(after)])].filter((each) => !each.endsWith('.part'));
  const altered = seen.filter((each) => JSON.stringify(before[each]) !== JSON.stringify(after[each]));
  if (!isDone) return altered;
  const was = before[path];
  const wished = was === undefined || edited === undefined ? after[path] : { ...was, holds: edited(was.holds) };
  return [
    ...altered.filter(
      (each) =>
        !own.has(each) && !(whole && each.startsWith(`${path}/`)) && !(isParent(each) && before[each] === undefined),
    ),
    ...(JSON.stringify(wished) === JSON.stringify(after[path]) ? [] : [{ wished, is: after[path] }]),
  ];
}

/** `as wished`, or why not; the second run must say the same, and change nothing. */
async function twice(resources: readonly AnyResource[], surroundings: RunEnvironment): Promise<string> {
  const said: string[] = [];
  for (const run of ['first', 'second']) {
    try {
      const changes: Change[] = [];
      for (const each of resources) changes.push(...(await converge('dash', each, surroundings)));
      said.push(run === 'second' && changes.length > 0 ? `changed again: ${JSON.stringify(changes)}` : 'as wished');
    } catch (error) {
      const { message, details } = asKonvergeError(error);
      said.push(details.fix === undefined ? `no mend: ${message} (${details.said})` : message);
    }
  }
  const [first = '', second = ''] = said;
  return first === second ? first : `first ${first}, then ${second}`;
}

/**
 * Makes the state, ensures the wish twice, and returns what came of it: `as wished`, or the refusal. It fails when the second run
 * is not like the first, a refusal says no mend, or anything is altered that is not the resource's own.
 */
export async function outcomeOf(kind: Kind, each: Case, surroundings: RunEnvironment, text: string): Promise<string> {
  const { folder, path, state } = each;
  const made = await runOn('dash', sh`d=${folder} p=${path} text=${text}; ${state.make}`, surroundings);
  expect([path, made.code, made.stderr.toString()]).toEqual([path, 0, '']);
  const traced = each.traced ?? [folder];
  const before = await tracesOf(traced, surroundings);
  const said = await twice([kind.wish(path, folder)].flat(), surroundings);
  expect(said).not.toMatch(/no mend|changed again|, then /);
  const after = await tracesOf(traced, surroundings);
  expect([path, said, harm(each, kind, said === 'as wished', before, after)]).toEqual([path, said, []]);
  return said.replaceAll(path, 'PATH').replaceAll(folder, 'FOLDER');
}
