import { hash } from 'node:crypto';
import { posix } from 'node:path';
import { getOwn } from '../core/objects.ts';
import type { GroupInfo, UserEntry } from '../resources/accounts/entries.ts';
import type { OsFamily } from '../resources/facts/facts.ts';

/** What a fake host has before a run. Whatever is not listed is missing, except the user and group root. */
export interface HostState {
  /** Default: `debian`. */
  readonly family?: OsFamily;
  /** The installed packages, as names or with their versions. */
  readonly packages?: readonly string[] | Readonly<Record<string, string>>;
  /** By absolute path. A string is the content of a file. Parent directories are implied. */
  readonly files?: Readonly<Record<string, string | FileDescription>>;
  readonly users?: Readonly<Record<string, UserDescription>>;
  readonly groups?: Readonly<Record<string, { readonly gid?: number }>>;
  /** The installed systemd units. `.service` may be left out. */
  readonly units?: Readonly<Record<string, UnitDescription>>;
  /**
   * Whether the check of a `command`, `output`, `waitFor` or `reboot` passes, by the resource's id. By default, commands
   * have yet to run and the conditions of waits hold. A wait whose check does not pass times out.
   */
  readonly checks?: Readonly<Record<string, boolean>>;
  readonly unreachable?: boolean;
}

/** A regular file, unless `directory` or `symlink` is set. Default: root's, with mode 0644 or 0755. */
export interface FileDescription {
  readonly content?: string;
  /** Stands in for the content, as of a download. */
  readonly sha256?: string;
  readonly directory?: boolean;
  /** The target of a symlink. */
  readonly symlink?: string;
  readonly mode?: number;
  readonly owner?: string;
  readonly group?: string;
}

/** The user gets a home, and the groups that it names exist. */
export interface UserDescription {
  readonly uid?: number | undefined;
  /** The primary group. Default: one with the user's name. */
  readonly group?: string;
  readonly groups?: readonly string[];
  readonly home?: string | undefined;
  readonly shell?: string;
  readonly comment?: string;
  /** The password field of shadow(5). Default: `!`. */
  readonly passwordHash?: string;
}

export interface UnitDescription {
  readonly enabled?: boolean;
  readonly running?: boolean;
  readonly masked?: boolean;
}

export interface FakeNode {
  readonly type: 'file' | 'directory' | 'symlink';
  /** The content of a file, or the target of a symlink. */
  readonly content: string;
  readonly sha256: string;
  readonly mode: number;
  readonly owner: string;
  readonly group: string;
  readonly uid: number;
  readonly gid: number;
}

export interface FakeUser extends UserEntry {
  readonly passwordHash: string;
}

const firstId = 1000;
/** The kernel gives up after as many links (path_resolution(7)). */
const maxLinks = 40;

/** A described host during one run. It learns the files, packages and accounts that the run creates. */
export class FakeMachine {
  readonly state: HostState;
  readonly packages: Map<string, string>;
  readonly users: FakeUser[] = [];
  readonly groups: (GroupInfo & { readonly members: string[] })[] = [];
  readonly #files = new Map<string, FileDescription>([['/', { directory: true }]]);

  constructor(state: HostState) {
    const { packages = [], files = {}, users = {}, groups = {} } = state;
    this.state = state;
    this.packages = new Map(
      Array.isArray(packages) ? packages.map((name) => [name, '1.0-1']) : Object.entries(packages),
    );
    for (const [name, { gid }] of Object.entries({ root: { gid: 0 }, ...groups })) this.addGroup(name, gid);
    const root = { uid: 0, home: '/root', shell: '/bin/bash', ...users['root'] };
    for (const [name, user] of Object.entries({ ...users, root })) this.addUser(name, user);
    for (const [path, file] of Object.entries(files))
      this.put(path, typeof file === 'string' ? { content: file } : file);
  }

  addGroup(name: string, gid?: number): GroupInfo & { readonly members: string[] } {
    const existing = this.groups.find((group) => group.name === name);
    if (existing !== undefined) return existing;
    const group = { name, gid: gid ?? nextId(this.groups.map((other) => other.gid)), members: [] };
    this.groups.push(group);
    return group;
  }

  addUser(name: string, description: UserDescription): void {
    if (this.user(name) !== undefined) return;
    const {
      group = name,
      groups = [],
      home = `/home/${name}`,
      shell = '/bin/sh',
      comment = '',
      passwordHash = '!',
    } = description;
    const uid = description.uid ?? nextId(this.users.map((user) => user.uid));
    this.users.push({ name, uid, gid: this.addGroup(group).gid, home, shell, comment, passwordHash });
    for (const other of groups) this.addGroup(other).members.push(name);
    if (!this.#files.has(home)) this.put(home, { directory: true, owner: name, group });
  }

  /** Adds to the description of a path. @throws if it is not absolute */
  put(path: string, description: FileDescription): void {
    if (!path.startsWith('/')) throw new Error(`the path of a described file must be absolute: ${path}`);
    const normalized = posix.resolve(path);
    const parent = posix.dirname(normalized);
    if (!this.#files.has(parent)) this.put(parent, { directory: true });
    const { sha256: _, symlink: __, ...kept } = this.#files.get(normalized) ?? {};
    this.#files.set(normalized, { ...kept, ...description });
  }

  /** Removes a path with all that is below it. */
  remove(path: string): void {
    const normalized = posix.resolve(path);
    for (const name of this.list(normalized)) this.#files.delete(`${normalized}/${name}`);
    this.#files.delete(normalized);
  }

  /** Looks up a name or an id. */
  user(key: string): FakeUser | undefined {
    return this.users.find(({ name, uid }) => name === key || `${uid}` === key);
  }

  group(key: string): GroupInfo | undefined {
    return this.groups.find(({ name, gid }) => name === key || `${gid}` === key);
  }

  /** A unit is also installed if its file is described. */
  unit(name: string): UnitDescription | undefined {
    const { units = {} } = this.state;
    const full = /\.(service|socket|timer|mount|automount|path|slice|target|swap)$/.test(name)
      ? name
      : `${name}.service`;
    const described = getOwn(units, full) ?? getOwn(units, full.replace(/\.service$/, ''));
    return described ?? (this.#files.has(`/etc/systemd/system/${full}`) ? {} : undefined);
  }

  /** With `follow`, a dangling symlink is missing. */
  node(path: string, follow = false, links = 0): FakeNode | undefined {
    const description = this.#files.get(path);
    if (description === undefined || links > maxLinks) return undefined;
    const { symlink, directory = false, content = symlink ?? '', owner = 'root', group = 'root' } = description;
    if (follow && symlink !== undefined) return this.node(posix.resolve(posix.dirname(path), symlink), true, links + 1);
    const type = directory ? 'directory' : 'file';
    return {
      type: symlink === undefined ? type : 'symlink',
      content,
      sha256: description.sha256 ?? hash('sha256', content),
      mode: description.mode ?? (directory ? 0o755 : 0o644),
      owner,
      group,
      uid: this.user(owner)?.uid ?? unknownId(owner),
      gid: this.group(group)?.gid ?? unknownId(group),
    };
  }

  /** Lists the paths below a directory, relative to it. */
  list(directory: string): readonly string[] {
    const prefix = directory === '/' ? '/' : `${directory}/`;
    return [...this.#files.keys()]
      .filter((path) => path !== '/' && path.startsWith(prefix))
      .map((path) => path.slice(prefix.length));
  }
}

const nextId = (taken: readonly number[]): number => Math.max(firstId - 1, ...taken) + 1;

/** An owner that is not among the users has the id of `nobody`, unless it is a number. */
const unknownId = (name: string): number => (/^\d+$/.test(name) ? Number(name) : 65534);
