import { existsSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { findPids } from './sshd.ts';
import type { RunningPlaybook, ThreeHosts } from './three-hosts.ts';

/** Waits until the role `slow` is sleeping on all three hosts. */
export async function waitForSlowRole(three: ThreeHosts, run: RunningPlaybook): Promise<void> {
  let pids: readonly number[] = [];
  for (let tries = 0; tries < 800 && pids.length < 3 && run.child.exitCode === null; tries++) {
    await sleep(25);
    pids = findPids(three.sleepCommand);
  }
  expect(pids).toHaveLength(3);
}

/** Keeps waking the role `slow` until the run has ended. */
export async function wakeUntilDone<T>(three: ThreeHosts, ended: Promise<T>): Promise<T> {
  const timer = setInterval(() => three.wake(), 100);
  try {
    return await ended;
  } finally {
    clearInterval(timer);
  }
}

/** Sends SIGINT and waits until it is handled, because the kernel merges two pending signals into one. */
export const pressCtrlC = (run: RunningPlaybook): Promise<void> => signal(run, 'SIGINT');

/** Sends a signal and waits until it is handled. */
export async function signal({ child }: RunningPlaybook, name: 'SIGINT' | 'SIGHUP'): Promise<void> {
  child.kill(name);
  const state = (): string => readStatus(child.pid ?? 0);
  await expect.poll(() => isPending(state(), constants.signals[name]), { interval: 5, timeout: 20_000 }).toBe(false);
  await sleep(20);
  // The process is idle again.
  await expect.poll(state, { interval: 5, timeout: 20_000 }).toMatch(/^State:\s*S|^$/m);
}

/** Reads the process status (proc(5)), or returns an empty string if the process has exited. */
function readStatus(pid: number): string {
  return existsSync(`/proc/${pid}`) ? readFileSync(`/proc/${pid}/status`, 'latin1') : '';
}

function isPending(status: string, number: number): boolean {
  const masks = [...status.matchAll(/^(?:Sig|Shd)Pnd:\s*([0-9a-f]+)$/gm)].map(([, mask]) => BigInt(`0x${mask ?? 0}`));
  return masks.some((mask) => (mask & (1n << BigInt(number - 1))) !== 0n);
}

/** Returns `HOST ROLE` for each role that started, from `--json` output. */
export const startedRoles = (stdout: string): readonly string[] =>
  [...stdout.matchAll(/"type":"role-start","host":"(\w+)","play":"[^"]*","role":"(\w+)"/g)]
    .map(([, host, role]) => `${host} ${role}`)
    .toSorted();

/** Returns `HOST TEXT` for each `--resume` note. */
export const resumeNotes = (stdout: string): readonly string[] =>
  [...stdout.matchAll(/"type":"note","host":"(\w+)","role":"resume","text":"([^"]*)"/g)]
    .map(([, host, text]) => `${host} ${text}`)
    .toSorted();

/** Returns the number of skipped roles per host, from the recap. */
export const skippedCounts = (stdout: string): readonly number[] =>
  [...(stdout.split('"type":"run-end"')[1] ?? '').matchAll(/"skipped":(\d+)/g)].map(([, count]) => Number(count));
