import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

test.each([
  [0, 'root'],
  [54321, '54321'],
])('the user with the uid %i is called %s', (uid, name) => {
  const program = `const { localUserName } = await import('./lib/core/local-user.ts');
process.setuid(${uid});
console.log(localUserName());`;
  const args = ['--import', 'tsx', '--input-type=module', '--eval', program];
  expect(execFileSync(process.execPath, args, { encoding: 'utf8' })).toBe(`${name}\n`);
});
