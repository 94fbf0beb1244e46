import { type Context, type Probe, refused } from '../../lib/index.ts';
import { actingNode, type ControlPlaneAccess, listCandidates, noControlPlane } from '../control-plane/nodes.ts';
import { type AddonRecords, addonRecordsProbe, noRecordsProbe } from './record.ts';

interface InstallerAccess extends ControlPlaneAccess {
  /** The control-plane nodes that `--limit` selects. Default: all. */
  readonly selected?: readonly string[] | undefined;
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
  const { controlPlaneGroup: group, apiPort, selected } = access;
  const isSelected = (name: string): boolean => selected?.includes(name) ?? true;
  // With a healthy node, the offline run validates every add-on, and `bundle` sees its downloads.
  const installer = await actingNode(context, group, { isSelected, healthyOn: apiPort, assumeHealthy: true });
  const { name } = context.host;
  if (installer !== undefined) return installer.host.name === name ? addonRecordsProbe : undefined;
  if (context.check) return listCandidates(context, group, { isSelected })[0] === name ? noRecordsProbe : undefined;
  if (selected === undefined)
    throw refused(noControlPlane, { fix: 'add-ons need a running cluster: check the earlier plays for errors' });
  throw refused('--limit selects no control-plane node with a ready API server', {
    fix: 'add a healthy control-plane node to --limit, or pass --skip-tags addons',
  });
}
