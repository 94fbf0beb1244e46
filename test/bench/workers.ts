// Benchmarks a cluster of one control-plane node and many workers in the lab. See test/README.md.
import { statfsSync } from 'node:fs';
import { freemem, loadavg } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { changed, expectSuccess, lab, labInventory, playbookArgs, runNode, type SiteRun } from '../e2e/site.ts';
import { runStatus } from '../e2e/status.ts';
import { withApiClient } from '../faults/api-client.ts';
import { removeHost, stopHost } from '../lab/containers.ts';
import { type ContainerName, cacheDir, extraNames, kubernetes, versionArgs } from '../lab/layout.ts';
import { withLock } from '../lab/lock.ts';
import { setup as buildPackage } from '../support/build-setup.ts';
import { measureCpu } from './cluster-cpu.ts';
import { median } from './comparison.ts';

const controlPlane = 'en99';
const maxWorkers = extraNames.length - 2;
const usage = `usage: npm run bench:workers -- WORKERS [OPTION…] [-- FLAG…]
WORKERS      an even number from 2 to ${maxWorkers}; ${controlPlane} and that many hosts from en10 on are wiped
--times N    the runs without changes at each size, of which the median counts (3)
--batch N    drain.batch for the upgrade (25%)
--minutes N  the limit of the whole benchmark (90)
--keep       leaves the hosts running; otherwise they are removed, or stopped after a failure
FLAG         is passed to site and upgrade`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    times: { type: 'string', default: '3' },
    batch: { type: 'string', default: '25%' },
    minutes: { type: 'string', default: '90' },
    keep: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});
const [count, ...flags] = positionals;
const positive = z.coerce.number().int().positive();
const numbers = z
  .object({ count: positive.multipleOf(2).max(maxWorkers), times: positive, minutes: positive })
  .safeParse({ ...values, count }).data;
if (values.help || numbers === undefined) {
  console.log(usage);
  process.exit(values.help ? 0 : 1);
}
const { times, minutes } = numbers;

const workers = extraNames.slice(0, numbers.count);
const hosts = [controlPlane, ...workers] as const;
const maxRatio = 2.2;
const onlyWarnings = 5;
/** All hosts share one disk. By default, the kubelets would evict pods and delete images once 85 % of it is used. */
const kubelet = {
  evictionHard: {
    'nodefs.available': '2Gi',
    'imagefs.available': '2Gi',
    'memory.available': '0%',
    'nodefs.inodesFree': '0%',
    'imagefs.inodesFree': '0%',
  },
  imageGCHighThresholdPercent: 100,
};
const argsFor = (version: string): readonly string[] => [
  ...versionArgs(version),
  '-e',
  JSON.stringify({ kubeadm: { kubelet } }),
];
const [oldVersion, newVersion] = [argsFor(kubernetes.previousMinor), argsFor(kubernetes.default)];
const problems: string[] = [];

function report(text: string): void {
  console.log(`${new Date().toISOString().slice(11, 19)} (load ${loadavg()[0]?.toFixed(1)}) ${text}`);
}

/** @throws Error if the hosts would exhaust the machine's memory or disk */
function requireRoom(): void {
  const disk = statfsSync(cacheDir);
  const fitting = Math.floor(Math.min((freemem() - 2e9) / 300e6, (disk.bavail * disk.bsize - 8e9) / 1.4e9));
  if (fitting < workers.length) throw new Error(`this machine has memory and disk for ${fitting} workers`);
}

function run(playbook: string, args: readonly string[]): SiteRun {
  const command = playbookArgs(`playbooks/${playbook}.ts`, [...labInventory('shape'), ...args, ...flags]);
  const deadline = ['--import', 'tsx', '--import', join(import.meta.dirname, 'deadline.ts')];
  return expectSuccess(playbook, runNode([...deadline, ...command]));
}

/** Wipes the new hosts, and runs `site` on the cluster with these workers. */
function grow(newHosts: readonly ContainerName[], all: readonly ContainerName[]): void {
  lab('reset', ...newHosts);
  report(`${newHosts.length} hosts have booted`);
  process.env['LAB_SHAPE'] = JSON.stringify({ controlPlane: [controlPlane], workers: all });
  report(`site installed ${newHosts.length} hosts in ${run('site', oldVersion).seconds.toFixed(0)} s`);
}

/** Returns the median CPU time of a run without changes, without and with the hosts' daemons. */
async function measureUnchanged(all: readonly ContainerName[]): Promise<{ total: number; withDaemons: number }> {
  const samples: { total: number; withDaemons: number }[] = [];
  for (let i = 0; i < times; i++) {
    const cpu = await measureCpu(controlPlane, all, () => {
      const changes = changed(run('site', oldVersion));
      if (changes.length > 0) problems.push(`site changed: ${changes.join(', ')}`);
    });
    const total = cpu.controller + cpu.sessions + cpu.controlPlane;
    samples.push({ total, withDaemons: total + cpu.daemons });
    const parts = Object.entries(cpu).map(([name, value]) => `${name} ${value.toFixed(2)}`);
    report(`${all.length} workers, no changes: ${total.toFixed(1)} s of CPU time (${parts.join(', ')})`);
  }
  return {
    total: median(samples.map(({ total }) => total)),
    withDaemons: median(samples.map(({ withDaemons }) => withDaemons)),
  };
}

function checkStatus(args: readonly string[]): void {
  const { status, findings, seconds } = runStatus(...labInventory('shape'), ...args);
  report(`status took ${seconds.toFixed(1)} s, and exited with ${status.exitCode}: ${JSON.stringify(findings)}`);
  if (status.exitCode !== 0 && status.exitCode !== onlyWarnings) problems.push(`status exited with ${status.exitCode}`);
}

const playEnd = z.object({ type: z.literal('play-end'), play: z.string(), at: z.number(), ms: z.number() });

/** The only API server is down while it is replaced, so only the requests from the first worker's drain on must succeed. */
async function upgrade(): Promise<void> {
  let workersFrom = 0;
  const { failed } = await withApiClient({ on: 'en10' }, 'upgrade', () => {
    const { stdout } = run('upgrade', [...newVersion, '-e', `drain.batch=${values.batch}`]);
    const endedAt = Date.now();
    const events = stdout.split('\n').filter((line) => line.startsWith('{'));
    const plays = events.flatMap((line) => playEnd.safeParse(JSON.parse(line)).data ?? []);
    for (const { play, ms } of plays) if (ms >= 5000) report(`upgrade: ${play}: ${(ms / 1000).toFixed(0)} s`);
    const first = plays.find(({ play }) => play.startsWith('Upgrade worker nodes'));
    if (first === undefined) throw new Error('the upgrade had no play for the workers');
    workersFrom = (endedAt - (plays.at(-1)?.at ?? 0) + first.at - first.ms) / 1000;
  });
  const late = failed.filter((line) => Number.parseFloat(line) >= workersFrom);
  report(`failed requests: ${failed.length - late.length} before the workers' batches, ${late.length} from then on`);
  if (late.length > 0) problems.push(`${late.length} requests failed during the workers' batches`);
}

async function runPhases(): Promise<void> {
  const half = workers.slice(0, workers.length / 2);
  grow([controlPlane, ...half], half);
  const small = await measureUnchanged(half);
  grow(workers.slice(half.length), workers);
  const large = await measureUnchanged(workers);
  const [ratio, withDaemons] = [large.total / small.total, large.withDaemons / small.withDaemons];
  report(`twice the workers take ${ratio.toFixed(2)} times the CPU time (${withDaemons.toFixed(2)} with the daemons)`);
  if (ratio > maxRatio) problems.push(`the ratio is above ${maxRatio}`);
  checkStatus(oldVersion);
  await upgrade();
  checkStatus(newVersion);
}

requireRoom();
buildPackage();
process.env['BENCH_DEADLINE'] = String(Date.now() + minutes * 60_000);
try {
  await runPhases();
} catch (error) {
  problems.push(error instanceof Error ? error.message : String(error));
}
report(problems.length === 0 ? 'passed' : `failed:\n${problems.join('\n')}`);
process.exitCode = problems.length === 0 ? 0 : 1;
if (!values.keep) {
  await withLock(async () => {
    if (problems.length > 0) await Promise.all(hosts.map(stopHost));
    else for (const name of hosts) await removeHost(name);
  });
}
