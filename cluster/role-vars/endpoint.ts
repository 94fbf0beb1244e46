import type { ClusterVars } from '../schema/index.ts';

/** How the API is reached: by everybody at its one address, and at each control plane's own. */
export function endpointOf({ cluster }: Pick<ClusterVars, 'cluster'>) {
  const { name, vip, port } = cluster.endpoint;
  return { endpoint: name ?? vip, endpointPort: port, vip, apiPort: cluster.apiPort };
}
