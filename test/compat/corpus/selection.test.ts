import { expect, test } from 'vitest';
import { releases } from './project/program.ts';
import { selectReleases } from './selection.ts';

const [oldest] = releases;
const previousRelease = releases.at(-1);

test.each(['changed releases', 'all releases'] as const)(
  '%s: a program without a difference or stored state runs only under its first release',
  (scope) => {
    expect(selectReleases('plain', {}, scope)).toEqual([oldest]);
    expect(selectReleases('plain', { since: 'f414ecc6' }, scope)).toEqual(['f414ecc6']);
  },
);

test('a program runs under the release that broke it, the oldest and the previous one', () => {
  expect(selectReleases('broken', { brokenIn: '4b486168' }, 'changed releases')).toEqual([
    oldest,
    '4b486168',
    previousRelease,
  ]);
});

test('a program runs under the first and the last release of its intended difference', () => {
  const title = 'userAbsent: a plan that first stops the service of the user';
  expect(selectReleases(title, { since: 'f414ecc6' }, 'changed releases')).toEqual([
    'f414ecc6',
    'a88fb637',
    '44aa85de',
    previousRelease,
  ]);
});

test('a program that continues from a previous run adds the releases that changed a stored format', () => {
  const changed = ['2bd74bb0', 'c7a1e1a1', 'e6a9f0fa', 'f414ecc6', 'a88fb637', '371570b9', '387ac8fb'];
  expect(selectReleases('stored', { previous: {} }, 'changed releases')).toEqual([
    ...new Set([oldest, ...changed, previousRelease]),
  ]);
});

test('the test of a release runs such programs under every release since their first', () => {
  expect(selectReleases('stored', { previous: {} }, 'all releases')).toEqual(releases);
  expect(selectReleases('edit: in every form', {}, 'all releases')).toEqual(releases);
  expect(selectReleases('broken', { since: '2bd74bb0', brokenIn: '4b486168' }, 'all releases')).toEqual(
    releases.slice(1),
  );
});
