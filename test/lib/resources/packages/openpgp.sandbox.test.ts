import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { describeExpiry, isExtension, isRenewalDue } from '../../../../lib/resources/packages/key-expiry.ts';
import { expiryMarker, expiryScript, parseExpiry } from '../../../../lib/resources/packages/key-renewal.ts';
import { readKeys, toArmored } from '../../../../lib/resources/packages/openpgp.ts';
import { aptLayout } from '../../../../lib/resources/packages/repo-definition.ts';
import { dateIn, expiringKey } from '../../../support/expiring-key.ts';
import { runOn, shells } from '../../../support/resource-harness.ts';
import { stopGpgAgent } from '../../../support/signing.ts';

const now = Date.now() / 1000;
let home: string;
let binary: Buffer;
let files: Record<string, string>;
const read = (name: string) => readKeys(Buffer.from(files[name] ?? ''));

beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'kg-'));
  const [rsa, ed] = [expiringKey(home, 'rsa'), expiringKey(home, 'ed', 'ed25519')];
  const generated = {
    expired: rsa.expiringIn(-1),
    in29Days: rsa.expiringIn(29),
    in31Days: rsa.expiringIn(31),
    never: rsa.expiringIn(Infinity),
    valid: ed.expiringIn(400),
    expiringSubkey: ed.withSubkey('sign', 5),
    newSubkey: ed.withSubkey('sign', 300),
  };
  const crlf = generated.in29Days.replace('\n', '\nVersion: GnuPG v1.4.5 (GNU/Linux)\n').replaceAll('\n', '\r\n');
  binary = ed.binary();
  files = { ...generated, twoKeys: generated.valid + generated.expired, crlf, armoredHere: toArmored(binary) };
  await stopGpgAgent(home);
});
afterAll(() => rm(home, { recursive: true }));

const due = ['expired', 'in29Days', 'expiringSubkey', 'newSubkey', 'twoKeys', 'crlf', 'armoredHere'];

test('fingerprints and expiry dates match those from gpg', () => {
  for (const [name, input] of Object.entries(files)) {
    const listing = execFileSync('gpg', ['--homedir', home, '--with-colons', '--show-keys'], { input, stdio: 'pipe' });
    const expected = [...listing.toString().matchAll(/^[ps]ub:(?:[^:]*:){5}(\d*):.*\nfpr:+(\w+)/gm)];
    const parts = read(name).flatMap((key) => [key, ...key.subkeys]);
    expect(parts.length).toBeGreaterThan(0);
    expect(parts.map(({ fingerprint, expires }) => [fingerprint, expires])).toEqual(
      expected.map(([, expires, fingerprint]) => [fingerprint, expires === '' ? Infinity : Number(expires)]),
    );
  }
  expect(readKeys(binary)).toEqual(read('newSubkey'));
});

test.each(shells)('a host downloads exactly the keys that are due for renewal, under %s', async (shell) => {
  expect(Object.keys(files).filter((name) => isRenewalDue(read(name), now))).toEqual(due);
  const keyPath = join(home, 'installed.asc');
  const layout = aptLayout('a', { uri: 'file:///a', suite: '/', key: { url: `file://${keyPath}` } });
  for (const [name, text] of Object.entries(files)) {
    await writeFile(keyPath, text);
    const { stdout } = await runOn(shell, expiryScript({ ...layout, keyPath }));
    const { offered } = parseExpiry(stdout.toString().slice(expiryMarker.length));
    expect([name, offered.toString()]).toEqual([name, due.includes(name) ? text : '']);
  }
});

test.each([
  ['expired', 'in29Days', true],
  ['in29Days', 'never', true],
  ['expiringSubkey', 'newSubkey', true],
  ['newSubkey', 'newSubkey', false],
  ['in29Days', 'expired', false],
  ['expired', 'valid', false],
  ['expired', 'twoKeys', false],
])('isExtension(%s, %s) is %s', (installed, offered, expected) => {
  expect(isExtension(read(installed), read(offered), now)).toBe(expected);
});

test('a file has expired only when none of its keys can sign', () => {
  expect(['expired', 'twoKeys', 'never'].map((name) => describeExpiry(read(name), now))).toEqual([
    `expired on ${dateIn(-1)}`,
    `expires on ${dateIn(400)}`,
    'never expires',
  ]);
});

test('readKeys never throws on a damaged file, and never returns a wrong fingerprint for a truncated one', async () => {
  const fingerprint = readKeys(binary)[0]?.fingerprint;
  const position = fc.nat(binary.length - 1);
  const property = fc.property(position, fc.nat(255), (offset, byte) => {
    const damaged = Buffer.from(binary).fill(byte, offset, offset + 1);
    expect(() => describeExpiry(readKeys(damaged), now)).not.toThrow();
    expect(readKeys(binary.subarray(0, offset)).filter((key) => key.fingerprint !== fingerprint)).toEqual([]);
  });
  await fc.assert(property, { seed: 1, numRuns: 1000 });
  for (const text of ['', '<html>', toArmored(binary).slice(0, -40)]) expect(readKeys(Buffer.from(text))).toEqual([]);
});
