import { type Context, type HostView, type Probe, refused } from '../../lib/index.ts';
import { toRoleContext } from '../../lib/internal.ts';
import {
  type ControlPlaneAccess,
  hostApiServer,
  isHealthyControlPlane,
  listControlPlanes,
  noControlPlane,
} from '../control-plane/nodes.ts';
import { apiStateProbe } from '../kubeadm/state.ts';
import { ifReachable, tryConnect } from '../query-hosts.ts';
import { type AddonRecords, addonRecordsProbe, noRecordsProbe } from './record.ts';

/** The offline run assumes a healthy node, so that it validates every add-on and `bundle` sees its downloads. */
const healthy = { api: 'ready', configured: true, initUnfinished: false } as const;

export interface InstallerAccess extends ControlPlaneAccess {
  /** The control-plane nodes that `--limit` selects. Default: all. */
  readonly selected?: readonly string[] | undefined;
}

/** Lists the control-plane nodes that take part in the run and have not failed. */
function listCandidates(context: Context, { controlPlaneGroup, selected }: InstallerAccess): readonly HostView[] {
  const { failedHosts } = toRoleContext(context);
  return listControlPlanes(context.inventory, controlPlaneGroup).filter(
    ({ name }) => !failedHosts.has(name) && (selected?.includes(name) ?? true),
  );
}

async function findInstaller(context: Context, access: InstallerAccess): Promise<string | undefined> {
  for (const host of listCandidates(context, access)) {
    const handle = await tryConnect(context, host.name);
    const probe = { ...apiStateProbe(hostApiServer(host, access)), assumed: healthy };
    const state = handle && (await ifReachable(() => handle.read(probe)));
    if (state !== undefined && isHealthyControlPlane(state)) return host.name;
  }
  return undefined;
}

/**
 * Returns the probe for the records of the add-ons if the current host is the one that manages them, and otherwise
 * undefined. Under `--check` without a cluster, that is the node that would create it.
 * @throws Refused if no control-plane node is healthy
 */
export async function recordsProbeOnInstaller(
  context: Context,
  access: InstallerAccess,
): Promise<Probe<AddonRecords> | undefined> {
  const installer = await findInstaller(context, access);
  if (installer !== undefined) return installer === context.host.name ? addonRecordsProbe : undefined;
  if (context.check) return listCandidates(context, access)[0]?.name === context.host.name ? noRecordsProbe : undefined;
  if (access.selected === undefined)
    throw refused(noControlPlane, { fix: 'add-ons need a running cluster: check the earlier plays for errors' });
  throw refused('--limit selects no control-plane node with a ready API server', {
    fix: 'add a healthy control-plane node to --limit, or pass --skip-tags addons',
  });
}
