import pLimit from 'p-limit';
import { stringify } from 'yaml';
import { collectCredentials } from '../../lib/cli/credentials.ts';
import { createHostPool, type HostPool } from '../../lib/engine/host-pool.ts';
import { runProbe } from '../../lib/engine/results.ts';
import { asKonvergeError, badInput, type Probe } from '../../lib/index.ts';
import type { Host } from '../../lib/inventory/types.ts';
import {
  type ClusterFiles,
  type DiscoveredCluster,
  type Files,
  formatHosts,
  hostsFile,
  type InitOptions,
  parseEntry,
  validate,
  varsFile,
} from './cluster-files.ts';
import { type ClusterFlags, readSshSettings } from './flags.ts';

// `konverge init --from`: connects to the hosts of a running cluster, and builds the project's files.

/** Reads the cluster with the SSH flags. Hosts are neither locked nor changed. */
async function discover(
  from: string,
  flags: ClusterFlags,
  run: NonNullable<InitOptions['discover']>,
): Promise<DiscoveredCluster> {
  const entry: Host = {
    name: from,
    address: from,
    groups: [],
    vars: {},
    ssh: readSshSettings(flags),
    become: { method: 'auto' },
    local: false,
  };
  const passwords = { askPass: false, askBecomePass: flags['ask-become-pass'] === true };
  const { hosts, options: connection } = await collectCredentials([entry], new Set([from]), passwords);
  const pools = new Map<string, HostPool>();
  const createPool = (address: string): HostPool =>
    createHostPool([{ ...entry, ...hosts[0], name: address, address }], { check: true, connection });
  const limit = pLimit(20);
  async function read<State>(address: string, probe: Probe<State>): Promise<State> {
    try {
      const { session } = await pools.getOrInsertComputed(address, () => createPool(address)).open(address);
      return await runProbe(session, probe);
    } catch (thrown) {
      const error = asKonvergeError(thrown).at({ host: address });
      if (address === from || error.code !== 'Unreachable') throw error;
      throw error.with({
        fix: `every node is read at its InternalIP; if only ${from} is reachable from here, add --jump ${from}`,
      });
    }
  }
  try {
    return await run({
      from,
      read: (address, probe) => limit(() => read(address, probe)),
      podSubnet: flags['pod-subnet'],
    });
  } finally {
    limit.clearQueue();
    await Promise.all([...pools.values()].map((pool) => pool.close()));
  }
}

/** Unlike a new cluster, this one is written even if its vars are invalid, so that the operator can correct them. */
export async function buildDiscoveredFiles(
  flags: ClusterFlags,
  starter: Files,
  options: InitOptions,
): Promise<ClusterFiles> {
  const conflict = ['control-plane', 'workers', 'vip', 'load-balancer', 'kubernetes', 'name', 'service-subnet'].find(
    (name) => name in flags,
  );
  if (conflict !== undefined)
    throw badInput(`--from reads the cluster, so --${conflict} has no effect`, { fix: `remove --${conflict}` });
  if (options.discover === undefined)
    throw badInput('this program cannot read a cluster', { fix: 'run npx konverge init' });
  const cluster = await discover(parseEntry('--from', flags.from ?? '').address, flags, options.discover);
  const [schemaLine] = (starter.get(varsFile) ?? '').split('\n');
  // With the quotes of YAML 1.1, no value looks like another type.
  const format = (vars: unknown): string =>
    `${schemaLine}\n\n${stringify(vars, { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false })}`;
  const files = new Map([
    [hostsFile, formatHosts(starter.get(hostsFile) ?? '', cluster, readSshSettings(flags))],
    ...[...cluster.vars].map(([path, vars]) => [path, format(vars)] as const),
  ]);
  const { notes, problems } = await validate(cluster, readSshSettings(flags), files, options);
  return { files, hosts: cluster, notes: [...cluster.notes, ...notes], problems: [...cluster.obstacles, ...problems] };
}
