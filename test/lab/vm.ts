import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { $ } from 'zx/core';
import { type Artefact, build, logProgress } from './artefact.ts';
import { mirrorTreeArm64, vm, vmArm64, vmWith } from './artefacts.ts';
import { prepareHost, waitForSsh } from './boot.ts';
import { ensureLoginKey, newHostKey } from './identity.ts';
import {
  armLockPath,
  getHost,
  mirror,
  network,
  type VmName,
  vmDirectory,
  vmExtra,
  vmNetwork,
  vmTime,
} from './layout.ts';
import { installMissing, registerArm64Emulation } from './machine.ts';
import { waitForHttp } from './mirror.ts';
import { requireMachine } from './requirements.ts';

/** Runs virtual machines. Each is a qemu process with a state directory. */

const vmFile = (name: VmName, file: 'pid' | 'disk.img' | 'second.img' | 'console.log'): string =>
  join(vmDirectory(name), file);

/** The qemu configuration of a VM. */
interface Machine {
  readonly artefact: Artefact;
  /** Debian packages needed to build and run the VM. */
  readonly packages: readonly string[];
  readonly qemu: readonly [program: string, ...options: string[]];
  readonly console: string;
  /** Additional kernel parameters. */
  readonly kernel?: string;
  /** A mirror tree that qemu serves to the VM instead of the lab's mirror. */
  readonly served?: Artefact;
}

const machines: Readonly<Record<VmName, () => Machine>> = {
  vm01: () => {
    const extra = vmExtra();
    return {
      artefact: extra === undefined ? vm : vmWith[extra],
      packages: ['qemu-system-x86'],
      qemu: ['qemu-system-x86_64', '-machine', 'q35', ...cpuOptions()],
      console: 'ttyS0',
      // no_timer_check: the kernel panics if a timer tick is late, which happens under emulation on a busy machine.
      kernel: `no_timer_check ${extra === 'selinux' ? 'selinux=1 security=selinux' : ''}`,
    };
  },
  arm01: () => ({
    artefact: vmArm64,
    packages: ['qemu-system-arm', 'qemu-user-static', 'arch-test', 'ipxe-qemu', 'busybox'],
    // Newer CPU models use pointer authentication, which is very slow to emulate.
    qemu: ['qemu-system-aarch64', '-machine', 'virt', '-accel', 'tcg', '-cpu', 'cortex-a72', '-smp', '2'],
    console: 'ttyAMA0',
    served: mirrorTreeArm64,
  }),
};

/** Creates and boots a fresh VM, unless it is already running. */
export async function upVm(name: VmName): Promise<void> {
  requireMachine('The lab');
  if (findPid(name) === undefined) {
    const machine = machines[name]();
    await installMissing([...machine.packages, 'e2fsprogs']);
    await ensureLoginKey();
    if (machine.artefact.arch === 'arm64') await registerArm64Emulation();
    if (machine.served === undefined) await waitForHttp(`http://127.0.0.1:${mirror.publishedPort}/SHA256SUMS`);
    const imageDir = await build(machine.artefact);
    await createDisks(name, imageDir);
    await start(name, machine, imageDir);
  }
  // Under emulation on a busy machine, booting takes minutes.
  await waitForSsh(name, 600);
  logProgress(`${name} listens on 127.0.0.1:${getHost(name).port}`);
}

/** Kills the VM and removes its disks. */
export function downVm(name: VmName): void {
  const pid = findPid(name);
  if (pid !== undefined) process.kill(pid, 'SIGKILL');
  rmSync(vmDirectory(name), { recursive: true, force: true });
}

/** Returns the pid of the VM's qemu, or undefined if it has exited or the pid was reused. */
function findPid(name: VmName): number | undefined {
  const path = vmFile(name, 'pid');
  if (!existsSync(path)) return undefined;
  const pid = Number(readFileSync(path, 'utf8'));
  const command = `/proc/${pid}/cmdline`;
  return existsSync(command) && readFileSync(command, 'utf8').includes(vmFile(name, 'disk.img')) ? pid : undefined;
}

async function createDisks(name: VmName, imageDir: string): Promise<void> {
  rmSync(vmDirectory(name), { recursive: true, force: true });
  const root = join(vmDirectory(name), 'root');
  mkdirSync(root, { recursive: true, mode: 0o700 });
  const run = $({ quiet: true });
  await run`tar -xf ${join(imageDir, 'rootfs.tar')} --xattrs -C ${root}`;
  await newHostKey(name);
  await prepareHost(name, root);
  for (const [path, text] of Object.entries(systemFiles(name))) writeFileSync(join(root, path), text);
  await run`unshare --mount sh ${join(import.meta.dirname, 'recipes/label-files.sh')} ${root}`;
  await run`mke2fs -q -t ext4 -d ${root} ${vmFile(name, 'disk.img')} 16G`;
  await run`truncate -s 1G ${vmFile(name, 'second.img')}`;
  rmSync(root, { recursive: true });
}

/** Files that podman would provide for a container. The gateway is unused, so only the mirror is reachable. */
const systemFiles = (name: VmName) => ({
  'etc/hostname': `${name}\n`,
  'etc/fstab': '/dev/vda / ext4 errors=remount-ro 0 1\n',
  'etc/resolv.conf': `nameserver ${network.mirror}\n`,
  'etc/systemd/network/10-lab.network': `[Match]
Name=en*
[Network]
Address=${getHost(name).address}/24
Gateway=${vmNetwork.unused}
[Route]
Destination=${network.subnet}
Gateway=${vmNetwork.gateway}
`,
});

async function start(name: VmName, { qemu, console, kernel = '', served }: Machine, imageDir: string): Promise<void> {
  const boot = ['-kernel', join(imageDir, 'vmlinuz'), '-initrd', join(imageDir, 'initrd.img')];
  const disks = (['disk.img', 'second.img'] as const).map((disk) => [
    '-drive',
    `file=${vmFile(name, disk)},format=raw,if=virtio,cache=unsafe`,
  ]);
  const options = [
    ['-m', '3G', ...boot, '-append', `root=/dev/vda rw console=${console} mitigations=off ${kernel}`],
    ...disks,
    [
      '-netdev',
      await prepareNetwork(name, served),
      '-device',
      `virtio-net-pci,netdev=lab,mac=${macAddress(name)}`,
      '-device',
      'virtio-rng-pci',
    ],
    ['-display', 'none', '-serial', `file:${vmFile(name, 'console.log')}`],
    ['-daemonize', '-pidfile', vmFile(name, 'pid')],
  ].flat();
  await $({ quiet: true })`${qemu} ${options}`;
}

/** Derives a MAC address from the IP address, because qemu's default is the same for every VM. */
const macAddress = (name: VmName): string =>
  [
    '52',
    '54',
    ...getHost(name)
      .address.split('.')
      .map((part) => Number(part).toString(16).padStart(2, '0')),
  ].join(':');

/**
 * Returns qemu's -netdev value. `served` is provided by an HTTP server that qemu spawns for each request, so the shared
 * mirror does not need to be recreated.
 */
async function prepareNetwork(name: VmName, served: Artefact | undefined): Promise<string> {
  const { address, port } = getHost(name);
  const { subnet, gateway, mirror: mirrorAddress } = vmNetwork;
  const net = `user,id=lab,net=${subnet},host=${gateway},hostfwd=tcp:127.0.0.1:${port}-${address}:22`;
  if (served === undefined) return net;
  const tree = join(await build(served), 'www');
  copyFileSync(join(tree, 'lab-lock.json'), armLockPath);
  return `${net},guestfwd=tcp:${mirrorAddress}:${mirror.port}-cmd:busybox httpd -i -h ${tree}`;
}

/**
 * Uses KVM if possible; emulation is at least ten times slower. /dev/kvm alone is not enough, because without vmx or svm
 * it may only run specially built kernels.
 */
function cpuOptions(): readonly string[] {
  const hasKvm = existsSync('/dev/kvm') && /^flags.* (vmx|svm)( |$)/m.test(readFileSync('/proc/cpuinfo', 'utf8'));
  if (hasKvm) return ['-accel', 'kvm', '-cpu', 'host', '-smp', '2'];
  // Newer instruction set extensions are slower under emulation than the code they replace.
  const emulated = ['-accel', 'tcg', '-cpu', 'Nehalem'];
  // With shift=1, one second is 500 million instructions. The VM does not boot with -icount and two CPUs.
  return vmTime() === 'own' ? [...emulated, '-smp', '1', '-icount', 'shift=1'] : [...emulated, '-smp', '2'];
}
