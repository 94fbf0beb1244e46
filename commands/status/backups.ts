// The backups of the cluster on the controller.

import { statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type ClusterHost, getApiServer } from '../../cluster/core/topology.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { clusterIdProbe, recordedClusterIdProbe } from '../../kube/backup/cluster-id.ts';
import { ifReachable } from '../../kube/query-hosts.ts';
import type { ReadContext } from '../../lib/index.ts';
import { listBackups, type StoredBackup } from '../../roles/backup/internal.ts';

export interface Backup {
  readonly file: string;
  readonly at: Date;
  readonly bytes: number;
  /** Set if it is not encrypted. */
  readonly isPlain?: boolean;
}

/**
 * Chooses from a list that has the newest first. A backup without an id may be another cluster's, so it counts only until
 * the cluster has one with its id. If that id is unknown, none can be ruled out.
 */
function chooseBackup(backups: readonly StoredBackup[], id: string | undefined): StoredBackup | undefined {
  if (id === undefined) return backups[0];
  return backups.find((backup) => backup.id === id) ?? backups.find((backup) => backup.id === undefined);
}

/** `ready` is a control-plane node whose API server is ready, and `reachable` are all that respond. */
export async function findNewestBackup(
  context: Pick<ReadContext<ClusterVars>, 'folder' | 'hosts' | 'read'>,
  ready: ClusterHost | undefined,
  reachable: readonly ClusterHost[],
): Promise<Backup | undefined> {
  const vars = context.hosts[0]?.vars;
  if (vars === undefined) return undefined;
  const directory = resolve(context.folder, vars.backup.directory);
  const backups = listBackups(directory, vars.cluster.name);
  if (backups.length === 0) return undefined;

  const ids = await Promise.all(
    ready === undefined
      ? reachable.map(({ name }) => ifReachable(() => context.read(name, recordedClusterIdProbe)))
      : [ifReachable(() => context.read(ready.name, clusterIdProbe(getApiServer(ready))))],
  );
  const newest = chooseBackup(backups, ids.find(Boolean));
  if (newest === undefined) return undefined;
  const file = join(directory, newest.name);
  const { mtime, size } = statSync(file);
  return { file, at: mtime, bytes: size, isPlain: !newest.isEncrypted };
}
