import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { $ } from 'zx/core';
import { artefactKey, logProgress } from './artefact.ts';
import { systems } from './artefacts.ts';
import { prepareHost, waitForSsh } from './boot.ts';
import { newHostKey } from './identity.ts';
import {
  addressOn,
  bootLog,
  bundle,
  type ContainerName,
  containerHosts,
  containerNames,
  containerPrefix,
  extraNames,
  ipv6Address,
  isContainerName,
  type Network,
  network,
  selectedNetwork,
  selectedSystem,
  stateDir,
} from './layout.ts';
import { upMirror } from './mirror.ts';
import {
  containerState,
  ensureImage,
  podman,
  raiseCpuShares,
  recordLostExit,
  removeContainer,
  type State,
} from './podman.ts';

/** Creates, starts, stops and wipes the host containers. */

/** Directories under /var/lib that do not work on the container's overlay file system. */
const volumes = ['containerd', 'kubelet', 'etcd'] as const;

const containerName = (name: string): string => `${containerPrefix}${name}`;

export const hostState = (name: ContainerName): Promise<State> => containerState(containerName(name));

const isExtra = (name: ContainerName): boolean => extraNames.some((extra) => extra === name);

/** Returns all hosts, but of the extra workers only those that have a container. */
export async function listHosts(): Promise<readonly ContainerName[]> {
  const existing = (await podman`podman ps --all --format ${'{{.Names}}'}`).lines();
  return containerNames.filter((name) => !isExtra(name) || existing.includes(containerName(name)));
}

/** Returns the directory of a running host's cgroup in the machine's unified hierarchy. */
export async function cgroupOf(name: ContainerName): Promise<string> {
  const path = await podman`podman inspect --type container --format ${'{{.State.CgroupPath}}'} ${containerName(name)}`;
  const hybrid = '/sys/fs/cgroup/unified';
  return join(existsSync(hybrid) ? hybrid : '/sys/fs/cgroup', path.stdout.trim());
}

/** Returns the address of a running host, or an empty string. */
export async function hostAddress(name: ContainerName): Promise<string> {
  const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}';
  const result = await podman({
    nothrow: true,
  })`podman inspect --type container --format ${format} ${containerName(name)}`;
  return result.stdout.trim();
}

/** Removes the container and its volumes. */
export async function removeHost(name: ContainerName): Promise<void> {
  await removeContainer(containerName(name));
  for (const volume of volumes)
    await podman({ nothrow: true })`podman volume rm --force ${containerName(name)}-${volume}`;
}

/** Current systemd needs cgroup v2. On a hybrid machine that has no controllers, so such a host cannot run a kubelet. */
const mountCgroup2 = '[ -e /sys/fs/cgroup/cgroup.controllers ] || mount -t cgroup2 cgroup2 /sys/fs/cgroup';

function bootScript(name: ContainerName, segment: Network): string {
  return [
    `date +%s >>${bootLog}`,
    // podman would turn on IPv6 forwarding for the whole machine, so each host sets its own address. Nothing has the
    // gateway's address, but a Service's cluster IP needs a default route.
    `ip -6 address add ${ipv6Address(addressOn(segment, name))}/64 dev eth0 nodad`,
    `ip -6 route add default via ${ipv6Address(segment.gateway)}`,
    // Every process inherits this. Timers may fire 2 ms late, so the Go daemons wake up less often.
    'echo 2000000 >/proc/self/timerslack_ns',
    ...(selectedSystem(name) === 'newest' ? [mountCgroup2] : []),
    // The kubelet needs shared mounts, as on a real host. In a container, systemd leaves them private.
    'mount --make-rshared / && exec /sbin/init',
  ].join('; ');
}

/** Creates a stopped host. `prepare` fills its disks, and `mounts` has further values of podman's `--volume`. */
export async function createHost(
  name: ContainerName,
  prepare = prepareBareHost,
  mounts: readonly string[] = [],
): Promise<void> {
  const system = systems[selectedSystem(name)];
  const image = await ensureImage(system.rootfs);
  if (system.served.length > 0) await upMirror(system.served);
  const segment = selectedNetwork(name);
  const options = [
    ['--name', containerName(name), '--hostname', name, '--network', `${segment.name}:ip=${addressOn(segment, name)}`],
    ['--publish', `127.0.0.1:${containerHosts[name].port}:22`, '--dns', network.mirror, '--no-hosts'],
    ['--privileged', '--cgroupns', 'private', '--device', '/dev/kmsg', '--stop-timeout', '5'],
    // On cgroup v1, podman's systemd mode exposes the machine's whole systemd hierarchy to every host. They would all create
    // their units in its root, and the kubelet would not find its slices.
    ['--systemd=false', '--env', 'container=podman', '--stop-signal', 'SIGRTMIN+3'],
    // The kernel ends PID 1 with a signal when it reboots or powers off. `podman stop` leaves the host off.
    ['--restart', 'on-failure'],
    ['--tmpfs', '/run:mode=755', '--tmpfs', '/run/lock', '--tmpfs', '/tmp:mode=1777'],
    // A new network namespace inherits this from the machine, where podman turns it on. Distributions ship it off.
    ['--sysctl', 'net.ipv4.ip_forward=0'],
    ...bundleVolume(name),
    ...mounts.map((mount) => ['--volume', mount]),
    ...volumes.map((volume) => ['--volume', `${containerName(name)}-${volume}:/var/lib/${volume}`]),
  ].flat();
  await podman`podman create ${options} ${image} sh -c ${bootScript(name, segment)}`;
  await prepare(name);
  writeFileSync(markerPath(name), await containerId(name));
}

async function prepareBareHost(name: ContainerName): Promise<void> {
  await newHostKey(name);
  const root = (await podman`podman mount ${containerName(name)}`).stdout.trim();
  try {
    await prepareHost(name, root);
  } finally {
    await podman`podman unmount ${containerName(name)}`;
  }
}

/** Returns the directories on this machine that hold a host's state: its changes to the image, and each volume. */
export async function disksOf(name: ContainerName): Promise<Readonly<Record<string, string> & { root: string }>> {
  const format = '{{.GraphDriver.Data.UpperDir}}';
  const root = (await podman`podman inspect --type container --format ${format} ${containerName(name)}`).stdout.trim();
  if (!root.startsWith('/')) throw new Error("saving a host needs podman's overlay storage driver");
  const names = volumes.map((volume) => `${containerName(name)}-${volume}`);
  const paths = (await podman`podman volume inspect --format ${'{{.Mountpoint}}'} ${names}`).lines();
  return { ...Object.fromEntries(volumes.map((volume, i) => [volume, paths[i]])), root };
}

/** Mounts a new host's disks, without booting it. podman resets the owner and mode of each volume at this point, and never again. */
export async function initializeHost(name: ContainerName): Promise<void> {
  await podman`podman init ${containerName(name)}`;
}

/** Mounts the bundle as an overlay, so that the host's changes are discarded with the container. */
function bundleVolume(name: ContainerName): readonly string[][] {
  const from = bundle.from();
  return name === bundle.host && from !== undefined ? [['--volume', `${resolve(from)}:${bundle.folder}:O`]] : [];
}

/** The marker file holds the container id once preparation completes. Without it, the container is recreated. */
const markerPath = (name: ContainerName): string => join(stateDir, `${name}.prepared`);

async function containerId(name: ContainerName): Promise<string> {
  return (await podman`podman inspect --type container --format ${'{{.Id}}'} ${containerName(name)}`).stdout.trim();
}

async function isFromCurrentImage(name: ContainerName): Promise<boolean> {
  const result = await podman`podman inspect --type container --format ${'{{.ImageName}}'} ${containerName(name)}`;
  return Object.values(systems).some(({ rootfs }) => result.stdout.trim().endsWith(`:${artefactKey(rootfs)}`));
}

async function isPrepared(name: ContainerName): Promise<boolean> {
  return existsSync(markerPath(name)) && readFileSync(markerPath(name), 'utf8') === (await containerId(name));
}

/** Starts a host, creating it if necessary. */
export async function upHost(name: ContainerName): Promise<void> {
  const state = await hostState(name);
  if (state !== 'absent' && !(await isFromCurrentImage(name))) {
    logProgress(`${name} was created from an older image; \`npm run lab -- reset ${name}\` recreates it`);
  }
  if (state === 'absent' || !(await isPrepared(name))) {
    await removeHost(name);
    await createHost(name);
  }
  if (state !== 'running') await startHost(name);
  await waitForSsh(name);
}

export async function startHost(name: ContainerName): Promise<void> {
  await recordLostExit(containerName(name));
  const started = await podman({ nothrow: true })`podman start ${containerName(name)}`;
  if (started.exitCode === 0) return raiseCpuShares();
  if (!started.stderr.includes('address already in use')) throw new Error(started.stderr.trim());
  const port = containerHosts[name].port;
  const listener = await $({ nothrow: true, quiet: true })`ss -Hltnp sport = :${port}`;
  throw new Error(`${name} needs 127.0.0.1:${port}, which is in use:\n${listener.stdout.trim()}`);
}

export async function stopHost(name: ContainerName): Promise<void> {
  await podman`podman stop --ignore ${containerName(name)}`;
}

/** Gives a stopped host another address in the first subnet. */
export async function changeAddress(name: ContainerName, address: string): Promise<void> {
  await podman`podman network disconnect ${network.name} ${containerName(name)}`;
  await podman`podman network connect --ip ${address} ${network.name} ${containerName(name)}`;
}

/** Cuts the power: the host's link goes down first, so that its peers see no connection close. */
export async function cutPower(name: ContainerName): Promise<void> {
  await podman`podman exec ${containerName(name)} ip link set eth0 down`;
  await podman`podman stop --time 0 ${containerName(name)}`;
}

/** Removes all hosts before starting any: a partial cluster keeps the CPUs busy looking for its members. */
export async function resetHosts(names: readonly ContainerName[], mounts: readonly string[] = []): Promise<void> {
  for (const name of names) await removeHost(name);
  for (const name of names) {
    await createHost(name, prepareBareHost, mounts);
    await startHost(name);
  }
  for (const name of names) {
    await waitForSsh(name);
    logProgress(`${name} was reset`);
  }
}

export function parseHostNames(args: readonly string[]): readonly ContainerName[] {
  const unknown = args.filter((word) => !isContainerName(word));
  const known = [...containerNames.filter((name) => !isExtra(name)), `${extraNames[0]} to ${extraNames.at(-1)}`];
  if (unknown.length > 0) throw new Error(`no such host: ${unknown.join(', ')} (the lab has ${known.join(', ')})`);
  return args.filter(isContainerName);
}
