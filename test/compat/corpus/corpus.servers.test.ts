// Runs each program of project/programs under earlier releases and under the checkout, from the same state, and compares
// the exit codes and the changes. See "Compatibility" in test/README.md.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { requiresAllTests } from '../../lab/requirements.ts';
import * as resources from '../../support/all-resources.ts';
import { isInHistory } from '../releases.ts';
import type { Result } from './project/driver.ts';
import { type Program, type Release, type Run, releases } from './project/program.ts';
import { programSets, programs } from './project/programs/index.ts';
import { runCorpus } from './run-corpus.ts';

interface Difference {
  readonly program: string;
  readonly releases: readonly Release[];
  /** Everything that differs: `exit code`, `calls of stubs`, `inspect` or paths, sorted. */
  readonly in: readonly string[];
  /** Why the result of that release was wrong. */
  readonly reason: string;
}

/** The upgrade notes list each of these. */
const intendedDifferences: readonly Difference[] = [
  {
    program: 'ini: a value that continues after a backslash',
    releases: ['982a50a9'],
    in: ['/srv/app.conf'],
    reason: 'The further lines of the old value stayed in the file.',
  },
  {
    program: 'ini: a value that continues on indented lines',
    releases: ['982a50a9'],
    in: ['/srv/app.conf'],
    reason: 'The further lines of the old value became part of the new one.',
  },
  {
    program: 'mount: an option that a remount ignores',
    releases: ['982a50a9'],
    in: ['/etc/fstab', 'exit code'],
    reason: 'The run succeeded although the file system kept its old mode.',
  },
  {
    program: 'service: after a manual edit of its file is reverted',
    releases: ['982a50a9'],
    in: ['calls of stubs'],
    reason: 'The service was not restarted, although it may have loaded the edit.',
  },
  {
    program: 'service: after another program has rewritten its file',
    releases: ['982a50a9'],
    in: ['calls of stubs'],
    reason: 'The service was restarted for a change that konverge had not made.',
  },
  {
    program: 'line: appends in every form',
    releases: ['982a50a9', '2bd74bb0'],
    in: ['/srv/forms/byte-order-mark'],
    reason: 'The first line was not found after a byte order mark, and was added again.',
  },
  {
    program: 'edit: in every form',
    releases: ['982a50a9', '2bd74bb0'],
    in: ['/srv/forms/byte-order-mark'],
    reason: 'The byte order mark was deleted with the first line.',
  },
  {
    program: 'line: a file in UTF-16',
    releases: ['982a50a9', '2bd74bb0'],
    in: ['/srv/app.conf'],
    reason: 'The line was appended in UTF-8, which corrupted the file.',
  },
  {
    program: 'command: env sets the locale and PATH',
    releases: ['982a50a9', '2bd74bb0'],
    in: ['/srv/report'],
    reason: 'LANG in env had no effect, because konverge sets LC_ALL.',
  },
  {
    program: 'userAbsent: a plan that first stops the service of the user',
    releases: ['a88fb637', '76bafa38', '1bcef78e', '44aa85de'],
    in: ['/etc/passwd', '/etc/shadow', '/srv/home/oldapp'],
    reason: 'The user and the home were deleted, although the plan only listed the expiry.',
  },
  {
    program: 'userAbsent: a role that stops the service after a failure',
    releases: ['f414ecc6'],
    in: ['/etc/passwd', '/etc/shadow', '/srv/home/oldapp'],
    reason: 'The failure left the user able to log in. Since 0.17 the account expires, and a note says that it stays.',
  },
  {
    program: 'roleVars: a second use of kubeconfig, with other users',
    releases: ['f414ecc6'],
    in: ['/srv/home/app/.kube/config', 'inspect'],
    reason: 'A user who was removed from the list kept cluster-admin access. Since 0.17 the last use decides.',
  },
];

const comparable = ({ exitCode, changes }: Result): Readonly<Record<string, string>> => ({
  'exit code': `${exitCode}`,
  ...changes,
});

function listDifferences(one: Result, other: Result): readonly string[] {
  const [a, b] = [comparable(one), comparable(other)];
  return Object.keys({ ...a, ...b })
    .filter((key) => a[key] !== b[key])
    .toSorted();
}

/** A program with a mistake would fail alike in every release. */
function expectAsWritten({ exitCode, changes, output }: Result, { failsWith }: Pick<Run, 'failsWith'>): void {
  expect(exitCode, `the earlier release printed:\n${output}`).toBe(failsWith === undefined ? 0 : 2);
  expect(output).toContain(failsWith ?? '');
  expect(changes['inspect failed']).toBeUndefined();
}

const expectSame = (now: Result, old: Result, outputs: string): void =>
  expect.soft(comparable(now), outputs).toEqual(comparable(old));

const expectDifference = (now: Result, old: Result, intended: Difference, outputs: string): void =>
  expect.soft(listDifferences(now, old), `correct or remove the intended difference\n${outputs}`).toEqual(intended.in);

/** Shows that the comparison detects the fault of that release. */
const expectBroken = (broken: Result, correct: Result): void =>
  expect.soft(listDifferences(broken, correct), `remove brokenIn:\n${broken.output}`).not.toEqual([]);

/**
 * Each release had the result of the oldest one when it was the checkout, unless the difference is declared. So the oldest
 * stands for all, except where the checkout continues from what each release has stored.
 */
function selectReleases(title: string, { since = releases[0], previous, brokenIn }: Program): readonly Release[] {
  const differs = brokenIn !== undefined || intendedDifferences.some(({ program }) => program === title);
  return differs || previous !== undefined ? releases.slice(releases.indexOf(since)) : [since];
}

const hasHistory = releases.every(isInHistory);
if (!hasHistory && requiresAllTests())
  throw new Error('git cannot read the earlier releases: fetch the whole history, and check safe.directory');

/** In `npm test`, the programs get only the CPU time that the lab leaves. */
const timeout = 30 * 60_000;

describe.skipIf(!hasHistory)('[needs the git history] same result as earlier releases', { timeout }, () => {
  // The first test runs the programs of all tests that `-t` has selected.
  let results: ReturnType<typeof runCorpus> | undefined;

  test.for(Object.entries(programs))('%s', async ([title, program], { task }) => {
    const selected = task.suite?.tasks.filter(({ mode }) => mode !== 'skip').map(({ name }) => name);
    results ??= runCorpus(
      Object.entries(programs).filter(([name]) => selected?.includes(name)),
      selectReleases,
    );
    const [oldest, ...later] = (await results).get(title) ?? [];
    if (oldest === undefined) throw new Error('the program has not run');

    expectAsWritten(oldest.old, program);
    const needsResult = program.failsWith === undefined && !program.changesNothing;
    expect(needsResult && Object.keys(oldest.old.changes).length === 0, 'the program has no result').toBe(false);

    for (const { release, previous, old, now } of [oldest, ...later]) {
      if (previous !== undefined) expectAsWritten(previous, program.previous ?? {});
      const intended = intendedDifferences.find((each) => each.program === title && each.releases.includes(release));
      const outputs = `${release} printed:\n${old.output}\nthe checkout printed:\n${now.output}\n`;
      if (release === program.brokenIn) expectBroken(old, oldest.old);
      else if (intended === undefined) expectSame(now, old, outputs);
      else expectDifference(now, old, intended, outputs);
    }
  });
});

/** The first four change containers or packet rules, which the layers of files do not cover. The oldest releases lack the others. */
const notComparable = 'compose composeAbsent firewallRule firewallRuleAbsent membershipAbsent unitAbsent';

test('the corpus uses every resource and probe whose result is in files', () => {
  const folder = join(import.meta.dirname, 'project/programs');
  const code = readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'));
  const used = new Set(code.flatMap((text) => text.match(/(?<=\bk\.)\w+/g) ?? []));
  const unused = Object.keys(resources).filter((name) => !used.has(name));
  expect(unused.toSorted().join(' ')).toBe(notComparable);
});

test('titles are unique, and each intended difference belongs to a comparison', () => {
  expect(programSets.flatMap(Object.keys)).toEqual(Object.keys(programs));
  const isCompared = (program: Program | undefined, release: Release): boolean =>
    program !== undefined &&
    program.brokenIn !== release &&
    releases.indexOf(release) >= releases.indexOf(program.since ?? releases[0]);
  const unused = intendedDifferences.filter(
    (each) => !each.releases.every((release) => isCompared(programs[each.program], release)),
  );
  expect(unused).toEqual([]);
});
