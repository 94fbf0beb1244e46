import { type Context, type HostHandle, type Probe } from '../../lib/index.ts';
import { type ApiServer, apiProbe } from '../api/kubectl.ts';
import { printNodes } from '../api/nodes.ts';
import { type ControlPlaneAccess, hostApiServer, listClusterNodes } from '../control-plane/nodes.ts';

export const nodeNamesProbe = (api: ApiServer): Probe<readonly string[]> =>
  apiProbe('node-names', api, printNodes({ output: 'jsonpath={.items[*].metadata.name}' }), (text) =>
    text.trim().split(' '),
  );

/**
 * Whether the host is the cluster's only Node. Its pods have nowhere to go, so a drain would stop them all, or wait
 * for a PodDisruptionBudget that can never be met. The API decides, because Nodes may have joined without konverge.
 */
export async function isOnlyNode(
  { host, inventory }: Context,
  via: HostHandle,
  vars: ControlPlaneAccess,
): Promise<boolean> {
  if (listClusterNodes(inventory, vars.controlPlaneGroup).some(({ name }) => name !== host.name)) return false;
  const names = await via.read(nodeNamesProbe(hostApiServer(via.host, vars)));
  return names.every((name) => name === host.name);
}
