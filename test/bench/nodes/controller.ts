// Runs one command's checks, or the joins or drains, on an inventory of simulated workers, and prints its own figures as JSON.
// usage: controller.ts COMMAND WORKERS API_PORT SECONDS RESTARTS_DIR
import { mkdirSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import pLimit from 'p-limit';
import { z } from 'zod';
import { drainGateStep } from '../../../cluster/features/upgrade/index.ts';
import { roleVars } from '../../../cluster/role-vars.ts';
import { type ClusterVars, clusterVars } from '../../../cluster/vars.ts';
import { getStatus } from '../../../commands/status/index.ts';
import { connectLocal, type Session } from '../../../lib/connection/index.ts';
import { createBatchedReader } from '../../../lib/engine/batched-reader.ts';
import type { ConnectedHost } from '../../../lib/engine/host-pool.ts';
import { createProbeCache } from '../../../lib/engine/prefetch/probe-cache.ts';
import { preparePlays } from '../../../lib/engine/prepare.ts';
import { runPlays } from '../../../lib/engine/schedule.ts';
import { defineInventory, groupVars, type HostEntry, type HostView, play, type Step, sh } from '../../../lib/index.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { loadInventory } from '../../../lib/inventory/load.ts';
import { assumeApplied } from '../../../lib/testing/assume-applied.ts';
import { fakeFacts } from '../../../lib/testing/hosts.ts';
import { kubeadmJoin } from '../../../roles/kubeadm-join/index.ts';
import { kubeletUpgrade } from '../../../roles/kubelet-upgrade/index.ts';
import { nodeDrained } from '../../../roles/node-drained/index.ts';
import { upgradePreflight } from '../../../roles/upgrade-preflight/index.ts';
import { verify } from '../../../roles/verify/index.ts';
import { verifyPreflight } from '../../../roles/verify/internal.ts';
import { listWorkers } from './hosts.ts';
import { nextVersion, version } from './objects.ts';
import { createStubSession } from './stub-hosts.ts';
import { calls, createControlPlaneSession, createWorkerSession } from './stub-workers.ts';

const number = z.coerce.number();
const [command, count, apiPort, limitSeconds, restartsDir] = z
  .tuple([z.enum(['status', 'verify', 'upgrade', 'join', 'drain']), number, number, number, z.string()])
  .parse(process.argv.slice(2));

const changesWorkers = command === 'join' || command === 'drain';
const forks = 50;
const messages: string[] = [];
const startedAt = performance.now();
// On a busy machine, the time is reported instead of a timeout.
const shell = await connectLocal({ timeoutMultiplier: 10 });

/** Returns the CPU time of the shell and its finished children, from the fields 14 to 17 of proc_pid_stat(5). */
async function readShellCpu(): Promise<number> {
  const [result] = await shell.run([sh`awk '{ print ($14 + $15 + $16 + $17) / 100 }' /proc/$$/stat`]);
  return Number(result?.stdout);
}

const summarizeCalls = () => ({
  all: calls.length,
  distinct: new Set(calls.map(({ text }) => text)).size,
  bytes: calls.reduce((sum, { bytes }) => sum + bytes, 0),
  waits: calls.filter(({ text }) => /\bkonverge_wait |\bsleep '?[1-9]/.test(text)).length,
  lists: calls.filter(({ text }) => /\/api\/v1\/nodes(?!\/|\?fieldSelector)/.test(text)).length,
});

async function finish(): Promise<never> {
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  const seconds = (performance.now() - startedAt) / 1000;
  const costs = { shellCpu: changesWorkers ? await readShellCpu() : 0, calls: summarizeCalls() };
  await shell.close();
  const cpu = (userCPUTime + systemCPUTime) / 1e6;
  console.log(JSON.stringify({ seconds, cpu, ...costs, megabytes: maxRSS / 1024, messages: messages.slice(0, 10) }));
  process.exit();
}

setTimeout(() => {
  messages.unshift(`stopped after ${limitSeconds} s`);
  void finish();
}, limitSeconds * 1000);

const folder = homedir();
const workers = listWorkers(count).map((worker) =>
  command === 'join' ? { ...worker, name: `new-${worker.name}` } : worker,
);
// The upgrade is to the next patch release, so that every Node is to be drained.
const kubernetes = command === 'upgrade' || command === 'drain' ? nextVersion : version;
const drain = { workloadSeconds: 900, useMaxUnavailable: true };
mkdirSync(join(folder, 'group_vars'), { recursive: true });
writeFileSync(
  join(folder, 'group_vars/all.yaml'),
  JSON.stringify({ cluster: { apiPort }, versions: { kubernetes }, drain }),
);
const entries: Record<string, HostEntry> = Object.fromEntries(
  [{ name: 'cp1', address: '127.0.0.1' }, ...workers].map(({ name, address }) => [name, { address }]),
);
const definition = defineInventory({
  vars: groupVars('group_vars', clusterVars),
  hosts: entries,
  groups: { controlPlane: ['cp1'], workers: workers.map(({ name }) => name), etcd: [] },
});
const inventory = await loadInventory(definition, { file: join(folder, 'hosts.ts'), offline: true });
const { hosts, groups } = inventory;
const { group } = createCluster(inventory);
const vars = roleVars(group);

const hostsByName = new Map(hosts.map((host) => [host.name, host]));
const connections = new Map<string, ConnectedHost>();

function createSession(name: string): Session {
  if (!changesWorkers) return createStubSession(name, shell);
  return name === 'cp1' ? createControlPlaneSession(name, shell, restartsDir) : createWorkerSession(name, shell);
}

function connect(name: string): ConnectedHost {
  const host = hostsByName.get(name);
  if (host === undefined) throw new Error(`no host ${name}`);
  return connections.getOrInsertComputed(name, () => ({ host, session: createSession(name), facts: fakeFacts(host) }));
}

async function runSteps(...steps: readonly Step<ClusterVars>[]): Promise<void> {
  const failedHosts = new Set<string>();
  const run: Parameters<typeof runPlays>[0] = {
    check: false,
    inventory: hosts,
    failedHosts,
    pool: { open: async (name) => connect(name), sessions: () => [], close: () => Promise.resolve() },
    probeCache: createProbeCache(),
    history: new Map(),
    forks,
    abandoned: new AbortController().signal,
    emit: (event) => {
      if (event.type === 'note') messages.push(`note: ${event.host}: ${event.text}`);
    },
    fail(host, _play, error) {
      failedHosts.add(host);
      messages.unshift(`failed: ${host}: ${error.message}`);
    },
    throwIfInterrupted: () => {},
    skip: () => {},
  };
  // Earlier plays would have changed these workers, so nothing is prefetched for them.
  if (changesWorkers) run.probeCache.recordWrite(...workers.map(({ name }) => name));
  const only = changesWorkers
    ? play(command, group('workers'), steps, { serial: 6, anyErrorsFatal: true })
    : play(command, group('controlPlane', 'workers'), steps);
  await runPlays(run, await preparePlays([only], hosts));
}

async function runStatus(): Promise<void> {
  const { findings } = await getStatus(
    {
      inventory: hosts,
      hosts,
      groups,
      folder,
      json: true,
      read: createBatchedReader(async (name) => connect(name).session, pLimit(forks)),
      check: () => Promise.reject(new Error('the benchmark does not measure drift')),
    },
    { drift: false },
  );
  // The stubs have no haproxy, certificates or backups.
  const fromApi = findings.filter(({ area }) => ['api', 'node', 'pod', 'version'].includes(area));
  messages.push(...fromApi.map(({ severity, message }) => `${severity}: ${message}`));
}

await {
  status: runStatus,
  join: () => runSteps(assumeApplied(kubeadmJoin.for(vars.kubeadmJoin))),
  drain: () =>
    runSteps(nodeDrained.for(vars.nodeDrained), assumeApplied(kubeletUpgrade.for(vars.kubeletUpgrade)), drainGateStep),
  verify: () => runSteps(verify.for((host: HostView<ClusterVars>) => ({ ...vars.verify(host), standalone: true }))),
  upgrade: () =>
    runSteps(
      upgradePreflight.for(vars.upgradePreflight),
      verifyPreflight({ apiPort }).when(({ name }) => name === 'cp1'),
    ),
}[command]();
await finish();
