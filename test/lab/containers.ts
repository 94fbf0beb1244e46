import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { $ } from 'zx/core';
import { keyOf, say } from './artefact.ts';
import { systems } from './artefacts.ts';
import { answersSsh, prepareHost } from './boot.ts';
import { newHostKey } from './identity.ts';
import { bundle, containerPrefix, type HostName, hostNames, hosts, network, stateDir, systemOf } from './layout.ts';
import { upMirror } from './mirror.ts';
import { giveTimeToHosts, imageOf, podman, removeContainer, reportDeath, type State, stateOf } from './podman.ts';

/** Hosts as containers: making, starting, stopping and wiping them. */

/** Directories that cannot lie on the container's own (overlay) file system. */
const volumes = ['containerd', 'kubelet', 'etcd'] as const;

const containerOf = (name: string): string => `${containerPrefix}${name}`;

export const hostState = (name: HostName): Promise<State> => stateOf(containerOf(name));

/** Removes the container with whatever an interrupted run left of it, and its volumes. */
export async function removeHost(name: HostName): Promise<void> {
  await removeContainer(containerOf(name));
  for (const volume of volumes)
    await podman({ nothrow: true })`podman volume rm --force ${containerOf(name)}-${volume}`;
}

/** systemd leaves mounts private in a container; on a real host they are shared, and the kubelet counts on it. */
const bootScript = 'mount --make-rshared / && exec /sbin/init';

async function createHost(name: HostName): Promise<void> {
  const system = systems[systemOf(name)];
  const image = await imageOf(system.rootfs);
  if (system.served.length > 0) await upMirror(system.served);
  const host = hosts[name];
  const options = [
    ['--name', containerOf(name), '--hostname', name, '--network', `${network.name}:ip=${host.address}`],
    ['--publish', `127.0.0.1:${host.port}:22`, '--dns', network.mirror, '--no-hosts'],
    ['--privileged', '--cgroupns', 'private', '--device', '/dev/kmsg', '--stop-timeout', '5'],
    // podman's own way for systemd would, on cgroup v1, show every host the whole machine's systemd hierarchy:
    // all of them would write their units to its root, and the kubelet would not find its slices.
    ['--systemd=false', '--env', 'container=podman', '--stop-signal', 'SIGRTMIN+3'],
    ['--tmpfs', '/run:mode=755', '--tmpfs', '/run/lock', '--tmpfs', '/tmp:mode=1777'],
    // A new network namespace inherits this from the machine, where podman turns it on. Distributions ship it off.
    ['--sysctl', 'net.ipv4.ip_forward=0'],
    ...bundleFor(name),
    ...volumes.map((volume) => ['--volume', `${containerOf(name)}-${volume}:/var/lib/${volume}`]),
  ].flat();
  await podman`podman create ${options} ${image} sh -c ${bootScript}`;
  await newHostKey(name);
  const root = (await podman`podman mount ${containerOf(name)}`).stdout.trim();
  try {
    await prepareHost(name, root);
  } finally {
    await podman`podman unmount ${containerOf(name)}`;
  }
  writeFileSync(markOf(name), await idOf(name));
}

/** What the host changes in it lies over the folder, and goes with the host. */
function bundleFor(name: HostName): readonly string[][] {
  const from = bundle.from();
  return name === bundle.host && from !== undefined ? [['--volume', `${resolve(from)}:${bundle.folder}:O`]] : [];
}

/** Holds the id of the container whose preparation was completed; an interrupted one is made again. */
const markOf = (name: HostName): string => join(stateDir, `${name}.prepared`);

async function idOf(name: HostName): Promise<string> {
  return (await podman`podman inspect --type container --format ${'{{.Id}}'} ${containerOf(name)}`).stdout.trim();
}

async function isFromCurrentImage(name: HostName): Promise<boolean> {
  const shown = await podman`podman inspect --type container --format ${'{{.ImageName}}'} ${containerOf(name)}`;
  return Object.values(systems).some(({ rootfs }) => shown.stdout.trim().endsWith(`:${keyOf(rootfs)}`));
}

async function isPrepared(name: HostName): Promise<boolean> {
  return existsSync(markOf(name)) && readFileSync(markOf(name), 'utf8') === (await idOf(name));
}

/** Brings one host up, making it when it is missing. */
export async function upHost(name: HostName): Promise<void> {
  const state = await hostState(name);
  if (state !== 'absent' && !(await isFromCurrentImage(name))) {
    say(`${name} was made from an older image; \`npm run lab -- reset ${name}\` makes it anew`);
  }
  if (state === 'absent' || !(await isPrepared(name))) {
    await removeHost(name);
    await createHost(name);
  }
  if (state !== 'running') await startHost(name);
  await answersSsh(name);
}

export async function startHost(name: HostName): Promise<void> {
  await reportDeath(containerOf(name));
  const started = await podman({ nothrow: true })`podman start ${containerOf(name)}`;
  if (started.exitCode === 0) return giveTimeToHosts();
  if (!started.stderr.includes('address already in use')) throw new Error(started.stderr.trim());
  const port = hosts[name].port;
  const user = await $({ nothrow: true, quiet: true })`ss -Hltnp sport = :${port}`;
  throw new Error(`${name} needs 127.0.0.1:${port}, which another program has:\n${user.stdout.trim()}`);
}

export async function stopHost(name: HostName): Promise<void> {
  await podman`podman stop ${containerOf(name)}`;
}

/** Removes all of them first: what is left of a cluster keeps both cores busy while it looks for its members. */
export async function resetHosts(names: readonly HostName[]): Promise<void> {
  for (const name of names) await removeHost(name);
  for (const name of names) {
    await upHost(name);
    say(`${name} is bare`);
  }
}

export function parseHostNames(
  words: readonly string[],
  known: (word: string) => word is HostName,
): readonly HostName[] {
  const wrong = words.filter((word) => !known(word));
  if (wrong.length > 0) throw new Error(`no such host: ${wrong.join(', ')} (the lab has ${hostNames.join(', ')})`);
  return words.filter(known);
}
