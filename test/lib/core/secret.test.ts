import { format, inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import { asKonvergeError, badInput, KonvergeError, refused } from '../../../lib/core/errors.ts';
import { isSecret, redact, reveal, secret } from '../../../lib/core/secret.ts';

const value = 'canary-7f3a9c';

describe('a secret', () => {
  const hidden = secret(value);
  it('is returned by reveal', () => expect(reveal(hidden)).toBe(value));
  it('is recognised by isSecret', () =>
    expect([isSecret(hidden), isSecret(value), isSecret(null), isSecret({})]).toEqual([true, false, false, false]));
  it.each([
    ['a format string', () => format('%s', hidden)],
    ['JSON', () => JSON.stringify({ hidden })],
    ['inspect', () => inspect({ hidden }, { depth: 9, showHidden: true })],
    ['its keys', () => Object.values(hidden).join()],
    ['an error message', () => badInput(`bad ${value}`, { fix: 'x' }).message],
  ])('does not show in %s', (_, show) => {
    expect(show()).not.toContain(value);
    expect(show()).not.toBe('');
  });
  it('is masked in any text, also line by line', () => {
    secret('line-one-secret\nline-two-secret');
    expect(redact(`x ${value} y line-two-secret z`)).toBe('x ••••• y ••••• z');
  });
  it.each([
    ['in JSON', (text: string) => JSON.stringify({ text })],
    ['in a URL', encodeURIComponent],
    ['in base64', (text: string) => Buffer.from(text).toString('base64')],
    ['in base64 with a trailing newline', (text: string) => Buffer.from(`${text}\n`).toString('base64')],
  ])('is masked %s', (_, encode) => {
    secret('c4n4ry/"quoted" + more');
    const clean = redact(`output ${encode('c4n4ry/"quoted" + more')} and more`);
    expect(clean).toMatch(/^output .*•••••.* and more$/);
    expect(clean).not.toMatch(/c4n4ry|YzRu|quoted/);
  });
  it('is masked completely when it contains another secret', () => {
    secret('part-of-it');
    secret('the part-of-it and the rest');
    expect(redact('x the part-of-it and the rest y part-of-it')).toBe('x ••••• y •••••');
  });
  it('can hold a value that is not a string', () => expect(reveal(secret(42))).toBe(42));
  it('is not masked in text if it is very short', () => {
    secret('no');
    expect(redact('no node')).toBe('no node');
  });
});

describe('errors', () => {
  it('keep their location fields and add missing ones', () => {
    const error = refused('no', { place: { role: 'chrony' } }).at({ host: 'a', role: 'x' });
    expect(error.details.place).toEqual({ host: 'a', role: 'chrony' });
    expect(error).toMatchObject({ code: 'Refused', name: 'Refused', message: 'no' });
  });
  it('wrap other thrown values and keep the stack', () => {
    const bug = new TypeError('bug');
    expect(asKonvergeError(bug)).toMatchObject({ code: 'Unexpected', message: 'bug', stack: bug.stack });
    expect(asKonvergeError('text')).toMatchObject({ message: 'text' });
    const konvergeError = new KonvergeError('X', 'x');
    expect(asKonvergeError(konvergeError)).toBe(konvergeError);
  });
});
