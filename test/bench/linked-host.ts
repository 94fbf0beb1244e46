// A lab host behind a slow link, with a count of its processes.
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { lab, ssh } from '../e2e/site.ts';
import { hostKeyFiles, sshArguments } from '../lab/identity.ts';
import { type ContainerName, getHost, keyPath } from '../lab/layout.ts';
import { freePort } from '../support/sshd.ts';
import { startDelayProxy } from './fleet/delay.ts';
import type { Login } from './start/programs.ts';

export interface LinkedHost {
  /** It leads through the slow link. */
  readonly login: Login;
  /** Returns a function that tells how many processes and threads the host has started since this call. */
  countProcesses(): Promise<() => Promise<number>>;
  /** Powers the host off. */
  stop(): void;
}

/** Process ids start again at this number; see RESERVED_PIDS in Linux's kernel/pid.c. */
const firstReusedPid = 300;

/** For each line of input, it prints the newest process id without starting a process; see /proc/loadavg in proc(5). */
const printNewestPids = 'while read -r _; do read -r _ _ _ _ pid </proc/loadavg; echo "$pid"; done';

export async function linkHost(work: string, name: ContainerName, roundTripMs: number): Promise<LinkedHost> {
  const port = await freePort();
  const link = await startDelayProxy(getHost(name).port, port - getHost(name).port, roundTripMs);
  const knownHosts = join(work, `known_hosts.${name}`);
  writeFileSync(knownHosts, `[127.0.0.1]:${port} ${readFileSync(hostKeyFiles(name)[1] ?? '', 'utf8')}`);

  const pidCount = Number(ssh(name, 'cat /proc/sys/kernel/pid_max')) - firstReusedPid;
  const counter = spawn('ssh', [...sshArguments(name), printNewestPids], { stdio: ['pipe', 'pipe', 'inherit'] });
  const pids = createInterface(counter.stdout)[Symbol.asyncIterator]();
  let [newest, total] = [0, 0];
  async function readTotal(): Promise<number> {
    counter.stdin.write('\n');
    const { done, value } = await pids.next();
    if (done === true) throw new Error(`lost the connection to ${name}`);
    total += (Number(value) - newest + pidCount) % pidCount;
    newest = Number(value);
    return total;
  }
  // A long run uses each id more than once.
  const timer = setInterval(() => void readTotal(), 2000);

  return {
    login: { port, key: keyPath, knownHosts },
    async countProcesses() {
      const before = await readTotal();
      return async () => (await readTotal()) - before;
    },
    stop() {
      clearInterval(timer);
      counter.kill();
      link.close().unref();
      lab('stop', name);
    },
  };
}
