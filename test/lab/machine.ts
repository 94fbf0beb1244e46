import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { $ } from 'zx/core';
import { installPackages } from '../image/install-packages.ts';
import { network, routedNetwork } from './layout.ts';

/** Prepares the machine that runs the lab: Debian packages, kernel limits and firewall rules. */

export const labPackages: readonly string[] = [
  'podman',
  'runc',
  'netavark',
  'skopeo',
  'iptables',
  'iproute2',
  'mmdebstrap',
  'golang-go',
  'apt-utils',
  'gpg',
  'gpgconf',
  'gpg-agent',
  'gcc',
  'libc6-dev',
  'rpm',
  'createrepo-c',
  'openssh-client',
  'openssl',
  'xz-utils',
  // Its igzip compresses the images several times faster than gzip.
  'isal',
  'procps',
  'util-linux',
];

/** Installs the lab's packages and `extra`, if they are missing. */
export async function installMissing(extra: readonly string[] = []): Promise<void> {
  const packages = [...labPackages, ...extra];
  const result = await $({
    nothrow: true,
    quiet: true,
  })`dpkg-query -W -f '\${Package} \${db:Status-Status}\n' ${packages}`;
  const installed = new Set(
    result.stdout
      .split('\n')
      .filter((line) => line.endsWith(' installed'))
      .map((line) => line.split(' ')[0]),
  );
  installPackages(packages.filter((name) => !installed.has(name)));
}

/** Registers qemu as the interpreter for arm64 binaries, unless systemd-binfmt has already done so. */
export async function registerArm64Emulation(): Promise<void> {
  const kernel = '/proc/sys/fs/binfmt_misc';
  if (!existsSync(`${kernel}/register`)) await $({ quiet: true })`mount -t binfmt_misc binfmt_misc ${kernel}`;
  if (existsSync(`${kernel}/qemu-aarch64`)) return;
  writeFileSync(`${kernel}/register`, readFileSync('/usr/lib/binfmt.d/qemu-aarch64.conf'));
}

/** The sysctls that limit all hosts together, with values that are enough for a hundred nodes. */
const sharedLimits = {
  // The kernel sees the root of every host as the same user.
  'fs/inotify/max_user_instances': 8192,
  'fs/inotify/max_user_watches': 131_072,
  // runc creates a keyring for each container.
  'kernel/keys/root_maxkeys': 10_000,
  // A worker has about 130 threads.
  'kernel/pid_max': 32_768,
  // All network namespaces share the neighbor table, and each host has an entry for every other.
  'net/ipv4/neigh/default/gc_thresh3': 32_768,
  'net/ipv6/neigh/default/gc_thresh3': 32_768,
};

/** Never lowers a limit. Skips those that the machine lacks, as it does if it has its own network namespace. */
export function raiseSharedLimits(): void {
  for (const [name, minimum] of Object.entries(sharedLimits)) {
    const path = `/proc/sys/${name}`;
    if (existsSync(path) && Number(readFileSync(path, 'utf8')) < minimum) writeFileSync(path, String(minimum));
  }
}

/**
 * Isolates the lab's two networks from all others, and exempts traffic between hosts from NAT. podman's rules would otherwise
 * masquerade routed packets as the gateway, and bridged ones too if they pass through iptables.
 */
export async function fenceNetwork(mainBridge: string, routedBridge: string): Promise<void> {
  const bridged = ['-m', 'physdev', '--physdev-is-bridged'];
  const directions = [
    { from: network.subnet, to: routedNetwork.subnet, bridge: mainBridge, other: routedBridge },
    { from: routedNetwork.subnet, to: network.subnet, bridge: routedBridge, other: mainBridge },
  ];
  for (const { from, to, bridge, other } of directions) {
    await insertRule('filter', 'FORWARD', ['-i', bridge, '!', '-o', bridge, '-j', 'DROP']);
    await insertRule('filter', 'FORWARD', ['-i', bridge, '-o', other, '-j', 'ACCEPT']);
    await insertRule('nat', 'POSTROUTING', [...bridged, '-s', from, '-j', 'ACCEPT']);
    await insertRule('nat', 'POSTROUTING', ['-s', from, '-d', to, '-j', 'ACCEPT']);
  }
}

export async function unfenceNetwork(): Promise<void> {
  const tables = { filter: 'FORWARD', nat: 'POSTROUTING' };
  for (const [table, chain] of Object.entries(tables)) {
    const listed = await $({ nothrow: true, quiet: true })`iptables -w -t ${table} -S ${chain}`;
    for (const line of listed.stdout.split('\n').filter((text) => text.includes(comment))) {
      const args = line.replaceAll('"', '').split(' ').slice(1);
      await $({ nothrow: true, quiet: true })`iptables -w -t ${table} -D ${args}`;
    }
  }
}

const comment = 'konverge-lab-fence';

async function insertRule(table: string, chain: string, args: readonly string[]): Promise<void> {
  const ruleArgs = ['-m', 'comment', '--comment', comment, ...args];
  // Reinsert the rule at the top, because podman prepends its own rules whenever it creates a network.
  await $({ nothrow: true, quiet: true })`iptables -w -t ${table} -D ${chain} ${ruleArgs}`;
  await $({ quiet: true })`iptables -w -t ${table} -I ${chain} 1 ${ruleArgs}`;
}
