import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mirror, mirrorContainer, network } from '../lab/layout.ts';
import { podman } from '../lab/podman.ts';

/** Returns the arguments of nsenter for the mirror's network namespace. */
export async function inMirrorNetwork(): Promise<readonly string[]> {
  const { stdout } = await podman`podman inspect --type container --format ${'{{.State.Pid}}'} ${mirrorContainer}`;
  return ['--target', stdout.trim(), '--net'];
}

/** Blocks or allows TCP from these addresses to the lab's mirror, which plays upstream. NTP keeps working. */
export async function setUpstreamReachable(
  reachable: boolean,
  from: readonly string[] = [network.subnet],
): Promise<void> {
  const rule = reachable ? ['-F', 'INPUT'] : ['-I', 'INPUT', '-s', from.join(','), '-p', 'tcp', '-j', 'REJECT'];
  execFileSync('nsenter', [...(await inMirrorNetwork()), 'iptables', ...rule]);
}

/** Lets skopeo, run with this home directory, use the lab's registry without TLS. */
export function trustLabRegistry(home: string): void {
  mkdirSync(join(home, '.config/containers'), { recursive: true });
  const registry = `[[registry]]\nlocation = "127.0.0.1:${mirror.publishedRegistryPort}"\ninsecure = true\n`;
  writeFileSync(join(home, '.config/containers/registries.conf'), registry);
}
