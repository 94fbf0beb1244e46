// Decides which earlier releases each program runs under.

import { existsSync } from 'node:fs';
import { fixture } from '../formats/fixtures.ts';
import { type Difference, intendedDifferences } from './differences.ts';
import { type Program, type Release, releases } from './project/program.ts';

/** `npm test` compares the oldest release, the previous one and those that changed something. A release compares all. */
export type Scope = 'changed releases' | 'all releases';

/** The fixtures of this release are in a folder that is named after its version. */
const fixtureFolders: Partial<Record<Release, string>> = { a88fb637: '0.17.0' };

/** A release has fixtures if it has added or extended a stored format. */
const hasChangedStoredState = (release: Release): boolean => existsSync(fixture(fixtureFolders[release] ?? release));

/** The releases between the first and the last with a difference have the same result as those two. */
const boundsOf = ({ releases: affected }: Difference) => [affected.at(0), affected.at(-1)];

/**
 * Returns the releases for a program, oldest first.
 *
 * Each release had the result of the oldest one when it was the checkout, unless the difference is declared. So the oldest
 * stands for all, except where the checkout continues from what each release has stored.
 */
export function selectReleases(
  title: string,
  { since = releases[0], previous, brokenIn }: Pick<Program, 'since' | 'previous' | 'brokenIn'>,
  scope: Scope,
): readonly Release[] {
  const differences = intendedDifferences.filter(({ program }) => program === title);
  const usesStoredState = previous !== undefined;
  if (differences.length === 0 && brokenIn === undefined && !usesStoredState) return [since];

  const all = releases.slice(releases.indexOf(since));
  if (scope === 'all releases') return all;

  const needed = new Set([since, releases.at(-1), brokenIn, ...differences.flatMap(boundsOf)]);
  return all.filter((release) => needed.has(release) || (usesStoredState && hasChangedStoredState(release)));
}
