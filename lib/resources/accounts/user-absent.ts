import { badInput, refused } from '../../core/errors.ts';
import { fault } from '../../core/faults.ts';
import { poll } from '../../script/poll.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Resource, RunProgress, Writer } from '../contract.ts';
import { evidenceOf, settingsOf } from '../evidence.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { removal } from '../files/removal.ts';
import { defineSafePath, safePathErrors } from '../files/safe-path.ts';
import { findingsAfter, findingsOf } from '../findings.ts';
import { onlyRootCan } from '../needs-root.ts';
import { type Remark, withId } from '../note-ids.ts';
import { nonEmptyLines } from '../parse.ts';
import { userSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { externalError, printObstacles } from './account-findings.ts';
import type { UserEntry } from './entries.ts';
import {
  closedHomeOf,
  type FormerFiles,
  findFormerFiles,
  homeTimeout,
  listRetirements,
  printClosedHome,
  printFormerFiles,
  retireFiles,
} from './former-user.ts';
import { describeKeptFiles, findFilesOf, printOwnGroups } from './group-files.ts';
import { loginFix } from './lockout.ts';
import { checkLocalName } from './names.ts';
import { refuseUntrusted } from './user.ts';
import type { UserState } from './user-plan.ts';
import { type UserQuery, userProbe } from './user-probe.ts';

export interface UserAbsentOptions {
  /** Also removes the home directory and the mail spool. By default, a home in /home is closed: root, 0700. */
  readonly removeHome?: boolean;
  /**
   * Ends the user's sessions and processes. With `false`, the expired account stays until they have ended. By default,
   * the host fails if they outlast the run.
   */
  readonly endProcesses?: boolean;
}

/**
 * Removes a local user, and the group of the same name if it has no other members. The account first expires and leaves
 * its groups, so its access ends even if it cannot be removed yet. This run's login user is refused.
 * @example
 * ```ts
 * await ensure(userAbsent('ada', { removeHome: true, endProcesses: true }));
 * ```
 */
export function userAbsent(
  name: string,
  { removeHome = false, endProcesses }: UserAbsentOptions = {},
): Resource<UserState> {
  checkLocalName(`userAbsent ${name}`, name);
  if (name === 'root') throw badInput('userAbsent root: this user cannot be removed', { fix: 'check the name' });
  // A failure would stop the host before the access of the next user has ended.
  const isBusy = (state: UserState): boolean => endProcesses !== true && processesOf(state).length > 0;
  const isDeferred = (state: UserState, prior: RunProgress): boolean => isBusy(state) || isUnplanned(state, prior);
  const self: Resource<UserState> = {
    ...kindWithTraits('userAbsent', { absentSubjects: [userSubject(name)], finishesLater: true }),
    id: name,
    needsRoot: onlyRootCan('manage users'),
    probe: {
      ...userProbe(removalQuery(name), (found, state) => [
        ...(hasLostAccess(name, state) ? [describeDeferral(name, isBusy(state), endProcesses === false)] : []),
        ...withId('home-kept', removeHome && state.entry === undefined ? describeOrphanedHome(name, found) : []),
      ]),
      notifies: (state, prior) => state.entry !== undefined && !isDeferred(state, prior),
    },
    diff(state, prior: RunProgress) {
      const { entry, hasHome } = state;
      const retirements = listRetirements(formerFilesOf(state, removeHome));
      if (entry === undefined) return retirements;
      const isExpired = hasLostAccess(name, state);
      // The last process may end right after the account has expired. The next run then removes it.
      if (isExpired && prior.changed(self)) return [];

      const removals = [
        ...(endProcesses === true && processesOf(state).length > 0 ? [{ path: 'end its processes' }] : []),
        { path: removalPath(entry) },
        ...(takesGroup(state) ? [{ path: `remove group (gid ${entry.gid})`, isDetail: true }] : []),
        ...(removeHome && hasHome ? [{ path: `remove ${entry.home} and its contents` }] : []),
        ...retirements.map((change) => ({ ...change, isDetail: true })),
      ];
      if (!isDeferred(state, prior)) return removals;

      // The processes may end before the real run gets here, so a prediction lists the most that it can do.
      if (!isExpired) return [{ path: expiryPath }, ...(prior.check === true ? removals : [])];
      const mayEnd = prior.check === true && prior.hasChangedHost?.() === true;
      return mayEnd
        ? removals.map((change) => ({ ...change, isDetail: true, dependsOn: 'the end of its processes' }))
        : [];
    },
    refuse: (state) =>
      state.login.user === name
        ? refused(`this run logs in as ${name}`, { fix: loginFix })
        : externalError('passwd', [name], findingsOf(state)),
    async apply(host, state, prior) {
      const { entry, hasHome } = state;
      if (entry === undefined) return retireFiles(host, name, formerFilesOf(state, removeHome));
      // Unlike a locked password, an expired account also ends logins by key, sudo and cron jobs.
      await host.run(sh`usermod -e 1 -G '' -- ${name}`, { what: `expire ${name}` });
      if (isDeferred(state, prior)) return;
      if (endProcesses === true) await host.run(killProcesses(name), { what: `end the processes of ${name}` });
      // Once the account is gone, a killed run could no longer find its home.
      await retireFiles(host, name, formerFilesOf(state, removeHome));
      await removeAccount(host, entry, { removeHome, hasHome });
      if (!removeHome && findingsOf(state).includes('kept-home')) noteKeptHome(host, entry);
      if (takesGroup(state)) await noteGroupFiles(host, entry);
    },
    evidence: evidenceOf({ absent: name }),
    manages: settingsOf(`user ${name}`, { state: 'absent' }),
  };
  return self;
}

/** `removeHome` needs the account. */
const formerFilesOf = (state: UserState, removeHome: boolean): FormerFiles =>
  findFormerFiles(findingsOf(state), removeHome && state.entry !== undefined);

/** What the removal of a user needs to know. */
export const removalQuery = (name: string): UserQuery => ({
  name,
  tables: [printObstacles, printOwnGroups],
  own: lines(
    printFormerFiles(name),
    printClosedHome(name),
    defineListProcesses(name),
    sh`for pid in $(list_processes); do echo "process $pid"; done`,
  ),
});

/** Plans contain these texts. */
export const expiryPath = 'expire the account and remove it from its groups (it has running processes)';
const removalPath = ({ uid }: UserEntry): string => `remove user (uid ${uid})`;

/** Whether the run applies a plan that leaves the account expired, as those of 0.17 and 0.18 can. */
function isUnplanned(state: UserState, { listPlanned }: RunProgress): boolean {
  const { entry } = state;
  const planned = listPlanned?.();
  if (entry === undefined || planned === undefined || planned.includes(removalPath(entry))) return false;
  return planned.includes(expiryPath) || hasLostAccess(entry.name, state);
}

const processesOf = (state: UserState): readonly string[] => findingsAfter('process', findingsOf(state));

/** Whether the removal of the user also removes the group of that name. */
export const takesGroup = (state: UserState): boolean => findingsAfter('own-group', findingsOf(state)).length > 0;

const hasLostAccess = (name: string, state: UserState): boolean =>
  findingsOf(state).includes('expired') && !state.groups.some(({ members }) => members.includes(name));

function describeDeferral(name: string, isBusy: boolean, mayStay: boolean): Remark {
  const [message, fix] = isBusy
    ? [
        `${name} can no longer log in, but open sessions and processes keep running, and the account stays until a run after their end`,
        `to end them, set endProcesses: true${mayStay ? '' : '; to wait for them, set endProcesses: false'}`,
      ]
    : [`${name} can no longer log in, but the account stays until the next run`, 'run again'];
  return mayStay ? { id: 'user-not-removed', text: `${message}; ${fix}` } : fault('user-not-removed', { message, fix });
}

function describeOrphanedHome(name: string, findings: readonly string[]): readonly string[] {
  const home = closedHomeOf(findings) ?? (findings.includes('kept-home') ? `/home/${name}` : undefined);
  if (home === undefined) return [];
  return [`${home} stays, because removeHome needs the account, which is already gone; remove it with absent()`];
}

function noteKeptHome(host: Writer, { name, home, uid }: UserEntry): void {
  host.note?.(
    `the home of ${name}, ${home}, stays, and the next user with uid ${uid} will own it; give it to root with attributes(), or remove it with absent()`,
    'home-kept',
  );
}

/** The home is closed, or has a note of its own. */
async function noteGroupFiles(host: Writer, { name, gid, home }: UserEntry): Promise<void> {
  const found = await host.run(findFilesOf(sh`${gid}`, sh`-path ${home}`), { what: `find the files of ${name}` });
  const paths = nonEmptyLines(found.stdout.toString());
  if (paths.length > 0) host.note?.(describeKeptFiles(`the group ${name}`, gid, paths), 'group-files-kept');
}

/**
 * Defines `list_processes`, which prints the user's pids. Like userdel, it skips those with another root directory: in a
 * container, the uid is somebody else's. It prints none if another account has the same uid.
 */
const defineListProcesses = (name: string): Script => sh`list_processes() (
  uid=$(id -u -- ${name}) && root=$(stat -L -c %d:%i /) || exit 0
  [ "$(cut -d : -f 3 /etc/passwd | grep -cxF "$uid")" = 1 ] && cd /proc || exit 0
  grep -ls "^Uid:[[:space:]]*\${uid}[[:space:]]" [0-9]*/status | while IFS=/ read -r pid _; do
    [ "$(stat -L -c %d:%i "$pid/root" 2>/dev/null)" != "$root" ] || echo "$pid"
  done
)`;

/** If a process survives this, userdel reports it. */
const killProcesses = (name: string): Script => sh`${defineListProcesses(name)}
is_idle() { [ -z "$(list_processes)" ]; }
signal() { for pid in $(list_processes); do kill -s "$1" "$pid" 2>/dev/null; done; }
is_idle && exit
{ loginctl disable-linger -- ${name}; loginctl terminate-user -- ${name}; } 2>/dev/null
signal TERM
${poll(sh`is_idle`, { seconds: 5, every: 0.2 })} || ${poll(sh`{ signal KILL; is_idle; }`, { seconds: 5, every: 0.2 })} || :`;

async function removeAccount(
  host: Writer,
  entry: UserEntry,
  { removeHome, hasHome }: { readonly removeHome: boolean; readonly hasHome: boolean },
): Promise<void> {
  const { name } = entry;
  const script = lines(
    removeHome && hasHome ? checkRemovable(entry) : sh``,
    sh`userdel ${removeHome ? ['-r'] : []} -- ${name}`,
  );
  await runWithExitCodes(host, script, removalErrors(entry), {
    what: `userdel ${name}`,
    timeout: homeTimeout,
  });
}

/** userdel checks the home only after it has decided to remove the user, and it deletes the contents of mounts. */
const checkRemovable = ({ home, uid }: UserEntry): Script => sh`
${defineSafePath()}
${removal}
${refuseUntrusted(home)}
[ ! -h ${home} ] && [ "$(stat -c %u ${home})" = ${uid} ] || exit 68
[ "$(cut -d : -f 6 /etc/passwd | grep -cxF -- ${home})" -le 1 ] || exit 68
unmounted ${home} || exit`;

function removalErrors({ name, home }: UserEntry): ExitCodeErrors {
  const causes: ExitCodeErrors = {
    ...safePathErrors(home),
    8: { message: `${name} has running processes`, fix: `stop the service that starts them (ps -fu ${name})` },
    68: { message: `${home} is a symlink, or does not belong to ${name} alone`, fix: 'remove removeHome' },
    69: { message: `there is a mount at or below ${home}`, fix: 'unmount it first' },
  };
  const result = 'the account has expired, but was not removed';
  return Object.fromEntries(
    Object.entries(causes).map(([code, cause]) => [
      code,
      { ...cause, message: `${cause.message}; ${result}`, touched: true },
    ]),
  );
}
