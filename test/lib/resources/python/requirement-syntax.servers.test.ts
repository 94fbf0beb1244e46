import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { requirementSyntax } from '../../../../lib/resources/python/requirement-syntax.ts';
import { unpackedPackage } from '../../../support/debian-package.ts';

// The reference is Debian's `packaging`, the library with which pip reads requirements.

const compare = `${requirementSyntax}
import json
from packaging import requirements, utils

def ours(text, version, extra):
    found = parse_requirement(text)
    return found and [found.name, sorted(found.extras), found.url, all(satisfies(version, each) for each in found.specifiers),
        found.marker is None or evaluate(found.marker, extra)]

def theirs(text, version, extra):
    try:
        found = requirements.Requirement(text)
    except requirements.InvalidRequirement:
        return None
    return [utils.canonicalize_name(found.name), sorted(found.extras), found.url, found.specifier.contains(version, prereleases=True),
        found.marker is None or found.marker.evaluate({"extra": extra})]

print(json.dumps([{"case": case, "ours": ours(*case), "theirs": theirs(*case)} for case in json.load(sys.stdin)]))`;

/** Compares cases of a requirement, an installed version and an extra. Returns how many of the requirements are valid. */
function expectSame(cases: readonly (readonly string[])[]): number {
  const env = { PYTHONPATH: join(unpackedPackage('python3-packaging'), 'usr/lib/python3/dist-packages') };
  const options = { env, input: JSON.stringify(cases), encoding: 'utf8', maxBuffer: 2 ** 26 } as const;
  const results: { ours: unknown; theirs: unknown }[] = JSON.parse(
    execFileSync('/usr/bin/python3', ['-Bc', compare], options),
  );
  const different = results.filter(({ ours, theirs }) => JSON.stringify(ours) !== JSON.stringify(theirs));
  expect(different.slice(0, 10)).toEqual([]);
  return results.filter(({ theirs }) => theirs !== null).length;
}

const oneOf = (...texts: string[]) => fc.constantFrom(...texts);
const rarely = (...texts: string[]) => fc.oneof({ arbitrary: fc.constant(''), weight: 2 }, oneOf(...texts));
const joined = (...parts: fc.Arbitrary<string>[]) => fc.tuple(...parts).map((texts) => texts.join(''));
const sample = (...parts: fc.Arbitrary<string>[]) => fc.sample(fc.tuple(...parts), { seed: 1, numRuns: 4000 });

const release = oneOf('0', '1', '1.0', '1.0.0', '1.0.1', '1.1', '1.10', '1.2', '2.0');
const suffix = joined(rarely('a1', 'a2', 'b0', 'rc1'), rarely('.post0', '.post1'), rarely('.dev0', '.dev1'));
const version = joined(release, suffix, rarely('+cpu', '+cpu.01', '+cpu-1'));
const operator = oneOf('==', '!=', '<', '<=', '>', '>=', '~=');

test('compares versions as pip does', () => {
  const specifier = fc.oneof(joined(operator, version), joined(oneOf('==', '!='), release, oneOf('.*')));
  expect(expectSame(sample(joined(oneOf('a'), specifier), version, oneOf('')))).toBeGreaterThan(2000);
});

test('reads the other spellings of a version', () => {
  const spellings =
    'v1.0 01.00 1!0.1 0!1.0 1.0-1 1.0.rev1 1.0r 1.0_POST-2 1.0alpha 1.0-Beta.2 1.0c1 1.0pre1 1.0-dev 1.1';
  const texts = spellings.split(' ');
  const cases = ['==', '<', '>='].flatMap((sign) => texts.flatMap((a) => texts.map((b) => [`a${sign}${a}`, b, ''])));
  expect(expectSame(cases)).toBe(cases.length);
});

test('evaluates markers as pip does', () => {
  const comparison = fc.oneof(
    joined(
      oneOf('python_version ', 'python_full_version', 'implementation_version'),
      operator,
      oneOf('"3.9"', " '3.11'", '"3.11.1"', '"4.0"'),
    ),
    joined(oneOf('"3.9"', '"3.12"'), oneOf('<', '>='), oneOf('python_version')),
    joined(
      oneOf('sys_platform', 'os.name', 'platform_system', 'implementation_name', 'platform_machine'),
      oneOf('==', ' != ', ' in ', ' not  in '),
      oneOf('"linux"', '"posix nt"', '"Linux"', '"cpython"', '"a or (b"'),
    ),
    joined(oneOf('extra == ', 'extra!='), oneOf('"fast"', '"Fast_IO"')),
  );
  const and = oneOf(' and ', ' or ');
  const pair = joined(oneOf('('), comparison, and, comparison, oneOf(')'));
  const term = fc.oneof(comparison, pair);
  const marker = fc.oneof(term, joined(term, and, term, and, term));
  const cases = sample(joined(oneOf('a;', 'a>=1 ; '), marker), oneOf('1'), oneOf('', 'fast', 'fast.io'));
  expect(expectSame(cases)).toBe(cases.length);
});

test('accepts and rejects the same requirements', () => {
  const valid = [
    'Shop.Core',
    'a [x, y_z] (>= 1, <2)',
    'a[]',
    'a===1.0',
    'a === 1',
    'a @ file:///a.zip',
    'a@file:///a;b ; os_name=="nt"',
  ];
  const invalid = [
    './a',
    '/srv/a.whl',
    'git+file:///a',
    '-e a',
    'a b',
    'a=1',
    'a==',
    'a~=1',
    'a>=1.*',
    'a>1+x',
    'a==1 2',
    'a[x',
    'a(>1',
  ];
  const markers = [
    '',
    'os_name',
    'os_name=="nt" and',
    '(os_name=="nt"',
    'os_name=="nt")',
    'colour=="red"',
    'os_name="nt"',
    'os_name=="nt',
  ];
  const texts = [...valid, ...invalid, ...markers.map((marker) => `a;${marker}`)];
  expect(expectSame(texts.map((text) => [text, '1.0', '']))).toBe(valid.length);
});
