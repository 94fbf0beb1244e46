// A host is this machine with a stack of overlay layers. Each step of a program writes to a new layer, so any number of
// runs can start from the same state, and a layer lists every path that its run has touched.

import { execFileSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const machineDirectories = ['/etc', '/var', '/usr', '/root'];
/** These start empty. The last one is a stub for the kernel's parameters. */
const emptyDirectories = ['/srv', '/run', '/proc/sys/vm'];
const directories = [...machineDirectories, ...emptyDirectories];

export interface Layers {
  /** The folder that takes the changes. */
  readonly layer: string;
  /** The layers of the earlier steps, top first. */
  readonly below: readonly string[];
  /** Becomes konverge's lock file. After an update its creation time counts, which a copy into a new layer would lose. */
  readonly lockFile?: string | undefined;
}

/** Calls `work` while the layers cover the directories in this process's mount namespace. */
export async function withLayers<T>({ layer: top, below, lockFile }: Layers, work: () => Promise<T>): Promise<T> {
  const entries = directories.map((directory) => {
    const [upper, scratch, empty] = [top, `${top}.work`, `${top}.empty`].map((folder) => join(folder, directory));
    for (const folder of [upper, scratch, empty]) mkdirSync(`${folder}`, { recursive: true });
    const bottom = machineDirectories.includes(directory) ? directory : empty;
    const lower = [...below.map((layer) => layer + directory), bottom].join(':');
    return `overlay ${directory} overlay lowerdir=${lower},upperdir=${upper},workdir=${scratch}\n`;
  });
  writeFileSync(`${top}.fstab`, entries.join(''));
  // Debian 13 mounts with fsconfig(2) by default, which limits `lowerdir` to 255 bytes.
  const env = { ...process.env, LIBMOUNT_FORCE_MOUNT2: 'always' };
  execFileSync('mount', ['--no-mtab', '--all', '--fstab', `${top}.fstab`], { env });
  try {
    // `mount --all` skips what it takes for mounted. A program must never write to the machine itself.
    const mounted = readFileSync('/proc/self/mounts', 'utf8');
    const missing = directories.filter((directory) => !mounted.includes(`upperdir=${top}${directory},`));
    if (missing.length > 0) throw new Error(`cannot mount an overlay on ${missing.join(', ')}`);
    if (lockFile !== undefined) bindFile(lockFile, '/run/konverge.lock');
    return await work();
  } finally {
    execFileSync('umount', ['--no-mtab', '--lazy', ...directories]);
  }
}

function bindFile(source: string, target: string): void {
  for (const path of [source, target]) writeFileSync(path, '', { flag: 'a' });
  execFileSync('mount', ['--no-mtab', '--bind', source, target]);
}

const ignored = [
  // konverge's own state. /run has its lock and the project's journals, and the state of the stubs.
  /^\/(var\/lib\/konverge|run)(\/|$)/,
  // Logs, caches and databases. Programs read what matters in them with `inspect`.
  /^\/var\/(log|cache|lib\/(apt|dpkg|dnf|rpm))(\/|$)/,
  /^\/root\/\.(cache|kube|rpmdb)(\/|$)/,
  /\/\.git\//,
  // The shadow tools keep the previous version of a file, which depends on the number of their calls.
  /^\/etc\/(g?shadow|passwd|group|sub[ug]id)-$/,
];

/** Describes each path in the layers as it is now. Call it while they are mounted. */
export function describePaths(layers: readonly string[]): ReadonlyMap<string, string> {
  const paths = layers.flatMap((layer) => directories.flatMap((directory) => listBelow(layer, directory)));
  return new Map(paths.toSorted().map((path) => [path, describe(path)]));
}

function listBelow(layer: string, directory: string): readonly string[] {
  return readdirSync(layer + directory, { withFileTypes: true }).flatMap((entry) => {
    const path = `${directory}/${entry.name}`;
    if (ignored.some((pattern) => pattern.test(path))) return [];
    return entry.isDirectory() ? [path, ...listBelow(layer, path)] : [path];
  });
}

/** Describes a path as it is in these layers, top first, or else on the machine. Call it while nothing is mounted. */
export const describeIn = (layers: readonly string[], path: string): string =>
  layers.map((layer) => layer + path).flatMap((copy) => (statsOf(copy) ? describe(copy) : []))[0] ?? describe(path);

/** The parent may be a file, or a deleted directory. */
const statsOf = (path: string) =>
  existsSync(join(path, '..') + '/') ? lstatSync(path, { throwIfNoEntry: false }) : undefined;

function describe(path: string): string {
  const stats = statsOf(path);
  // In a layer, a character device marks a deleted path.
  if (stats === undefined || stats.isCharacterDevice()) return 'absent';
  const attributes = `${(stats.mode & 0o7777).toString(8)} ${stats.uid}:${stats.gid}`;
  if (stats.isSymbolicLink()) return `symlink ${attributes} ${readlinkSync(path)}`;
  if (stats.isDirectory()) return `directory ${attributes}`;
  if (!stats.isFile()) return `other ${attributes}`;
  return `file ${attributes} links=${stats.nlink}\n${showBytes(readFileSync(path))}`;
}

/** Escapes all but printable ASCII and line feeds, so that a failure shows a carriage return or another encoding. */
const showBytes = (content: Buffer): string =>
  content
    .toString('latin1')
    .replaceAll(/[^\n -[\]-~]/g, (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`);
