import { expect, test } from 'vitest';
import { z } from 'zod';
import { isSecret, reveal, secret } from '../../../lib/core/secret.ts';
import { secretString } from '../../../lib/inventory/secret-schema.ts';

const schema = z.strictObject({ pass: secretString({ min: 3, max: 8 }) });
const messages = (pass: unknown) =>
  schema.safeParse(pass === undefined ? {} : { pass }).error?.issues.map((issue) => issue.message);

test('wraps a string in a Secret', () => {
  const { pass } = schema.parse({ pass: 'sesame' });
  expect(isSecret(pass)).toBe(true);
  expect(reveal(pass)).toBe('sesame');
  expect(JSON.stringify({ pass })).not.toContain('sesame');
});

test('passes an existing Secret through', () => {
  const existing = secret('sesame');
  expect(schema.parse({ pass: existing }).pass).toBe(existing);
});

test.each<readonly [unknown, string]>([
  [undefined, 'is missing'],
  [12_345, 'expected a string, got a number'],
  [null, 'must be a string'],
  [{ a: 1 }, 'must be a string'],
  ['correct-horse', 'is 13 characters long, at most 8 are allowed'],
  ['ab', 'is 2 characters long, at least 3 are required'],
  [secret('correct-horse'), 'is 13 characters long, at most 8 are allowed'],
  [secret(7), 'expected a string, got a number'],
])('rejects %s without quoting it', (pass, message) => {
  expect(messages(pass)).toEqual([message]);
});

test('rejects an empty string by default, and can be optional', () => {
  expect(secretString().safeParse('').success).toBe(false);
  expect(secretString().optional().parse(undefined)).toBeUndefined();
});
