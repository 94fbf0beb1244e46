import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { password } from './test-accounts.ts';

/** Runs former-accounts.sh, and returns what it has removed. `wrap` is a command to run it under, such as that of a sandbox. */
export function removeFormerAccounts(wrap: readonly string[] = []): readonly string[] {
  const script = join(import.meta.dirname, 'former-accounts.sh');
  // Two runs of the tests may start at once.
  const [program, ...args] = [...wrap, 'flock', script, 'sh', script];
  return execFileSync(program, args, { input: `${password}\n`, encoding: 'utf8' })
    .split('\n')
    .filter(Boolean);
}
