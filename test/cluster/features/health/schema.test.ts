import { expect, test } from 'vitest';
import { verify as verifySchema } from '../../../../cluster/features/health/schema.ts';

test.each([
  [undefined, 300, 20],
  [{ seconds: 300 }, 300, 300],
  [{ seconds: 600, standaloneSeconds: 5 }, 600, 5],
])('the vars %j wait %i s after site and %i s on their own', (input, seconds, standaloneSeconds) => {
  expect(verifySchema.parse(input)).toMatchObject({ seconds, standaloneSeconds });
});
