import { type Context, command, type Probe, refused, removal, sh } from '../../lib/index.ts';
import { abbreviateNames, named, rollbackDir } from '../../lib/internal.ts';
import { listClusterNodes, listControlPlanes } from '../control-plane/nodes.ts';
import { queryHosts } from '../query-hosts.ts';

/** The node-local haproxy has its own unit, so that it can run beside the operator's haproxy or that of a virtual IP. */
export const localUnit = 'konverge-haproxy.service';
export const localUnitFile = `/etc/systemd/system/${localUnit}`;
export const localConfig = '/etc/haproxy/konverge.cfg';

export const localAdminPaths = {
  socket: '/var/lib/haproxy/konverge-local.sock',
  markers: '/run/konverge/out-of-service-local',
};

/** Stops the node-local haproxy and deletes its files. The unit file goes last, so an interrupted removal is repeated. */
export const localHaproxyAbsent = command('remove the node-local haproxy', {
  changes: [{ path: `stop and delete ${localUnit}` }],
  unless: sh`[ ! -e ${localUnitFile} ] && [ ! -e ${localConfig} ]`,
  run: sh`${removal}
[ ! -e ${localUnitFile} ] || systemctl disable --now ${localUnit} || exit 1
remove_tree ${localAdminPaths.markers} ${rollbackDir(localUnit)}
rm -f ${localAdminPaths.socket} ${localConfig} ${localUnitFile} && systemctl daemon-reload`,
});

// A run with --limit updates the haproxy of the selected nodes only. These checks cover the others.

/** Reads the names of the backends. There are none on a node that has not been set up. */
export const backendNamesProbe: Probe<ReadonlySet<string>> = {
  script: named('haproxy-backends', sh`sed -n 's/^ *server \([^ ]*\) .*/\1/p' ${localConfig} 2>/dev/null; exit 0`),
  parse: (out) => new Set(out.toString('utf8').split('\n').filter(Boolean)),
};

const update = 'run `npx konverge site --tags haproxy` without --limit';

/** Returns the reachable nodes whose backends are not the control-plane nodes, and whether each has any of them. */
async function findOutdatedNodes(context: Context, group: string) {
  const expected = listControlPlanes(context.inventory, group).map(({ name }) => name);
  const nodes = listClusterNodes(context.inventory, group);
  const results = await queryHosts(context, nodes, (handle) => handle.read(backendNamesProbe));
  return results.flatMap(({ host: { name }, answer: backends }) => {
    if (backends === undefined || backends.size === 0) return [];
    const known = expected.filter((backend) => backends.has(backend)).length;
    return known === expected.length && known === backends.size ? [] : [{ name, hasBackend: known > 0 }];
  });
}

/**
 * Notes the nodes whose haproxy has an outdated list of API servers. Does nothing in a dry run, which has updated none.
 * @throws Refused if a node would have no API server left
 */
export async function checkBackends(context: Context, group: string): Promise<void> {
  if (context.check) return;
  const outdated = await findOutdatedNodes(context, group);
  const stranded = outdated.filter(({ hasBackend }) => !hasBackend).map(({ name }) => name);
  if (stranded.length > 0) {
    throw refused(
      `haproxy on ${abbreviateNames(stranded)} has none of the inventory's control-plane nodes as a backend`,
      {
        fix: `${update}, then run this command again`,
      },
    );
  }
  const names = outdated.map(({ name }) => name);
  if (names.length > 0)
    context.note(`haproxy on ${abbreviateNames(names)} has an outdated list of API servers; ${update}`);
}
