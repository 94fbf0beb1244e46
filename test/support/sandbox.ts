import { existsSync } from 'node:fs';
import { chmod, lstat, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { startHolder } from './mount-namespace.ts';
import { requireTier } from './require-tier.ts';
import type { RunEnvironment } from './resource-harness.ts';

/**
 * A private mount namespace for one test, in which /etc and /var/lib are writable overlays of the real directories. It
 * is removed when the test finishes.
 */
export interface Sandbox {
  readonly environment: RunEnvironment;
  /** Writes a file in the sandbox. A symlink at the path is replaced. */
  put(path: string, content: string, mode?: number): Promise<void>;
  /** Reads a file, or returns undefined if it was not written in the sandbox. */
  get(path: string): Promise<string | undefined>;
  /** Puts a stub for a command such as `systemctl` first on PATH. */
  stub(name: string, script: string): Promise<void>;
  /** A directory for the state of stubs, available to them as `$MEMORY`. */
  readonly memory: string;
  /** Shuts the sandbox down early. Scripts can no longer run in it. */
  readonly end: () => void;
}

export interface SandboxOptions {
  /** Files to bind-mount, as a map from path to content. */
  readonly mounted?: Readonly<Record<string, string>>;
  /** Directories to replace with empty ones, such as `/proc/sys`. */
  readonly folders?: readonly string[];
  /** Additional directories to cover with a writable overlay. */
  readonly layers?: readonly string[];
  /** One of `folders` to mount read-only. */
  readonly readOnly?: string;
  /** Also creates a UTS namespace, for a private hostname. */
  readonly uts?: boolean;
}

/** Prefers tmpfs, because unmounting an overlay syncs its file system. */
async function createRoot(): Promise<string> {
  const root = await mkdtemp(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'konverge-test-'));
  onTestFinished(() => rm(root, { recursive: true, force: true, maxRetries: 5 }));
  return root;
}

export async function sandbox(options: SandboxOptions = {}): Promise<Sandbox> {
  requireTier('sandbox', 'a sandbox');
  const { mounted = {}, folders = [], layers = [], readOnly, uts = false } = options;
  const root = await createRoot();
  const upperPath = (path: string): string => join(root, 'upper', path);
  const memory = join(root, 'memory');
  const bin = join(root, 'bin');
  await Promise.all([memory, bin].map((dir) => mkdir(dir)));
  const mounts: string[] = [];
  for (const layer of ['/etc', '/var/lib', ...layers]) {
    await mkdir(upperPath(layer), { recursive: true });
    await mkdir(join(root, 'work', layer), { recursive: true });
    const mountOptions = `lowerdir=${layer},upperdir=${upperPath(layer)},workdir=${join(root, 'work', layer)}`;
    mounts.push(`mount -t overlay -o ${mountOptions} overlay ${layer}`);
  }
  for (const [path, content] of Object.entries(mounted)) {
    await mkdir(dirname(upperPath(path)), { recursive: true });
    await writeFile(join(memory, path.replaceAll('/', '_')), content);
    mounts.push(`mount --bind ${join(memory, path.replaceAll('/', '_'))} ${path}`);
  }
  for (const path of folders) {
    await mkdir(upperPath(path), { recursive: true });
    mounts.push(`mount --bind ${upperPath(path)} ${path}`);
  }
  if (readOnly !== undefined) mounts.push(`mount -o remount,bind,ro ${readOnly}`);
  const { pid, wrap, end } = await startHolder(mounts, uts);
  // The directories of a mounted overlay must not be modified directly, so go through the holder's mount namespace.
  const visiblePath = (path: string): string =>
    folders.some((dir) => path.startsWith(`${dir}/`)) ? upperPath(path) : `/proc/${pid}/root${path}`;
  return {
    memory,
    environment: { path: [bin], env: { MEMORY: memory }, wrap },
    end,
    async put(path, content, mode = 0o644) {
      await mkdir(dirname(visiblePath(path)), { recursive: true });
      // A symlink may point outside the overlays: /etc/os-release links to the real /usr/lib/os-release.
      const stats = await lstat(visiblePath(path)).catch(() => undefined);
      if (stats?.isSymbolicLink()) await rm(visiblePath(path));
      await writeFile(visiblePath(path), content);
      await chmod(visiblePath(path), mode);
    },
    async get(path) {
      const source = path in mounted ? join(memory, path.replaceAll('/', '_')) : upperPath(path);
      return readFile(source, 'utf8').catch(() => undefined);
    },
    async stub(name, script) {
      await writeFile(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    },
  };
}

/** The same sandbox, in which each wait ends after its first attempt. */
export const withoutWaits = (box: Sandbox): Sandbox => ({
  ...box,
  environment: { ...box.environment, wrap: [...(box.environment.wrap ?? []), 'env', 'KONVERGE_PATIENCE=0'] },
});
