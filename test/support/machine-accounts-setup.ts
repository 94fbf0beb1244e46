import { removeFormerAccounts } from './former-accounts.ts';
import { listAccountChanges, readAccounts } from './machine-accounts.ts';

/** Removes the accounts of earlier releases' tests. Fails the run if it changes accounts, groups or rules for sudo and doas. */
export function setup(): () => void {
  // Nobody else can change them, or read all of them.
  if (process.getuid?.() !== 0) return () => {};

  const removed = removeFormerAccounts();
  if (removed.length > 0) process.stderr.write(`Removed what earlier runs of the tests left: ${removed.join(', ')}\n`);

  const before = readAccounts();
  return () => {
    const changes = listAccountChanges(before, readAccounts());
    if (changes.length === 0) return;
    // vitest only prints an error of a teardown.
    process.exitCode = 1;
    throw new Error(
      `The machine's accounts or rules changed while the tests ran:\n  ${changes.join('\n  ')}\nUndo that, and let the test use a sandbox, or the option \`accounts\` of startSshd.`,
    );
  };
}
