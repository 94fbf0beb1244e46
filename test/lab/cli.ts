import { rmSync, statfsSync } from 'node:fs';
import { $ } from 'zx/core';
import { build, logProgress, prune } from './artefact.ts';
import { allArtefacts, requiredArtefacts } from './artefacts.ts';
import { clustersDir } from './cluster-cache.ts';
import * as containers from './containers.ts';
import { ensureLoginKey, sshArguments } from './identity.ts';
import {
  type AnyHostName,
  arm,
  type ContainerName,
  containerHosts,
  hostNames,
  isVmName,
  mirror,
  mirrorContainer,
  network,
  routedNetwork,
  vm,
} from './layout.ts';
import { withLock } from './lock.ts';
import { fenceNetwork, installMissing, raiseSharedLimits, unfenceNetwork } from './machine.ts';
import { upMirror } from './mirror.ts';
import {
  bridgeName,
  ensureNetwork,
  ensureVolumesDir,
  removeContainer,
  removeNetwork,
  removeOldImages,
  writePodmanSettings,
} from './podman.ts';
import { describeFullDisk, requireMachine } from './requirements.ts';
import { shapeSchema } from './shape.ts';
import { saveSnapshot } from './snapshot.ts';
import { startCluster } from './start-cluster.ts';
import { downVm, upVm } from './vm.ts';

const usage =
  'usage: npm run lab -- up [HOST…] | down | prune | status | shell HOST | reset HOST… | stop HOST… | cut HOST… | start HOST… | snapshot HOST… | cluster [--shape JSON] [SITE_FLAG…] | vm up|down|shell [vm01|arm01]';

export async function up(names: readonly ContainerName[]): Promise<void> {
  requireMachine('The lab');
  await installMissing();
  await writePodmanSettings();
  raiseSharedLimits();
  await ensureLoginKey();
  // Most recipes use one core, or wait for downloads.
  await Promise.all(requiredArtefacts.map(build));
  await ensureNetwork(network);
  await ensureNetwork(routedNetwork);
  await upMirror();
  logProgress(`the mirror listens on 127.0.0.1:${mirror.publishedPort} (inside the lab: ${mirror.url})`);
  for (const name of names) {
    await containers.upHost(name);
    logProgress(`${name} listens on 127.0.0.1:${containerHosts[name].port}`);
  }
  await fenceNetwork(await bridgeName(network), await bridgeName(routedNetwork));
  const volumes = await ensureVolumesDir();
  const warning = describeFullDisk(volumes, statfsSync(volumes));
  if (warning !== undefined) logProgress(`warning: ${warning}`);
}

async function down(): Promise<void> {
  downVm(vm.name);
  downVm(arm.name);
  await writePodmanSettings();
  await removeContainer(mirrorContainer);
  for (const name of await containers.listHosts()) await containers.removeHost(name);
  await removeNetwork(network);
  await removeNetwork(routedNetwork);
  await unfenceNetwork();
}

async function status(): Promise<void> {
  await writePodmanSettings();
  for (const name of await containers.listHosts()) {
    const [address, state] = await Promise.all([containers.hostAddress(name), containers.hostState(name)]);
    console.log(`${name}  ${address.padEnd(12)} 127.0.0.1:${containerHosts[name].port}  ${state}`);
  }
}

/** Removes the saved clusters, and outdated artefacts and images. Runs `up` first, so that the mirror no longer uses them. */
async function pruneCache(): Promise<void> {
  await up(hostNames);
  for (const path of prune(allArtefacts)) logProgress(`removed ${path}`);
  rmSync(clustersDir, { recursive: true, force: true });
  await removeOldImages();
}

async function shell(name: AnyHostName): Promise<void> {
  await $({ stdio: 'inherit', nothrow: true })`ssh -t ${sshArguments(name)}`;
}

/** Virtual machines are independent of the containers, so these commands do not take the lock. */
async function runVm([command = '', name = vm.name]: readonly string[]): Promise<void> {
  const action = { up: upVm, down: downVm, shell }[command];
  if (action === undefined || !isVmName(name)) throw new Error(usage);
  await action(name);
}

async function runCluster(args: readonly string[]): Promise<void> {
  const [flag, json = '', ...rest] = args;
  await writePodmanSettings();
  await (flag === '--shape' ? startCluster(shapeSchema.parse(JSON.parse(json)), rest) : startCluster(undefined, args));
}

async function run(args: readonly string[]): Promise<void> {
  const [command = '', ...rest] = args;
  if (command === 'vm') return runVm(rest);
  if (command === 'cluster') return runCluster(rest);
  const names = containers.parseHostNames(rest);
  const [first] = names;
  if (command === 'up') return withLock(() => up(names.length > 0 ? names : hostNames));
  if (command === 'down') return withLock(down);
  if (command === 'prune') return withLock(pruneCache);
  if (command === 'status') return status();
  if (command === 'reset' && first !== undefined) {
    await writePodmanSettings();
    return withLock(() => containers.resetHosts(names));
  }
  const action = {
    stop: (name: ContainerName) => withLock(() => containers.stopHost(name)),
    cut: (name: ContainerName) => withLock(() => containers.cutPower(name)),
    start: (name: ContainerName) => withLock(() => containers.upHost(name)),
    snapshot: saveSnapshot,
    shell,
  }[command];
  if (action === undefined || first === undefined) throw new Error(usage);
  await writePodmanSettings();
  for (const name of names) await action(name);
}

// demo.ts imports this file for `up`.
if (process.argv[1] === import.meta.filename) {
  try {
    await run(process.argv.slice(2));
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exitCode = 1;
  }
}
