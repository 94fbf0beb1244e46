import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { sshArguments } from '../../test/lab/identity.ts';
import { type HostName, hostNames, productionRecordsDir } from '../../test/lab/layout.ts';
import type { SharedCluster, SharedClusters } from './plan.ts';

// The lab, as scripts/test-faults.ts uses it.

export const programs = process.env['KONVERGE_LAB_PROGRAMS'] ?? '';

const succeeds = (args: readonly string[]): boolean =>
  spawnSync(process.execPath, ['test/lab/cli.ts', ...args], { stdio: 'inherit' }).status === 0;

export function lab(...args: readonly string[]): void {
  if (!succeeds(args)) throw new Error(`npm run lab -- ${args.join(' ')} failed`);
}

// Each host of a usable cluster has this file, which names the cluster and the programs. A reset or a power cycle removes it.
const marker = '/run/konverge-shared-cluster';
const markerText = (cluster: SharedCluster): string => `${cluster}\n${programs}\n`;

const onHost = (host: HostName, command: string, input = ''): boolean =>
  spawnSync('ssh', [...sshArguments(host), command], { input }).status === 0;

export const sharedClusters: SharedClusters = {
  isUsable: (cluster) => hostNames.every((host) => onHost(host, `cmp - ${marker}`, markerText(cluster))),
  setUsable(cluster) {
    for (const host of hostNames) {
      if (cluster === undefined) onHost(host, `rm -f ${marker}`);
      else onHost(host, `cat >${marker}`, markerText(cluster));
    }
  },
  replace(cluster) {
    if (cluster === 'default cluster') return succeeds(['cluster']);
    // Without its record, the test starts a new production cluster, with the vars that it needs.
    rmSync(productionRecordsDir, { recursive: true, force: true });
    return true;
  },
};
