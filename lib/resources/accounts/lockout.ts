import { type KonvergeError, refused } from '../../core/errors.ts';
import { fault, refuseFault } from '../../core/faults.ts';
import { type Script, sh } from '../../script/sh.ts';
import { sshdRefusesLocked } from './sshd-findings.ts';

export const loginFix = 'log in as another user to make this change (ssh.user in hosts.ts)';

/** Refuses to take this run's login user out of the group that grants sudo. */
export function sudoLockoutError(name: string, leaves: readonly string[]): KonvergeError | undefined {
  const sudoGroup = leaves.find((group) => group === 'sudo' || group === 'wheel');
  if (sudoGroup === undefined || name === 'root') return undefined;
  return refused(`this run logs in as ${name}, who would be removed from the group ${sudoGroup}`, {
    fix: `add ${sudoGroup} to groups, or ${loginFix}`,
  });
}

/** If this run logs in as the user, prints what needs an unlocked password: a key of `lockEffects` on each line. */
export const printPasswordUses = (name: string): Script => sh`if [ "$KONVERGE_LOGIN_USER" = ${name} ]; then
  if ${sshdRefusesLocked(name)}; then echo password-for-sshd; fi
  if [ "$KONVERGE_LOGIN_CONNECTION" ] && [ -z "$KONVERGE_LOGIN_KEYS" ]; then echo password-for-login; fi
  if [ "$SUDO_USER" = ${name} ] && rules=$(timeout 5 sudo -l -U ${name}); then
    printf '%s\n' "$rules" | grep -qE 'NOPASSWD|!authenticate|(root|runas|target)pw' || echo password-for-sudo
  fi
fi`;

const lockEffects: Readonly<Record<string, { readonly effect: string; readonly fix: string }>> = {
  'password-for-login': { effect: 'used no key', fix: 'log in with a key first' },
  'password-for-sudo': { effect: 'needs it for sudo', fix: 'first allow sudo with NOPASSWD' },
  'password-for-sshd': {
    effect: 'would be refused by sshd, also with a key, because UsePAM is off',
    fix: "replace locked with passwordHash: '*'",
  },
};

/** For a run that locks the password of its login user. `findings` is the output of `printPasswordUses`. */
export function passwordLockoutError(name: string, findings: readonly string[]): KonvergeError | undefined {
  const [, found] = Object.entries(lockEffects).find(([use]) => findings.includes(use)) ?? [];
  if (found === undefined) return undefined;

  return refuseFault(
    fault('login-locked', {
      message: `this run locks the password of its own login ${name}, who ${found.effect}`,
      fix: `${found.fix}, or ${loginFix}`,
    }),
  );
}
