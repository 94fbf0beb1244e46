import { $ } from 'zx/core';
import { build, prune, say } from './artefact.ts';
import { current, needed } from './artefacts.ts';
import * as containers from './containers.ts';
import { ensureLoginKey, sshArguments } from './identity.ts';
import {
  type AnyHostName,
  arm,
  type HostName,
  hostNames,
  hosts,
  isHostName,
  isVmName,
  mirror,
  mirrorContainer,
  vm,
} from './layout.ts';
import { locked } from './lock.ts';
import { fenceNetwork, installMissing, raiseInotifyLimit, requireRoot, unfenceNetwork } from './machine.ts';
import { upMirror } from './mirror.ts';
import {
  bridgeName,
  ensureNetwork,
  removeContainer,
  removeNetwork,
  removeOldImages,
  writePodmanSettings,
} from './podman.ts';
import { keepSnapshot } from './snapshot.ts';
import { downVm, upVm } from './vm.ts';

const usage =
  'usage: npm run lab -- up [HOST…] | down | prune | status | shell HOST | reset HOST… | stop HOST… | start HOST… | snapshot HOST… | vm up|down|shell [vm01|arm01]';

export async function up(names: readonly HostName[]): Promise<void> {
  requireRoot();
  await installMissing();
  await writePodmanSettings();
  raiseInotifyLimit();
  await ensureLoginKey();
  // Most recipes use one core, or wait for downloads.
  await Promise.all(needed.map(build));
  await ensureNetwork();
  await upMirror();
  say(`the mirror answers on 127.0.0.1:${mirror.publishedPort} (inside the lab: ${mirror.url})`);
  for (const name of names) {
    await containers.upHost(name);
    say(`${name} answers on 127.0.0.1:${hosts[name].port}`);
  }
  await fenceNetwork(await bridgeName());
}

async function down(): Promise<void> {
  downVm(vm.name);
  downVm(arm.name);
  await writePodmanSettings();
  await removeContainer(mirrorContainer);
  for (const name of hostNames) await containers.removeHost(name);
  await removeNetwork();
  await unfenceNetwork();
}

async function status(): Promise<void> {
  await writePodmanSettings();
  for (const name of hostNames) {
    const { address, port } = hosts[name];
    console.log(`${name}  ${address.padEnd(12)} 127.0.0.1:${port}  ${await containers.hostState(name)}`);
  }
}

/** Frees what older recipes made; the running lab uses none of it once it has been brought up. */
async function pruneCache(): Promise<void> {
  await up(hostNames);
  for (const path of prune(current)) say(`removed ${path}`);
  await removeOldImages();
}

async function shell(name: AnyHostName): Promise<void> {
  await $({ stdio: 'inherit', nothrow: true })`ssh -t ${sshArguments(name)}`;
}

/** Virtual machines live beside the lab, and wait for nobody who changes it. */
async function runVm([command = '', name = vm.name]: readonly string[]): Promise<void> {
  const does = { up: upVm, down: downVm, shell }[command];
  if (does === undefined || !isVmName(name)) throw new Error(usage);
  await does(name);
}

async function run(words: readonly string[]): Promise<void> {
  const [command = '', ...rest] = words;
  if (command === 'vm') return runVm(rest);
  const names = containers.parseHostNames(rest, isHostName);
  const [first] = names;
  if (command === 'up') return locked(() => up(names.length > 0 ? names : hostNames));
  if (command === 'down') return locked(down);
  if (command === 'prune') return locked(pruneCache);
  if (command === 'status') return status();
  if (command === 'reset' && first !== undefined) {
    await writePodmanSettings();
    return locked(() => containers.resetHosts(names));
  }
  const each = {
    stop: (name: HostName) => locked(() => containers.stopHost(name)),
    start: (name: HostName) => locked(() => containers.upHost(name)),
    snapshot: keepSnapshot,
    shell,
  }[command];
  if (each === undefined || first === undefined) throw new Error(usage);
  await writePodmanSettings();
  for (const name of names) await each(name);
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
