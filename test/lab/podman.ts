import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { $ } from 'zx/core';
import { type Artefact, artefactKey, build } from './artefact.ts';
import { cacheDir, type Network } from './layout.ts';

/** Runs podman with a private configuration, and manages its containers, images and network. */

const containersConf = join(cacheDir, 'containers.conf');

/** Writes a containers.conf that replaces the machine's podman settings. */
export async function writePodmanSettings(): Promise<void> {
  const limits = (await $({ quiet: true })`ulimit -Hn; ulimit -Hu`).stdout.trim().split('\n');
  const [files = 1024, processes = 1024] = limits.map((limit) => (limit === 'unlimited' ? 1_048_576 : Number(limit)));
  // podman limits conmon to this many processes, even if the machine allows more.
  const monitored = Math.min(processes, 32_768);
  mkdirSync(cacheDir, { recursive: true });
  writeFileSync(
    containersConf,
    [
      '[containers]',
      // Without CAP_SYS_RESOURCE, root cannot raise a limit above the machine's.
      `default_ulimits = ["nofile=${files}:${files}", "nproc=${monitored}:${monitored}"]`,
      'log_driver = "k8s-file"',
      '[engine]',
      // crun rejects hybrid cgroup v1/v2 machines, and systemd may not be available to manage cgroups.
      'runtime = "runc"',
      'cgroup_manager = "cgroupfs"',
      'events_logger = "file"',
      '[network]',
      'network_backend = "netavark"',
      // Debian 13 defaults to nftables, whose NAT rules those of fenceNetwork cannot override.
      'firewall_driver = "iptables"',
      '',
    ].join('\n'),
  );
}

export const podman = $({ quiet: true, env: { ...process.env, CONTAINERS_CONF: containersConf } });

/** Returns the directory of the volumes, and creates it, which podman does only with the first volume. */
export async function ensureVolumesDir(): Promise<string> {
  const path = (await podman`podman info --format {{.Store.VolumePath}}`).stdout.trim();
  mkdirSync(path, { recursive: true, mode: 0o700 });
  return path;
}

export type State = 'absent' | 'running' | 'stopped';

export async function containerState(container: string): Promise<State> {
  const result = await podman({
    nothrow: true,
  })`podman inspect --type container --format ${'{{.State.Status}} {{.State.Pid}}'} ${container}`;
  if (result.exitCode !== 0) return 'absent';
  const [status, pid] = result.stdout.trim().split(' ');
  if (status !== 'running') return 'stopped';
  // podman still reports "running" if conmon was killed together with the container.
  const alive = await $({ nothrow: true, quiet: true })`kill -0 ${pid ?? '0'}`;
  return alive.exitCode === 0 ? 'running' : 'stopped';
}

/**
 * Writes the exit file that conmon could not write because it was killed. Without it, podman considers the container
 * running and can neither start nor stop it.
 */
export async function recordLostExit(container: string): Promise<void> {
  const result = await podman`podman inspect --type container --format ${'{{.State.Status}} {{.Id}}'} ${container}`;
  const [status = '', id = ''] = result.stdout.trim().split(' ');
  if (status !== 'running' && status !== 'stopping') return;
  if ((await containerState(container)) === 'running') return;
  writeFileSync(join('/run/libpod/exits', id), '137');
  await podman`podman ps --all --sync`;
}

export async function removeContainer(container: string): Promise<void> {
  await podman({ nothrow: true })`podman rm --force --time 0 ${container}`;
  // If conmon has died, the first attempt sometimes fails.
  if ((await containerState(container)) !== 'absent') await podman`podman rm --force --time 0 ${container}`;
}

export async function ensureNetwork(network: Network): Promise<void> {
  const result = await podman({ nothrow: true })`podman network inspect ${network.name}`;
  if (result.exitCode === 0) return;
  await removeLeftoverBridge(network);
  await podman`podman network create --disable-dns --subnet ${network.subnet} --gateway ${network.gateway} ${network.name}`;
}

/**
 * Deletes the bridge of a removed network. podman leaves it if the last container was not torn down cleanly, and then refuses
 * to create the network again because its subnet is in use. A bridge that has ports, or that podman did not create, stays.
 */
async function removeLeftoverBridge(network: Network): Promise<void> {
  const addresses = await $({ quiet: true })`ip -brief address show type bridge to ${network.gateway}`;
  const bridge = /^podman\d+(?= )/.exec(addresses.stdout)?.[0];
  if (bridge === undefined || readdirSync(`/sys/class/net/${bridge}/brif`).length > 0) return;
  await $({ quiet: true })`ip link delete ${bridge}`;
}

/** Returns the name that podman chose for the bridge, for the firewall rules. */
export async function bridgeName(network: Network): Promise<string> {
  const result = await podman`podman network inspect --format ${'{{.NetworkInterface}}'} ${network.name}`;
  return result.stdout.trim();
}

/** Imports the artefact's rootfs.tar, tagged with the artefact's key, and returns the image name. */
export async function ensureImage(artefact: Artefact): Promise<string> {
  const path = await build(artefact);
  const image = `localhost/konverge-lab-${artefact.name}:${artefactKey(artefact)}`;
  const present = await podman({ nothrow: true })`podman image exists ${image}`;
  if (present.exitCode !== 0) await podman`podman import ${`${path}/rootfs.tar`} ${image}`;
  return image;
}

/**
 * On cgroup v1, all containers together get the CPU share of one process, which starves the lab on a busy machine. Raises
 * their share tenfold.
 */
export function raiseCpuShares(): void {
  const path = '/sys/fs/cgroup/cpu/libpod_parent/cpu.shares';
  if (existsSync(path)) writeFileSync(path, '10240');
}

/** Removes unused lab images. podman refuses to remove those that a container uses. */
export async function removeOldImages(): Promise<void> {
  const result = await podman`podman images --quiet --filter reference=localhost/konverge-lab-*`;
  for (const id of new Set(result.stdout.trim().split('\n'))) await podman({ nothrow: true })`podman rmi ${id}`;
}

export async function removeNetwork(network: Network): Promise<void> {
  await podman({ nothrow: true })`podman network rm --force ${network.name}`;
}
