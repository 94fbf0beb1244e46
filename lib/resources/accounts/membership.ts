import { fault } from '../../core/faults.ts';
import { sh } from '../../script/sh.ts';
import { withBatchedWrite } from '../batched-write.ts';
import type { Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { findingsOf } from '../findings.ts';
import { onlyRootCan } from '../needs-root.ts';
import { membershipSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { externalError } from './account-findings.ts';
import { hasGroups } from './as-probed.ts';
import { sudoLockoutError } from './lockout.ts';
import { checkAccountName } from './names.ts';
import { findGroup, type UserState } from './user-plan.ts';
import { userProbe } from './user-probe.ts';

/**
 * Removes a user from a supplementary group, given by name or id. Neither needs to exist. Running processes keep the group.
 * @throws Refused if this run's login user would leave `sudo` or `wheel`
 * @example
 * ```ts
 * await ensure(membershipAbsent('ada', 'sudo'));
 * ```
 */
export function membershipAbsent(user: string, group: string | number): Resource<UserState> {
  const key = String(group);
  checkAccountName('membershipAbsent', user);
  checkAccountName(`membershipAbsent ${user}`, key);
  const subject = membershipSubject(user, group);
  const groupsToLeave = (state: UserState): readonly string[] => {
    const found = findGroup(state, group);
    return found?.members.includes(user) === true ? [found.name] : [];
  };
  const isPrimary = (state: UserState): boolean =>
    state.entry !== undefined && state.entry.gid === findGroup(state, group)?.gid;
  const staysInGroup = fault('primary-group-stays', {
    message: `${user} stays in ${group}, which is the primary group`,
    fix: 'set another `group` with user()',
  });
  const resource: Resource<UserState> = {
    ...kindWithTraits('membershipAbsent', { absentSubjects: [subject] }),
    id: subject.name,
    needsRoot: onlyRootCan('manage groups'),
    probe: userProbe({ name: user, groups: [key] }, (_, state) => (isPrimary(state) ? [staysInGroup] : [])),
    diff: (state) => groupsToLeave(state).map((name) => ({ path: `remove from group ${name}` })),
    refuse: (state) =>
      externalError('group', groupsToLeave(state), findingsOf(state)) ??
      (state.login.user === user ? sudoLockoutError(user, groupsToLeave(state)) : undefined),
    async apply(host, state) {
      for (const name of groupsToLeave(state))
        await host.run(sh`gpasswd -d ${user} -- ${name}`, { what: `remove ${user} from ${name}` });
    },
    evidence: evidenceOf({ absent: subject.name }),
    manages: { [`membership ${subject.name}`]: 'absent' },
  };
  return withBatchedWrite(resource, {
    describe: (state, _prior, earlier) =>
      // The user's own write may have added it to this group.
      earlier.some(({ kind, id }) => kind === 'user' && id === user)
        ? undefined
        : { isAsProbed: hasGroups(user, [key], state) },
  });
}
