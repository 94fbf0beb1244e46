import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runSecrets } from '../../commands/secrets/run.ts';
import { parseFlags, playbookFlags } from '../../lib/cli/flags.ts';
import { asKonvergeError } from '../../lib/core/errors.ts';
import { globMatcher } from '../../lib/core/glob.ts';
import { secret } from '../../lib/core/secret.ts';
import { closest } from '../../lib/core/suggest.ts';
import { parseOverrides } from '../../lib/inventory/overrides.ts';
import { toPlainValue } from '../../lib/inventory/tree.ts';
import { formatFailure } from '../../lib/report/index.ts';
import { selectHosts } from '../../lib/select/patterns.ts';
import { assertProperty, hostileText } from './property.ts';

/** Returns the formatted BadInput error, or '' on success. Rethrows any other error. */
async function captureBadInput(action: () => unknown): Promise<string> {
  try {
    await action();
    return '';
  } catch (error) {
    const failure = asKonvergeError(error);
    if (failure.code !== 'BadInput') throw error;
    return formatFailure(failure);
  }
}

const inherited = ['constructor', 'toString', '__proto__', 'hasOwnProperty', 'valueOf'];

test.each(inherited)('--%s is an unknown option', (name) => {
  expect(() => parseFlags([`--${name}`])).toThrow(`unknown option '--${name}'`);
  expect(() => parseFlags([`--${name}=x`])).toThrow(`unknown option '--${name}'`);
});

test.each(inherited)('secrets %s is an unknown command', async (name) => {
  const context = {
    root: '/',
    env: {},
    program: 'x',
    log: () => undefined,
    ask: undefined,
    input: () => Promise.resolve(secret('')),
  };
  await expect(runSecrets([name], context)).rejects.toThrow(`unknown command '${name}'`);
});

const flag = fc.oneof(
  fc.constantFrom(...Object.keys(playbookFlags).map((name) => `--${name}`), '-l', '-e', '-k', '--', '-'),
  hostileText(3).map((text) => `--${text}`),
  hostileText(4),
);

test('any command line is parsed or rejected as bad input', async () => {
  await assertProperty([fc.array(flag, { maxLength: 6 })], async (args) => {
    expect(await captureBadInput(() => parseFlags(args))).toMatch(/^$|^✖ /);
  });
});

const inventory = {
  hosts: ['wn1', 'wn2', 'a.b'],
  groups: new Map([['workers', ['wn1', 'wn2']]]),
  readFile: () => 'wn1\n[2-1]\n',
};

test.each([
  ['wn[2-1]', "no host or group matches 'wn[2-1]'"],
  ['[', "no host or group matches '['"],
  ['wn[', "no host or group matches 'wn['"],
  ['~[2-1]', 'is not a valid regular expression'],
  ['~(', 'is not a valid regular expression'],
  ['constructor', "no host or group is named 'constructor'"],
])('--limit %s is rejected with a specific message', (pattern, message) => {
  expect(selectHosts(pattern, inventory).problems?.[0]?.message).toContain(message);
});

test('any --limit selects inventory hosts or reports a problem', async () => {
  await assertProperty([hostileText(12)], (pattern) => {
    const { hosts, problems } = selectHosts(pattern.replaceAll('~', ''), inventory);
    expect(hosts?.every((host) => inventory.hosts.includes(host)) ?? (problems ?? []).length > 0).toBe(true);
  });
});

test('globs match as specified, without exponential backtracking', async () => {
  const letters = fc.string({ unit: fc.constantFrom('a', 'b', '-', '.'), maxLength: 12 });
  await assertProperty([letters, fc.nat(12), fc.nat(12)], (name, from, length) => {
    expect(globMatcher(`${name.slice(0, from)}*${name.slice(from + length)}`)(name)).toBe(true);
    expect(globMatcher(name.replaceAll(/[ab]/g, '[!.]').replaceAll('-', '?'))(name)).toBe(true);
    expect(globMatcher(`${name}?`)(name)).toBe(false);
  });
  expect(globMatcher(`${'*a'.repeat(500)}b`)('a'.repeat(5000))).toBe(false);
});

test.each<readonly [string, unknown]>([
  ['timezone=*x', { timezone: '*x' }],
  ['timezone=&a [*a]', { timezone: '&a [*a]' }],
  ['a=1.30', { a: '1.30' }],
  ['a=9223372036854775807', { a: '9223372036854775807' }],
  ['a=words #5', { a: 'words #5' }],
  ['a=!tag x', { a: '!tag x' }],
  ['a=[!env HOME]', { a: ['/home'] }],
  ['constructor=1', { constructor: 1 }],
])('-e %s is parsed', async (text, vars) => {
  expect(toPlainValue(await parseOverrides([text], { HOME: '/home' }))).toEqual(vars);
});

test('an -e value of unclosed brackets is parsed as a string', async () => {
  const brackets = '['.repeat(50_000);
  expect(toPlainValue(await parseOverrides([`a=${brackets}`]))).toEqual({ a: brackets });
});

test('any -e value is parsed or rejected as bad input', async () => {
  const path = fc.constantFrom('', 'a=', 'a.b=', '{', '"a.b".c=!env ', '{ a: ');
  await assertProperty([path, hostileText(12)], async (before, text) => {
    expect(await captureBadInput(() => parseOverrides([before + text], {}))).toMatch(/^$|^✖ /);
  });
});

test('closest accepts any input and returns a candidate or undefined', async () => {
  await assertProperty([hostileText(), fc.array(hostileText(3))], (word, names) => {
    expect([undefined, ...names]).toContain(closest(word, names));
  });
  expect(closest('a'.repeat(100_000), ['b'.repeat(100_000)])).toBeUndefined();
});
