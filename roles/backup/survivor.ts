// Finds the newest data of a cluster whose API is down, as when etcd has lost its quorum.

import { fileExistsProbe } from '../../kube/api/record.ts';
import { parseSnapshotRevision, survivorFolder, survivorSnapshot } from '../../kube/backup/archive-script.ts';
import type { BackupVars } from '../../kube/backup/vars.ts';
import { listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { currentManifest } from '../../kube/control-plane/stop.ts';
import { type EtcdComparison, memberClientFlags } from '../../kube/etcd/comparison.ts';
import { databaseProbe } from '../../kube/etcd/database.ts';
import { etcdToolsDir, installEtcdTools, noEtcdutl } from '../../kube/etcd/etcdctl.ts';
import { clientUrl } from '../../kube/etcd/members.ts';
import { noDatabaseFix } from '../../kube/etcd/repairs.ts';
import { adminConf } from '../../kube/paths.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import {
  absent,
  type Context,
  type HostHandle,
  type HostView,
  output,
  type Resource,
  refused,
  removal,
  sh,
} from '../../lib/index.ts';
import { shellFile } from '../../lib/internal.ts';

/** A member's host, and the path of its database file. */
interface Survivor {
  readonly handle: HostHandle;
  readonly database: string;
}

interface Survivors {
  readonly found: readonly Survivor[];
  /** The members that could not be examined. */
  readonly unreachable: readonly string[];
}

const getNoDataFix = (unreachable: readonly string[]): string =>
  unreachable.length === 0
    ? noDatabaseFix
    : `restore SSH access to ${unreachable.join(', ')}, which may have the data, and run npx konverge backup again; mark a host that is gone with state: 'leaving' first`;

/** @throws Refused if no member has data, or if the only ones that are known to work cannot be read */
export async function findSurvivors(
  context: Context,
  vars: BackupVars,
  hosts: readonly HostView[],
  { members }: EtcdComparison,
): Promise<Survivors> {
  const trusted = hosts.filter(
    (host) => !members.some(({ name, standing }) => name === host.name && standing === 'odd'),
  );
  const results = await queryHosts(context, trusted, ({ read }) =>
    read(databaseProbe(vars.externalEtcd !== undefined)),
  );
  const working = results.filter(({ host }) => members.some(({ name, hasLeader }) => name === host.name && hasLeader));
  if (working.length > 0 && working.every(({ answer }) => answer === undefined)) {
    const names = working.map(({ host }) => host.name).join(', ');
    throw refused(`etcd is working on unreachable ${names}, so the data of the other members may be outdated`, {
      fix: `restore SSH access to ${names}`,
    });
  }
  const survivors = results.flatMap(({ reach, answer }) =>
    reach && answer ? { handle: reach, database: answer } : [],
  );
  const unreachable = results.filter(({ answer }) => answer === undefined).map(({ host }) => host.name);
  if (survivors.length > 0) return { found: survivors, unreachable };
  throw refused('no API server is ready, and no reachable etcd member has the data of a cluster', {
    fix: getNoDataFix(unreachable),
  });
}

const defineCopyDatabase = shellFile(new URL('./copy-database.sh', import.meta.url));

/** Returns the output of `snapshot status`, which checks every page. A damaged database is a result, not a failure. */
function copiedDatabase({ handle, database }: Survivor, isExternal: boolean): Resource<unknown, string> {
  const ctl = sh`ctl --endpoints=${clientUrl(handle.host.address)} ${memberClientFlags(isExternal)}`;
  const run = sh`set +e +o pipefail
umask 077
${removal}
remove_tree ${survivorFolder} && mkdir -p ${survivorFolder} || exit 1
${installEtcdTools(isExternal, currentManifest('etcd'))}
${defineCopyDatabase()}
{ ${ctl} endpoint status && ${ctl} --command-timeout=600s snapshot save ${survivorSnapshot}; } >/dev/null 2>&1 ||
  copy_database ${database} ${survivorSnapshot} || exit 1
utl snapshot status ${survivorSnapshot} -w json 2>&1 | grep -v -e '^Deprecated' -e '^$' | head -n 5`;
  return output('copy the database of etcd', { run, parse: (text) => text.trim(), timeout: 1800 });
}

/** Copies each survivor's database, and returns the host with the highest revision. @throws Refused if all are damaged */
async function chooseNewest(context: Context, vars: BackupVars, survivors: Survivors): Promise<HostHandle> {
  const copies: { readonly handle: HostHandle; readonly revision: number }[] = [];
  for (const survivor of survivors.found) {
    const { handle } = survivor;
    const [{ out }] = await handle.ensure(copiedDatabase(survivor, vars.externalEtcd !== undefined));
    if (out?.includes(noEtcdutl)) {
      const { name } = handle.host;
      throw refused(`${name} has an etcd database, but no etcdutl to verify and restore it`, {
        fix: `copy etcdutl from the release archive of its etcd version to ${etcdToolsDir(vars.externalEtcd !== undefined)} on each member, then run npx konverge backup again`,
      });
    }
    // A dry run makes no copies, so all survivors rank equally.
    const revision = out === undefined ? 0 : parseSnapshotRevision(out);
    if (revision !== undefined) copies.push({ handle, revision });
    if (out === undefined) continue;
    const result = revision === undefined ? `cannot be read: ${out.split('\n')[0]}` : `has revision ${revision}`;
    context.note(`the etcd database of ${handle.host.name} ${result}`);
  }
  const [newest] = copies.toSorted((a, b) => b.revision - a.revision);
  if (newest === undefined)
    throw refused('no etcd member has a readable database', { fix: getNoDataFix(survivors.unreachable) });
  return newest.handle;
}

/** Returns a control-plane node that has the cluster's keys, if possible the one that has the snapshot. */
async function findNodeWithKeys(context: Context, vars: BackupVars, preferred: string): Promise<HostHandle> {
  const hosts = listControlPlanes(context.inventory, vars.controlPlaneGroup);
  const results = await queryHosts(context, hosts, ({ read }) => read(fileExistsProbe(adminConf)));
  const nodes = results.flatMap(({ reach, answer }) => (reach && answer ? reach : []));
  const node = nodes.find(({ host }) => host.name === preferred) ?? nodes[0];
  if (node !== undefined) return node;
  throw refused("no reachable control-plane node has the cluster's keys", {
    fix: 'start a control-plane node, or see "Recover on new machines" in node_modules/konverge/docs/operations/backup-restore.md',
  });
}

/** Passes the snapshot through the controller's memory, so that it is never on its disk unencrypted. */
function transferredSnapshot(source: HostHandle): Resource<undefined> {
  const readChunk = (index: number): Promise<Buffer> =>
    source.read({ script: sh`dd if=${survivorSnapshot} bs=4M skip=${index} count=1 2>/dev/null`, parse: (out) => out });
  const self: Resource<undefined> = {
    kind: 'etcd-snapshot',
    id: source.host.name,
    probe: { script: sh`:`, parse: () => undefined },
    diff: (_, prior) => (prior.changed(self) ? [] : [{ path: 'copy to this node' }]),
    async apply(host) {
      const what = `copy the etcd snapshot from ${source.host.name}`;
      await host.run(sh`umask 077; mkdir -p ${survivorFolder} && : >${survivorSnapshot}`, { what });
      for (let index = 0; ; index += 1) {
        const stdin = await readChunk(index);
        if (stdin.length === 0) return;
        await host.run(sh`cat >>${survivorSnapshot}`, { stdin, what });
      }
    },
  };
  return self;
}

/** Puts the newest data at `survivorSnapshot` on a control-plane node, and calls `use` with that node. */
export async function withNewestSnapshot(
  context: Context,
  vars: BackupVars,
  survivors: Survivors,
  use: (node: HostHandle) => Promise<void>,
): Promise<void> {
  const newest = await chooseNewest(context, vars, survivors);
  const node = await findNodeWithKeys(context, vars, newest.host.name);
  if (node.host.name !== newest.host.name) await node.ensure(transferredSnapshot(newest));
  await use(node);
  const others = survivors.found.map(({ handle }) => handle).filter(({ host }) => host.name !== node.host.name);
  for (const handle of [node, ...others]) await handle.ensure(absent(survivorFolder, { recursive: true }));
}
