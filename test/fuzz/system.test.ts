import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parsePublicKey } from '../../lib/resources/accounts/public-keys.ts';
import { toByteString } from '../../lib/resources/files/text-lines.ts';
import { entriesFor, formatEntry, setEntry } from '../../lib/resources/system/fstab.ts';
import { publicKey } from '../support/public-key.ts';
import { assertProperty, hostileText } from './property.ts';

const oneLine = hostileText(4).map((text) => Buffer.from(text.replaceAll(/\p{Cc}/gu, ' ')).toString());
const word = oneLine.filter((text) => text !== '');
const entry = fc.record({
  source: word,
  path: word.map((name) => `/srv/${name.replaceAll('/', '_')}`),
  type: fc.constant('ext4'),
  options: word,
  dump: fc.constant(0),
  pass: fc.nat(2),
});

test('an fstab entry reads back as written, and leaves the other lines alone', () =>
  assertProperty([hostileText(), entry], (text, desired) => {
    const before = toByteString(`/dev/a /a ext4 ro 0 0\n${text}\n`);
    const after = setEntry(before, desired.path, desired);
    expect(entriesFor(after, desired.path).map(formatEntry)).toEqual([formatEntry(desired)]);
    expect(entriesFor(after, desired.path)).toEqual([desired]);
    expect(setEntry(after, desired.path, desired)).toBe(after);
    expect(setEntry(after, desired.path, undefined)).toBe(before);
  }));

test('neither a quoted option nor a comment is taken for the key', () =>
  assertProperty([oneLine, oneLine], (command, comment) => {
    const [key, decoy] = [publicKey('key'), publicKey('decoy')];
    const options = `no-pty,command="${command.replaceAll('"', '\\"')} ${decoy} "`;
    expect(parsePublicKey(`${options} ${key} ${comment} ${decoy}`)).toMatchObject({
      options,
      fingerprint: parsePublicKey(key)?.fingerprint,
    });
  }));
