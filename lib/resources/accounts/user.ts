import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Change, Probe, Resource, Subject, Writer } from '../contract.ts';
import { evidenceOf, settingsOf } from '../evidence.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { absolutePath, baseName, parentDir } from '../files/paths.ts';
import { removal } from '../files/removal.ts';
import { defineSafePath, safePathErrors } from '../files/safe-path.ts';
import { restoreLabel } from '../files/selinux.ts';
import { type Findings, findingsOf } from '../findings.ts';
import { onlyRootCan, onlyRootCanRead } from '../needs-root.ts';
import { withExistence } from '../subjects/existence.ts';
import { membershipSubject, userSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { deniesLogin, describeObstacles, externalError, printObstacles } from './account-findings.ts';
import { ageingChanges, applyAgeing, checkAgeing } from './ageing.ts';
import { type UserEntry, userInfo } from './entries.ts';
import { findUserSubject } from './existence.ts';
import { closedHomeOf, homeTimeout, openHome, printClosedHome } from './former-user.ts';
import { loginFix, passwordLockoutError, printPasswordUses, sudoLockoutError } from './lockout.ts';
import { checkAccountName, checkId, checkLocalName } from './names.ts';
import { applyPassword, checkPassword, locksPassword, passwordChanges } from './password.ts';
import { withBatchedUser } from './user-batch.ts';
import {
  firstRegularUid,
  listGroupKeys,
  planUser,
  predictHome,
  readsShadow,
  type UserOptions,
  type UserPlan,
  type UserState,
} from './user-plan.ts';
import { userProbe } from './user-probe.ts';

/** Where a user lives on a host. Under `--check`, the ids that the host has yet to choose are undefined. */
export interface Account {
  readonly home: string;
  readonly uid: number | undefined;
  readonly gid: number | undefined;
}

export interface UserResource extends Resource<UserState> {
  /** For `read`, after the resource was ensured. Under `--check`, it predicts the values. */
  readonly account: Probe<Account>;
}

/**
 * Manages a local user.
 * @throws BadInput for an invalid option; Refused for a change that would lock this run's login out
 * @example
 * ```ts
 * await ensure(user('ada', { groups: ['sudo'], shell: '/bin/bash' }));
 * ```
 */
export function user(name: string, given: UserOptions = {}): UserResource {
  const options = checkOptions(name, given);
  const { password: _password, passwordHash: _hash, keepPassword: _keep, ...visible } = options;
  const { uid, group, home, shell, comment, locked } = options;
  const exactGroups = options.exactGroups === true ? options.groups?.join(',') : undefined;

  const memberships = (options.groups ?? []).map((key) => membershipSubject(name, key));
  const excludes = ({ type, details: { user: member } = {} }: Subject): boolean =>
    options.exactGroups === true && type === 'membership' && member === name;

  const resource: UserResource = {
    ...kindWithTraits('user', {
      subjects: [...(name === 'root' ? [] : [userSubject(name)]), ...memberships],
      excludes,
    }),
    id: name,
    needsRoot: (readsShadow(options) ? onlyRootCanRead : onlyRootCan)('manage users'),
    probe: userProbe(
      {
        name,
        groups: listGroupKeys(name, options),
        readsShadow: readsShadow(options),
        tables: [printObstacles],
        own: lines(locked === true ? printPasswordUses(name) : sh``, printClosedHome(name, options.home)),
      },
      (findings, { entry }) => describeObstacles(entry, options, findings),
    ),
    diff: (state) => [
      ...planUser(name, state, options).changes,
      ...listOpening(state, options),
      ...passwordChanges(state.password, options),
      ...ageingChanges(state.ageing, options.ageing),
    ],
    refuse(state) {
      const { changesEntry, joins } = planUser(name, state, options);
      return (
        externalError('passwd', changesEntry ? [name] : [], findingsOf(state)) ??
        externalError('group', joins, findingsOf(state)) ??
        (state.login.user === name ? lockoutError(name, state, options) : undefined)
      );
    },
    async apply(host, state) {
      await applyUser(host, name, state.entry, planUser(name, state, options), options);
      const closedHome = findHomeToOpen(state, options);
      if (closedHome !== undefined) await openHome(host, name, closedHome);
      await applyPassword(host, name, state.password, options);
      await applyAgeing(host, name, options.ageing);
      noteOldHome(host, state, options);
    },
    evidence: evidenceOf({ name, ...visible }),
    manages: {
      ...settingsOf(`user ${name}`, { state: 'present', uid, group, home, shell, comment, locked, exactGroups }),
      ...Object.fromEntries(memberships.map((each) => [`membership ${each.name}`, 'present'])),
    },
    account: accountProbe(name, options),
  };
  withExistence(resource, findUserSubject);
  return withBatchedUser(resource, name, options);
}

/** Returns the home that `userAbsent` has closed, if the user has that name or declares that home. */
function findHomeToOpen(state: UserState, options: UserOptions): string | undefined {
  const closed = closedHomeOf(findingsOf(state));
  const home = options.home ?? state.entry?.home;
  return home === undefined || home.replace(/\/+$/, '') === closed ? closed : undefined;
}

function listOpening(state: UserState, options: UserOptions): readonly Change[] {
  const home = findHomeToOpen(state, options);
  return home === undefined ? [] : [{ path: `open ${home} again` }];
}

function checkOptions(name: string, options: UserOptions): UserOptions {
  const title = `user ${name}`;
  const { uid, group, groups, home, shell, comment } = options;
  checkLocalName(title, name);
  checkId(title, 'uid', uid);
  for (const key of [...(group === undefined ? [] : [group]), ...(groups ?? [])]) {
    if (typeof key === 'number') checkId(title, 'gid', key);
    else checkAccountName(title, key);
  }
  checkPassword(title, options);
  checkAgeing(title, options.ageing);
  for (const [option, value] of Object.entries({ home, shell, comment })) {
    if (/[:\p{Cc}]/u.test(value ?? '')) {
      throw badInput(`${title}: ${option} contains a colon or a control character`, { fix: 'remove that character' });
    }
  }
  if (options.exactGroups === true && groups === undefined) {
    throw badInput(`${title}: exactGroups is set without groups`, { fix: 'set groups; [] removes the user from all' });
  }
  if (shell !== undefined) absolutePath(`${title}: shell`, shell);
  return home === undefined ? options : { ...options, home: absolutePath(`${title}: home`, home) };
}

function lockoutError(name: string, state: UserState & Findings, options: UserOptions): KonvergeError | undefined {
  if (deniesLogin(options.shell ?? '')) {
    return refused(`this run logs in as ${name}, who could not log in with the shell ${options.shell}`, {
      fix: loginFix,
    });
  }
  return (
    sudoLockoutError(name, planUser(name, state, options).leaves) ??
    (locksPassword(state.password, options) ? passwordLockoutError(name, findingsOf(state)) : undefined)
  );
}

/** The home of a system user is often a directory such as /usr/sbin, which must not move. */
function noteOldHome(host: Writer, { entry, hasHome }: UserState, { home, moveHome }: UserOptions): void {
  if (entry === undefined || entry.uid < firstRegularUid || !hasHome) return;
  if (home === undefined || home === entry.home || moveHome !== undefined) return;

  host.note?.(
    `the files and SSH keys of ${entry.name} stay in the old home, ${entry.home}; move those that are needed to ${home}`,
    'home-kept',
  );
}

function accountProbe(name: string, options: UserOptions): Probe<Account> {
  const { home, uid, group } = options;
  const info = userInfo(name);
  const predict = (current: UserEntry | undefined): Account => ({
    home: home ?? current?.home ?? predictHome(name, options),
    uid: uid ?? current?.uid,
    gid: typeof group === 'number' ? group : current?.gid,
  });
  return { script: info.script, parse: (out) => predict(info.parse(out)), assumed: predict(undefined) };
}

/** Runs useradd or usermod once, so that a rejected value changes nothing. */
async function applyUser(
  host: Writer,
  name: string,
  current: UserEntry | undefined,
  { flags, missingHome }: UserPlan,
  options: UserOptions,
): Promise<void> {
  const program = current === undefined ? 'useradd' : 'usermod';
  const home = options.home ?? current?.home;
  // These flags make the programs write to the home as root.
  const writesHome = flags.includes('-m') || (current !== undefined && (flags.includes('-u') || flags.includes('-g')));
  const touched = [...new Set([...(writesHome ? [current?.home, home] : []), missingHome])];
  const script = lines(
    defineSafePath(),
    ...touched.flatMap((path) => (path === undefined ? [] : [refuseUntrusted(path)])),
    flags.includes('-m') && current !== undefined && home !== undefined ? prepareMove(home) : sh``,
    flags.length === 0 ? sh`` : sh`${program} ${flags} -- ${name} || exit`,
    missingHome === undefined ? sh`` : createHome(name, missingHome),
  );
  const errors = { ...safePathErrors(home ?? name), ...userErrors(name, options) };
  await runWithExitCodes(host, script, errors, { what: `${program} ${name}`, timeout: homeTimeout });
}

/** Exits 67 if `path` leads through a link that an unprivileged user controls. It needs `defineSafePath`. */
export const refuseUntrusted = (path: string): Script => sh`(enter_dir ${path}); [ $? -ne 67 ] || exit 67`;

/** usermod finds out that it cannot move the home only after it has changed the entry. */
const prepareMove = (home: string): Script => sh`
if [ -e ${home} ]; then exit 65; fi
(enter_dir ${parentDir(home)} create) || exit`;

/** Builds the home under a temporary name, so that an interrupted run leaves no home that is partial or root's. */
const createHome = (name: string, home: string): Script => sh`(
enter_dir ${parentDir(home)} create || exit
home=./${baseName(home)} temp=./${`.${baseName(home)}.konverge`}
if [ -e "$home" ] || [ -h "$home" ]; then exit 0; fi
setting() { sed -n "s/^$1[[:blank:]]\{1,\}\([0-7]\{1,\}\).*/\1/p" /etc/login.defs | tail -n 1; }
mode=$(setting HOME_MODE) mask=$(setting UMASK)
[ "$mode" ] || mode=$(printf %o $((0777 & ~0\${mask:-22})))
${removal}
remove_tree "$temp" && mkdir -m 0700 "$temp" || exit 70
( enter_dir "$PWD/\${temp#./}" && [ -O . ] && [ -z "$(ls -A)" ] &&
  if [ -d /etc/skel ]; then cp -RPp /etc/skel/. .; fi &&
  chown -hR "$(id -u -- ${name}):$(id -g -- ${name})" . && chmod "$mode" . ) && mv -T "$temp" "$home" || exit 70
${restoreLabel(sh`-R "$home"`)}
) || exit`;

/** Codes below 64 are those of useradd(8) and usermod(8). */
const userErrors = (name: string, { uid, home }: UserOptions): ExitCodeErrors => ({
  4: {
    message: `uid ${uid} belongs to another user`,
    fix: `choose another uid; getent passwd ${uid} on the host names its user`,
    touched: false,
  },
  6: {
    message: `a group of ${name} does not exist, or ${name} is not a local user`,
    fix: 'create the group with group() before the user, or correct its name',
    touched: false,
  },
  8: {
    message: `${name} has running processes`,
    fix: `stop the user's services and sessions first (loginctl terminate-user ${name})`,
    touched: false,
  },
  65: {
    message: `cannot move the home of ${name}, because ${home} exists`,
    fix: 'remove that directory, or remove moveHome',
    touched: false,
  },
  70: { message: `cannot create the home of ${name}` },
});
