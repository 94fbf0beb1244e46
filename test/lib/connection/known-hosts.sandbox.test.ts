import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { fingerprint, type KnownKey, lookUpHostKeys, parseKnownKeys } from '../../../lib/connection/ssh/host-keys.ts';
import { keygen } from '../../support/sshd.ts';

let folder: string;
let keys: readonly string[];
let files = 0;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'konverge-known-'));
  keys = ['ed25519', 'ecdsa', 'ed25519'].map((type, i) => {
    keygen(type, join(folder, `key${i}`));
    return readFileSync(join(folder, `key${i}.pub`), 'utf8').trim();
  });
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Writes a known_hosts file, replacing `K0` to `K2` with keys. */
function knownHosts(text: string): string {
  const file = join(folder, `known_hosts${files++}`);
  writeFileSync(
    file,
    text.replaceAll(/K(\d)/g, (_, i) => keys[Number(i)] ?? ''),
  );
  return file;
}

const describeKeys = (knownKeys: readonly KnownKey[]): readonly string[] =>
  knownKeys.map(({ revoked, type, blob }) => `${revoked} ${type} ${fingerprint(blob)}`);

const names = ['a', 'A', 'b', 'ab', '[a]:2222', '10.0.0.1', '10.0.0.10', 'a.example'];

it.each([
  ['names and addresses', 'a K0\nb,10.0.0.1 K1\nab K2\na K1\n10.0.0.10 K2', 6],
  ['ports', '[a]:2222 K0\n[a]:22222 K1\n', 1],
  ['upper case', 'A.Example,B K0\n', 2],
  ['a name twice', 'b,b K0\n', 1],
  ['spaces, tabs and CRLF', '\n  b K0\r\n\tab\tK1\r\n \n', 2],
  ['comments', '# b K0\n #b K1\n# what? *\nb K2 of *!\n', 1],
  ['markers', '@revoked b K0\n@cert-authority b K1\nb K2\n', 2],
  ['an unknown marker', '@what b K0\n', 0],
  ['truncated lines', 'b\nb ssh-ed25519\n@revoked\nab K0\n', 1],
  ['an unknown key type', 'b ssh-what AAAA\nab K0\n', 1],
  ['patterns', '10.0.0.* K0\n?b K1\n', 3],
  ['a negated pattern', 'b,!b K0\nab K1\n', 1],
])('finds the same keys as ssh-keygen: %s', async (_, text, minMatches) => {
  const file = knownHosts(text);
  const expected = names.map((name) =>
    parseKnownKeys(spawnSync('ssh-keygen', ['-F', name, '-f', file], { encoding: 'utf8' }).stdout, file),
  );
  expect(expected.flat().length).toBeGreaterThanOrEqual(minMatches);
  const actual = await Promise.all(names.map((name) => lookUpHostKeys(name, [file])));
  expect(actual.map(describeKeys)).toEqual(expected.map(describeKeys));
});

it('finds a key that is appended after the first lookup', async () => {
  const file = knownHosts('a K0\n');
  expect(await lookUpHostKeys('b', [file])).toEqual([]);
  appendFileSync(file, `b ${keys[1]}\n`);
  expect(await lookUpHostKeys('b', [file])).toMatchObject([{ type: 'ecdsa-sha2-nistp256' }]);
});

it('a missing file, a directory and an invalid path yield no keys', async () => {
  expect(await lookUpHostKeys('a', [join(folder, 'none'), folder, join(folder, 'key0/x')])).toEqual([]);
});
