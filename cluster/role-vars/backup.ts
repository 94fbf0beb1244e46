import { resolve } from 'node:path';
import type { HostSet } from '../../lib/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import { type ClusterHost, externalEtcd, usesExternalEtcd } from '../topology.ts';

/** Builds the vars of role backup. A relative `backup.directory` is resolved against `folder`, the inventory directory. */
export function buildBackupVars({ vars }: ClusterHost, etcd: HostSet<ClusterVars>, folder: string) {
  const { schedule: _, directory, ...settings } = vars.backup;
  return { ...settings, ...buildContentVars(vars, etcd), directory: resolve(folder, directory) };
}

export const buildBackupScheduleVars = ({ vars }: ClusterHost, etcd: HostSet<ClusterVars>) => ({
  ...buildContentVars(vars, etcd),
  keep: vars.backup.keep,
  schedule: vars.backup.schedule,
});

/** Builds the vars that manual and scheduled backups share. */
function buildContentVars(vars: ClusterVars, etcd: HostSet<ClusterVars>) {
  const external = externalEtcd(vars, etcd);
  return {
    cluster: vars.cluster.name,
    apiPort: vars.cluster.apiPort,
    versions: vars.versions,
    ...(external === undefined ? {} : { externalEtcd: external }),
  };
}

export const buildRestoreVars = ({ vars }: ClusterHost, members: HostSet<ClusterVars>) => ({
  cluster: vars.cluster.name,
  apiPort: vars.cluster.apiPort,
  members: members.hosts.map(({ name, address }) => ({ name, address })),
  external: usesExternalEtcd({ vars }),
  dataDir: vars.etcd.dataDir,
});
