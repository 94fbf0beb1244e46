import { resolve } from 'node:path';
import type { HostSet, HostView } from '../../lib/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import { externalEtcd, usesExternalEtcd } from '../topology.ts';

type Vars = Pick<HostView<ClusterVars>, 'vars'>;

/** `etcd`: the hosts of that group; `folder`: where the inventory lies. */
export function backupOf({ vars }: Vars, etcd: HostSet<ClusterVars>, folder: string) {
  const { schedule: _, directory, ...settings } = vars.backup;
  return { ...settings, ...contentOf(vars, etcd), directory: resolve(folder, directory) };
}

export const backupScheduleOf = ({ vars }: Vars, etcd: HostSet<ClusterVars>) => ({
  ...contentOf(vars, etcd),
  keep: vars.backup.keep,
  schedule: vars.backup.schedule,
});

/** What is in a backup, and how it is come by. */
function contentOf(vars: ClusterVars, etcd: HostSet<ClusterVars>) {
  const external = externalEtcd(vars, etcd);
  return {
    cluster: vars.cluster.name,
    apiPort: vars.cluster.apiPort,
    versions: vars.versions,
    ...(external === undefined ? {} : { externalEtcd: external }),
  };
}

/** `members`: who runs etcd. */
export const restoreOf = ({ vars }: Vars, members: HostSet<ClusterVars>) => ({
  cluster: vars.cluster.name,
  apiPort: vars.cluster.apiPort,
  members: members.hosts.map(({ name, address }) => ({ name, address })),
  external: usesExternalEtcd({ vars }),
  dataDir: vars.etcd.dataDir,
});
