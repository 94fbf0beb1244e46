import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { sh } from '../../../lib/script/sh.ts';
import type { Machine } from './machine.ts';
import { machineWithOwnNetwork } from './own-network.ts';

/** An image with BusyBox that identifies as Debian. */
export const testImage = 'localhost/konverge-test';

// The default locks are in /dev/shm, and shared with the machine's own podman.
const settings = `[containers]
default_ulimits = []
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
[network]
network_backend = "netavark"
`;

/** Prints the files of `testImage` as a tar archive. */
export const buildImage = sh`mkdir -p /srv/image/bin /srv/image/etc /srv/image/run /srv/image/root; cd /srv/image
mkdir -m 1777 tmp
cp /usr/bin/busybox bin/
for name in $(busybox --list); do [ -e "bin/$name" ] || ln -s busybox "bin/$name"; done
cp /usr/bin/flock bin/flock.real; mv bin/flock.real bin/flock
cp --parents $(ldd /usr/bin/busybox /usr/bin/flock | grep -o '[[:space:]]/[^ ]*') /usr/lib/os-release .
ln -s ../usr/lib/os-release etc/os-release
printf 'root:x:0:0::/root:/bin/sh\nada:x:1000:1000::/tmp:/bin/sh\n' >etc/passwd
printf 'root:x:0:\nada:x:1000:\n' >etc/group
tar -c .`;

export interface PodmanMachine extends Machine {
  /** A PATH on which `podman` is that of this machine. */
  readonly controllerPath: string;
}

/** Returns a PATH on which the program `name` runs `command` on the machine. */
export async function exposeProgram(host: Machine, name: string, command: string): Promise<string> {
  const bin = join(host.memory, 'controller');
  await mkdir(bin);
  const script = `#!/bin/sh\nexec ${host.environment.wrap?.join(' ')} ${command} "$@"\n`;
  await writeFile(join(bin, name), script, { mode: 0o755 });
  return `${bin}:${process.env['PATH']}`;
}

/** A machine with the real podman, which has its own storage, locks and network, and `testImage`. */
export async function podmanMachine(): Promise<PodmanMachine> {
  const host = await machineWithOwnNetwork();
  await host.put('/etc/containers/containers.conf', settings);
  await host.put(
    '/etc/containers/storage.conf',
    '[storage]\ndriver = "vfs"\ngraphroot = "/var/lib/containers/storage"\nrunroot = "/run/containers/storage"\n',
  );
  await host.sh(sh`mkdir -p /var/lib/containers; mount -t tmpfs tmpfs /var/lib/containers
${buildImage} | podman import --quiet - ${testImage}`);
  onTestFinished(async () => {
    await host.sh(sh`podman rm --all --force --time 0`);
  });
  return { ...host, controllerPath: await exposeProgram(host, 'podman', '/usr/bin/podman') };
}
