import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { cgroupOf } from '../lab/containers.ts';
import type { ContainerName } from '../lab/layout.ts';

/**
 * Separates the CPU time of a command from that of the idle cluster, with the hosts' cgroups. The controller and the SSH
 * sessions work only for the command, so they count in full. The other processes also work without it, so their idle rate
 * is measured just before, and subtracted.
 */

/** In seconds. */
export interface CpuTime {
  /** The command's process and its children. */
  readonly controller: number;
  /** sshd and everything that runs in a login session, on all hosts. */
  readonly sessions: number;
  /** The pods of the control-plane node, above all the API server and etcd. */
  readonly controlPlane: number;
  /** Everything else on the hosts, such as systemd and the kubelets. In a large cluster, their idle time varies by more than a command adds. */
  readonly daemons: number;
}

const sum = (all: readonly number[]): number => all.reduce((total, each) => total + each, 0);

/** Includes the processes and child cgroups that have ended. A slice exists only after its first use. */
export function cgroupSeconds(...path: readonly string[]): number {
  const file = join(...path, 'cpu.stat');
  return existsSync(file) ? Number(/^usage_usec (\d+)/.exec(readFileSync(file, 'utf8'))?.[1]) / 1e6 : 0;
}

/** Returns the CPU time of this process's children that have ended: `cutime` and `cstime` of proc_pid_stat(5). */
export function childSeconds(): number {
  const fromState = readFileSync('/proc/self/stat', 'utf8').replace(/^.*\) /, '');
  return sum(fromState.split(' ').slice(13, 15).map(Number)) / 100;
}

function readCounters(controlPlaneCgroup: string, cgroups: readonly string[]): CpuTime {
  const onAllHosts = (path: string): number => sum(cgroups.map((cgroup) => cgroupSeconds(cgroup, path)));
  const sessions = sum(['user.slice', 'system.slice/ssh.service', 'system.slice/sshd.service'].map(onAllHosts));
  const controlPlane = cgroupSeconds(controlPlaneCgroup, 'kubepods.slice');
  return { controller: childSeconds(), sessions, controlPlane, daemons: onAllHosts('.') - sessions - controlPlane };
}

/** Returns a function that reads the CPU time so far. */
export async function openCpuCounters(
  controlPlane: ContainerName,
  others: readonly ContainerName[],
): Promise<() => CpuTime> {
  const controlPlaneCgroup = await cgroupOf(controlPlane);
  const cgroups = [controlPlaneCgroup, ...(await Promise.all(others.map(cgroupOf)))];
  const missing = cgroups.find((cgroup) => cgroupSeconds(cgroup) === 0);
  if (missing !== undefined)
    throw new Error(`${missing} has no CPU time: the benchmark needs the unified cgroup hierarchy`);
  return () => readCounters(controlPlaneCgroup, cgroups);
}

/** Measures a command that runs as a child process. `idle` is the number of cores that the hosts used before it. */
export async function measureCpu(
  controlPlane: ContainerName,
  workers: readonly ContainerName[],
  command: () => unknown,
): Promise<CpuTime & { readonly seconds: number; readonly idle: number }> {
  const readCpu = await openCpuCounters(controlPlane, workers);
  const read = () => ({ ...readCpu(), at: performance.now() / 1000 });
  // systemd stops the user manager 10 s after the last session has closed.
  await sleep(12_000);
  const idleFrom = read();
  await sleep(20_000);
  const before = read();
  await command();
  const after = read();
  const seconds = after.at - before.at;
  const idleRate = (part: keyof CpuTime): number => (before[part] - idleFrom[part]) / (before.at - idleFrom.at);
  const aboveIdle = (part: keyof CpuTime): number => after[part] - before[part] - idleRate(part) * seconds;
  return {
    seconds,
    controller: after.controller - before.controller,
    sessions: after.sessions - before.sessions,
    controlPlane: aboveIdle('controlPlane'),
    daemons: aboveIdle('daemons'),
    idle: idleRate('controlPlane') + idleRate('daemons'),
  };
}
