import type { Change } from '../contract.ts';
import type { Ageing } from './ageing.ts';
import type { GroupInfo, UserEntry } from './entries.ts';
import type { Login } from './login.ts';
import type { PasswordOptions } from './password.ts';

/** An option that is not set takes the host's default for a new user, and is left as it is for an existing one. */
export interface UserOptions extends PasswordOptions {
  readonly uid?: number;
  /** The primary group, by name or id. Default for a new user: the group with the user's name, created if necessary. */
  readonly group?: string | number;
  /** Supplementary groups to add the user to. They must exist. */
  readonly groups?: readonly (string | number)[];
  /** Also removes the user from all local groups that are not in `groups`. */
  readonly exactGroups?: boolean;
  readonly home?: string;
  /** Creates a missing home from /etc/skel. Default: true, except for an existing system user without `home`. */
  readonly createHome?: boolean;
  /** Moves the contents of the old home when `home` changes. */
  readonly moveHome?: boolean;
  readonly shell?: string;
  /** The GECOS field, usually the full name. */
  readonly comment?: string;
  /** Takes a new user's id from the range for system accounts. */
  readonly system?: boolean;
  /** Password ageing, in days. */
  readonly ageing?: Ageing;
}

/** The changes to an account other than its password, and the commands that make them. */
export interface UserPlan {
  readonly changes: readonly Change[];
  /** The flags of useradd(8) for a new user, or else of usermod(8). */
  readonly flags: readonly (string | number)[];
  /** The groups that the user joins. */
  readonly joins: readonly string[];
  /** Whether a field of an existing entry in passwd(5) changes. */
  readonly changesEntry: boolean;
  /** The groups that the user leaves. */
  readonly leaves: readonly string[];
  /** The missing home of an existing user. */
  readonly missingHome: string | undefined;
}

/** The home that Debian Policy (9.2.3) reserves for users without one. */
const noHome = '/nonexistent';
/** UID_MIN of login.defs(5) on all supported systems. */
export const firstRegularUid = 1000;

export const readsShadow = ({ password, passwordHash, locked, ageing }: UserOptions): boolean =>
  (password ?? passwordHash ?? locked ?? ageing) !== undefined;

/** Lists the names or ids of the primary group and the supplementary ones. */
export const listGroupKeys = (name: string, { group, groups = [] }: UserOptions): readonly string[] =>
  [group ?? name, ...groups].map(String);

/** The home of a new user, on a host with the usual defaults. */
export const predictHome = (name: string, { home }: UserOptions): string => home ?? `/home/${name}`;

export const findGroup = ({ groups }: UserState, key: string | number): GroupInfo | undefined =>
  groups.find(({ name, gid }) => name === key || String(gid) === String(key));

const groupName = (state: UserState, key: string | number): string => findGroup(state, key)?.name ?? String(key);

/** A missing group is no error yet, because an earlier resource may create it. */
const describeGroup = (state: UserState, key: string | number): string =>
  findGroup(state, key)?.name ?? `${key} (does not exist yet)`;

/** The supplementary groups. The primary group is left out, because the user is in it anyway. */
const desiredGroups = (state: UserState, { groups = [] }: UserOptions, primary: string): readonly string[] =>
  [...new Set(groups.map((key) => groupName(state, key)))].filter((name) => name !== primary);

const flag = (name: string, value: string | number | undefined): readonly (string | number)[] =>
  value === undefined ? [] : [name, value];

export const planUser = (name: string, state: UserState, options: UserOptions): UserPlan =>
  state.entry === undefined ? planCreation(name, state, options) : planUpdate(state.entry, state, options);

function planCreation(name: string, state: UserState, options: UserOptions): UserPlan {
  const { uid, home, shell, comment, createHome = home !== noHome, system = false } = options;
  // Without -g, useradd fails if a group with the user's name exists.
  const primary = options.group ?? findGroup(state, name)?.name;
  const groups = desiredGroups(state, options, groupName(state, primary ?? name));
  const details = Object.entries({ uid, group: primary && describeGroup(state, primary), home, shell, comment })
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key} ${value}`);
  return {
    changes: [
      { path: system ? 'create system user' : 'create user', to: details.join(', ') || undefined },
      ...groups.map((group) => ({ path: `add to group ${describeGroup(state, group)}` })),
    ],
    flags: [
      ...flag('-u', uid),
      ...flag('-g', primary),
      ...flag('-G', groups.join(',') || undefined),
      ...flag('-d', home),
      ...flag('-s', shell),
      ...flag('-c', comment),
      createHome ? '-m' : '-M',
      ...(system ? ['-r'] : []),
    ],
    joins: groups,
    changesEntry: false,
    leaves: [],
    missingHome: undefined,
  };
}

function planUpdate(entry: UserEntry, state: UserState, options: UserOptions): UserPlan {
  const primary = options.group ?? entry.gid;
  const hasPrimary = String(findGroup(state, primary)?.gid ?? primary) === String(entry.gid);
  const fields = [
    { path: 'uid', name: '-u', from: entry.uid, to: options.uid },
    { path: 'group', name: '-g', from: groupName(state, entry.gid), to: hasPrimary ? undefined : primary },
    { path: 'home', name: '-d', from: entry.home, to: options.home },
    { path: 'shell', name: '-s', from: entry.shell, to: options.shell },
    { path: 'comment', name: '-c', from: entry.comment, to: options.comment },
  ].filter(({ from, to }) => to !== undefined && to !== from);
  const { joins, leaves, flags } = planGroups(entry, state, options, groupName(state, primary));
  const home = options.home ?? entry.home;
  const isMoved = home !== entry.home && options.moveHome === true && state.hasHome;
  const isMissing = home === entry.home ? !state.hasHome : !isMoved;
  const missingHome = isMissing && wantsHome(entry, options) ? home : undefined;
  return {
    changes: [
      ...fields.map(({ path, from, to }) => ({ path, from: `${from}` || undefined, to: `${to}` || undefined })),
      ...joins.map((group) => ({ path: `add to group ${describeGroup(state, group)}` })),
      ...leaves.map((group) => ({ path: `remove from group ${group}` })),
      ...(isMoved ? [{ path: `move the contents of ${entry.home}` }] : []),
      ...(missingHome === undefined
        ? []
        : [{ path: `create ${home}${home === entry.home ? '' : ' if it is missing'}` }]),
    ],
    flags: [...fields.flatMap(({ name, to }) => flag(name, to)), ...flags, ...(isMoved ? ['-m'] : [])],
    joins,
    changesEntry: fields.length > 0,
    leaves,
    missingHome,
  };
}

/** Packages give their users homes that do not exist, such as /var/www. Adding such a user to a group creates none. */
function wantsHome(entry: UserEntry, { home, createHome }: UserOptions): boolean {
  const path = home ?? entry.home;
  return (
    path.startsWith('/') && (createHome ?? (path !== noHome && (home !== undefined || entry.uid >= firstRegularUid)))
  );
}

function planGroups(
  { name }: UserEntry,
  state: UserState,
  options: UserOptions,
  primary: string,
): Pick<UserPlan, 'joins' | 'leaves' | 'flags'> {
  const current = [...new Set(state.groups.filter(({ members }) => members.includes(name)).map((group) => group.name))];
  const desired = desiredGroups(state, options, primary);
  const joins = desired.filter((group) => !current.includes(group));
  const leaves = current.filter(
    (group) => options.exactGroups === true && group !== primary && !desired.includes(group),
  );
  if (leaves.length > 0) return { joins, leaves, flags: ['-G', desired.join(',')] };
  return { joins, leaves, flags: joins.length > 0 ? ['-a', '-G', joins.join(',')] : [] };
}

export interface UserState {
  readonly login: Login;
  readonly entry: UserEntry | undefined;
  /** True if anything exists at the path of the entry's home. */
  readonly hasHome: boolean;
  /** The password field of shadow(5). It is `!`, as for a new account, unless the probe read another. */
  readonly password: string;
  readonly ageing: Ageing;
  /**
   * The groups that the probe asked for, from any NSS source, and the local ones that the user is in. Other groups and
   * other members may be missing.
   */
  readonly groups: readonly GroupInfo[];
}
