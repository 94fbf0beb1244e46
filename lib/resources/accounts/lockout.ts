import { type KonvergeError, refused } from '../../core/errors.ts';

export const loginFix = 'log in as another user to make this change (ssh.user in hosts.ts)';

/** Refuses to take this run's login user out of the group that grants sudo. */
export function sudoLockoutError(name: string, leaves: readonly string[]): KonvergeError | undefined {
  const sudoGroup = leaves.find((group) => group === 'sudo' || group === 'wheel');
  if (sudoGroup === undefined || name === 'root') return undefined;
  return refused(`this run logs in as ${name}, who would be removed from the group ${sudoGroup}`, {
    fix: `add ${sudoGroup} to groups, or ${loginFix}`,
  });
}
