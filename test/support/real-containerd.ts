import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import { requireTier } from './require-tier.ts';
import { tempDir } from './resource-harness.ts';

const cache = resolve(import.meta.dirname, '../../node_modules/.cache/konverge-test');

/**
 * Returns the directory of Debian's containerd and ctr (1.6 in Debian 12). Unpacks the package if it is not installed.
 */
export function containerdBinDir(): string {
  requireTier('servers', 'containerd');
  if (existsSync('/usr/bin/containerd')) return '/usr/bin';
  const target = join(cache, 'containerd');
  if (!existsSync(target)) unpackInto(target);
  return join(target, 'usr/bin');
}

function unpackInto(target: string): void {
  mkdirSync(cache, { recursive: true });
  const scratch = mkdtempSync(join(cache, 'unpacking-'));
  try {
    const download = () => spawnSync('apt-get', ['-qq', 'download', 'containerd'], { cwd: scratch });
    // A fresh container has no package lists yet.
    if (download().status !== 0) {
      execFileSync('apt-get', ['-qq', 'update'], { stdio: 'ignore' });
      if (download().status !== 0) throw new Error("this test needs Debian's package containerd: apt-get install it");
    }
    const [deb = ''] = readdirSync(scratch);
    execFileSync('dpkg-deb', ['-x', join(scratch, deb), join(scratch, 'containerd')]);
    try {
      renameSync(join(scratch, 'containerd'), target);
    } catch (error) {
      // Another test file was faster.
      if (!existsSync(target)) throw error;
    }
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Returns the output of `containerd config dump` for this file. @throws if containerd rejects the file */
export async function dumpContainerdConfig(config: string): Promise<string> {
  const file = join(await tempDir(), 'config.toml');
  writeFileSync(file, config);
  const { status, stdout, stderr } = spawnSync(join(containerdBinDir(), 'containerd'), ['-c', file, 'config', 'dump']);
  if (status !== 0) throw new Error(stderr.toString());
  return stdout.toString();
}

/** Starts containerd with this configuration and returns a function that runs `ctr` against it. */
export async function startContainerd(config: string): Promise<(...args: readonly string[]) => Promise<string>> {
  const folder = await tempDir();
  writeFileSync(join(folder, 'config.toml'), config);
  const socket = join(folder, 'socket');
  const pathArgs = ['--root', join(folder, 'root'), '--state', join(folder, 'state'), '--address', socket];
  const child = spawn(join(containerdBinDir(), 'containerd'), ['-c', join(folder, 'config.toml'), ...pathArgs], {
    stdio: 'ignore',
  });
  const ended = new Promise((done) => child.once('exit', done));
  onTestFinished(async () => {
    child.kill();
    await ended;
  });
  for (let tries = 0; tries < 100 && !existsSync(socket); tries += 1) await setTimeout(50);
  return (...args) => runCommand(join(containerdBinDir(), 'ctr'), ['--address', socket, ...args]);
}

// Asynchronous, because the stub registries that containerd contacts may run in this process.
function runCommand(program: string, args: readonly string[]): Promise<string> {
  return new Promise((done, fail) => {
    const child = spawn(program, args);
    const chunks: Buffer[] = [];
    child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => chunks.push(chunk));
    child.once('error', fail);
    child.once('close', () => done(Buffer.concat(chunks).toString()));
  });
}
