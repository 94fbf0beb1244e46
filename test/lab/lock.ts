import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { logProgress } from './artefact.ts';
import { cacheDir } from './layout.ts';

const path = join(cacheDir, 'lock');

/** Serializes the commands that change the lab, of which a machine has only one. Takes over a stale lock. */
export async function withLock<T>(run: () => Promise<T>): Promise<T> {
  mkdirSync(cacheDir, { recursive: true });
  for (let logged = false; !tryAcquire(); logged = true) {
    if (!logged) logProgress(`waiting for process ${readOwnerPid()}, which is changing the lab`);
    await sleep(500);
  }
  try {
    return await run();
  } finally {
    rmSync(path, { force: true });
  }
}

function tryAcquire(): boolean {
  try {
    writeFileSync(path, String(process.pid), { flag: 'wx' });
    return true;
  } catch {
    const pid = readOwnerPid();
    // The pid is 0 if the owner has created the file but not yet written to it.
    if (pid !== 0 && !isAlive(pid)) rmSync(path, { force: true });
    return false;
  }
}

function readOwnerPid(): number {
  try {
    return Number(readFileSync(path, 'utf8'));
  } catch {
    return 0;
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}
