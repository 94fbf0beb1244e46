import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { findImages } from '../../commands/bundle/workload-images.ts';
import { asKonvergeError } from '../../lib/core/errors.ts';
import { pinKinds, publicUrl } from '../../lib/core/pins.ts';
import { formatLockFile, parseLockFile } from '../../lib/inventory/lock-file.ts';
import { assertProperty, hostileText } from './property.ts';

const entry = fc.record({
  kind: fc.constantFrom(...pinKinds),
  name: fc.string().map((path) => `https://h.test/${path}`),
  sha256: fc.constantFrom('0', '1', 'e1', 'a').map((end) => end.padStart(64, '1')),
});
const entries = fc.uniqueArray(entry, { selector: ({ name }) => name, maxLength: 5 });
const parse = (text: string) => parseLockFile(Buffer.from(text), 'konverge.lock');

function outcome(run: () => unknown): string {
  try {
    run();
    return 'read';
  } catch (error) {
    return asKonvergeError(error).code;
  }
}

test('a lock file gives back its entries, and does not depend on their order', () =>
  assertProperty([entries], (given) => {
    const text = formatLockFile(given);
    expect(new Set(parse(text))).toEqual(new Set(given));
    expect(formatLockFile(given.toReversed())).toBe(text);
  }));

test('a damaged lock file is read or refused as bad input', () =>
  assertProperty([entries, fc.nat(300), hostileText(3)], (given, at, inserted) => {
    const text = formatLockFile(given);
    expect(outcome(() => parse(text.slice(0, at) + inserted + text.slice(at + 1)))).toBeOneOf(['read', 'BadInput']);
  }));

test('a pin name has neither the credentials nor the tokens of its URL', () =>
  assertProperty(
    [fc.constantFrom('https', 'oci', 'git::https'), fc.stringMatching(/^[\w%@:!$]{0,8}$/)],
    (scheme, text) => {
      const name = publicUrl(`${scheme}://u${text}:SECRET${text}@h.test/a?ref=v1&sig=SECRET${text}`);
      expect(name).toMatch(new RegExp(`^${scheme}://h\\.test/a\\?ref=v1&hidden-[0-9a-f]{8}$`));
    },
  ));

test('no text in a ConfigMap makes the search for images fail', () =>
  assertProperty([hostileText(4), fc.stringMatching(/^[\w./:@-]{0,12}$/)], (text, word) => {
    const data = { image: word, script: `${text} --image=${word} image: ${word}${text}` };
    const json = JSON.stringify({ kind: 'ConfigMap', data }).replaceAll(/[^ -~]/g, '?');
    expect(findImages(json).filter(({ isCertain }) => isCertain)).toEqual([]);
  }));
