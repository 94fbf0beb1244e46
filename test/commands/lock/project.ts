import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { onTestFinished } from 'vitest';
import { type LockOptions, lockCommand } from '../../../commands/lock/command.ts';
import { type ClusterVars, lockNetwork } from '../../../entries/cluster.ts';
import type { Command } from '../../../lib/cli/program.ts';
import { type InventoryDefinition, type Playbook, play, playbook, tasks } from '../../../lib/index.ts';
import { readLockFile } from '../../../lib/inventory/lock-file.ts';
import { runInProcess } from '../../support/in-process.ts';
import { baseVars } from '../../support/inventory.ts';
import { startRejectingServer } from '../../support/rejecting-server.ts';

export const sha256 = (content: Buffer | string): string => createHash('sha256').update(content).digest('hex');

/** A stub of a chart archive: `lock` does not unpack it. */
export const chartStub = (name: string): Buffer => gzipSync(name);

/** Returns a playbook that only looks up sources. */
export const lookingUp = (lookUp: (vars: ClusterVars) => unknown): Playbook<string, ClusterVars> =>
  playbook<InventoryDefinition<string, ClusterVars>>('look-up', ({ all }) => [
    play('Look up', all, [tasks<ClusterVars>('look-up', async (_, vars) => lookUp(vars))]),
  ]);

/** Returns the var `mirror` with every source below `url`, so that a test cannot reach upstream. */
export const mirrorAt = (url: string, more = ''): string => `mirror:
  kubernetesPackages: ${url}/k8s
  imageRepository: 127.0.0.1:1/k8s
  calicoImages: 127.0.0.1:1/calico
  releases: ${url}/github
  calicoManifests: ${url}/calico
${more}`;

/** Creates a project whose hosts are one local server that counts connections. */
export async function createProject(vars = baseVars) {
  const server = await startRejectingServer();
  onTestFinished(() => server.close());
  const folder = server.createProject({ files: { 'all.yaml': vars } });
  const lockPath = join(folder, 'konverge.lock');
  const run = (command: Command, ...args: readonly string[]) =>
    runInProcess(command, { folder, file: join(folder, 'playbooks/command.ts'), args });
  return {
    folder,
    lockPath,
    run,
    connections: server.connections,
    setVars: (text: string) => writeFileSync(join(folder, 'group_vars/all.yaml'), text),
    lock: <G extends string>(playbooks: LockOptions<G, ClusterVars>['playbooks'], ...args: readonly string[]) =>
      run(lockCommand({ playbooks, network: lockNetwork }), ...args),
    text: () => (existsSync(lockPath) ? readFileSync(lockPath, 'utf8') : undefined),
    pins: () => Object.fromEntries((readLockFile(lockPath) ?? []).map((entry) => [entry.name, entry.sha256])),
  };
}
