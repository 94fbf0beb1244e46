import { existsSync, lstatSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** A secret to search for, in all its common encodings. */
export interface Canary {
  readonly name: string;
  readonly value: string;
}

/** Returns the canaries found in the bytes, each as `name (encoding)`. */
export function findCanaries(bytes: Buffer, canaries: readonly Canary[]): readonly string[] {
  const text = bytes.toString('latin1');
  return canaries.flatMap((canary) =>
    [...cachedEncodings(canary)].flatMap(([encoding, needle]) =>
      text.includes(needle) ? [`${canary.name} (${encoding})`] : [],
    ),
  );
}

/** Cached, because each canary is searched for thousands of times. */
const encodingCache = new WeakMap<Canary, ReadonlyMap<string, string>>();

function cachedEncodings(canary: Canary): ReadonlyMap<string, string> {
  const cache = encodingCache.get(canary) ?? buildEncodings(canary.value);
  encodingCache.set(canary, cache);
  return cache;
}

/** Includes base64 at all three alignments, without the ends that depend on neighbouring bytes. */
function buildEncodings(value: string): ReadonlyMap<string, string> {
  const shifted = [0, 1, 2].map((shift) => {
    const text = Buffer.concat([Buffer.alloc(shift), Buffer.from(value)]).toString('base64');
    return [`base64 +${shift}`, text.slice(shift === 0 ? 0 : 4, -4)] as const;
  });
  const latin = (text: string): string => Buffer.from(text).toString('latin1');
  return new Map([
    ['raw', latin(value)],
    ['substring', latin(value.slice(4, -4))],
    ['URL', latin(encodeURIComponent(value))],
    ['JSON', latin(JSON.stringify(value).slice(1, -1))],
    ['HTML', latin(value.replaceAll('&', '&amp;').replaceAll('"', '&quot;').replaceAll("'", '&#39;'))],
    ...shifted,
  ]);
}

export interface LeakMonitor {
  /** Stops the monitor and returns its findings. */
  readonly stop: () => Promise<Findings>;
}

export interface Findings {
  /** For example `argv of 17 sudo …: plain (raw)`. */
  readonly leaks: readonly string[];
  /** The command lines seen below sshd. */
  readonly hostCommands: ReadonlySet<string>;
  readonly scans: number;
}

export interface MonitorOptions {
  /** Must not appear in any command line on the machine, or in any environment below sshd. */
  readonly canaries: readonly Canary[];
  /** The PID of sshd. It and its descendants count as the host. */
  readonly sshd: number;
  /** Files here that contain a canary must be private. A `scan-requested` file here is deleted after a full scan. */
  readonly folder: string;
}

/** The pause between scans, which leaves CPU time for the monitored processes. */
const pauseMs = 10;

/** Repeatedly scans the machine's processes and the host's files for canaries. */
export function startLeakMonitor(options: MonitorOptions): LeakMonitor {
  const leaks = new Set<string>();
  const hostCommands = new Set<string>();
  const cache: ProcessCache = new Map();
  const progress = { scans: 0, isStopped: false };
  const loop = (async () => {
    const requestFile = join(options.folder, 'scan-requested');
    for (; !progress.isStopped; progress.scans++) {
      const isRequested = existsSync(requestFile);
      for (const leak of scan(options, hostCommands, cache)) leaks.add(leak);
      if (isRequested) rmSync(requestFile);
      await sleep(pauseMs);
    }
  })();
  return {
    async stop() {
      progress.isStopped = true;
      await loop;
      return { leaks: [...leaks], hostCommands, scans: progress.scans };
    },
  };
}

/** Each process as of the last scan, so that an unchanged command line is not searched again. */
type ProcessCache = Map<number, { readonly argv: Buffer; readonly isOnHost: boolean | undefined }>;

function scan(
  { canaries, sshd, folder }: MonitorOptions,
  hostCommands: Set<string>,
  cache: ProcessCache,
): readonly string[] {
  const leaks: string[] = [];
  const pids = readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? [Number(name)] : []));
  const running = new Set(pids);
  for (const pid of cache.keys()) if (!running.has(pid)) cache.delete(pid);
  for (const pid of pids) {
    const before = cache.get(pid);
    const argv = readBytes(`/proc/${pid}/cmdline`);
    const describe = (what: string, found: readonly string[]) =>
      found.map((canary) => `${what} of ${pid} ${argv.toString('latin1', 0, 60).replaceAll('\0', ' ')}: ${canary}`);
    if (before?.argv.equals(argv) !== true) leaks.push(...describe('argv', findCanaries(argv, canaries)));
    const isOnHost = before?.isOnHost ?? isDescendant(sshd, pid);
    cache.set(pid, { argv, isOnHost });
    if (isOnHost !== true) continue;
    hostCommands.add(argv.toString('latin1').replaceAll('\0', ' ').trim());
    leaks.push(...describe('environment', findCanaries(readBytes(`/proc/${pid}/environ`), canaries)));
  }
  return [...leaks, ...findReadableLeaks(folder, canaries)];
}

/** Returns the files below the folder that contain a canary and are accessible to other users. */
export function findReadableLeaks(folder: string, canaries: readonly Canary[]): readonly string[] {
  return listFiles(folder).flatMap((file) => {
    const mode = readMode(file);
    if ((mode & 0o077) === 0) return [];
    const found = findCanaries(readBytes(file), canaries);
    return found.map((canary) => `${file} (mode ${mode.toString(8)}): ${canary}`);
  });
}

/** Lists the files below the folder without following links. */
export function listFiles(folder: string): readonly string[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return listFiles(path);
      return entry.isFile() ? [path] : [];
    });
  } catch {
    return [];
  }
}

function readBytes(file: string): Buffer {
  try {
    return readFileSync(file);
  } catch {
    // The file or process no longer exists.
    return Buffer.alloc(0);
  }
}

function readMode(file: string): number {
  try {
    return lstatSync(file).mode & 0o777;
  } catch {
    return 0;
  }
}

/** Whether the process is `top` or a descendant. Undefined if an ancestor has just exited. */
function isDescendant(top: number, pid: number): boolean | undefined {
  if (pid === top) return true;
  if (pid <= 1) return pid >= 0 ? false : undefined;
  return isDescendant(top, readParentPid(pid));
}

/** Returns the parent's PID, or -1 if the process has exited. */
function readParentPid(pid: number): number {
  const text = readBytes(`/proc/${pid}/stat`).toString('latin1');
  return text === '' ? -1 : Number(text.slice(text.lastIndexOf(')') + 2).split(' ')[1]);
}

export const isPrivate = (file: string): boolean => (statSync(file).mode & 0o777) === 0o600;
