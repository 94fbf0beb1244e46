import type { HostSet, HostView } from '../../lib/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import { keepalivedPriority } from './priorities.ts';

type Vars = Pick<HostView<ClusterVars>, 'vars'>;

/** haproxy hands requests to the API server of every control plane. */
export const haproxyOf = ({ vars }: Vars, { hosts }: HostSet<ClusterVars>) => ({
  ...vars.haproxy,
  port: vars.cluster.endpoint.port,
  backends: hosts.map(({ name, address }) => ({ name, address, port: vars.cluster.apiPort })),
});

/** Every control plane may hold the VIP, in the order of their priorities. */
export function keepalivedOf({ vars }: Vars, { hosts }: HostSet<ClusterVars>) {
  const { priority: _, ...settings } = vars.keepalived;
  return {
    ...settings,
    vip: vars.cluster.endpoint.vip,
    members: hosts.map((host) => ({
      name: host.name,
      address: host.address,
      priority: keepalivedPriority(host, hosts),
    })),
    livenessUrl: `http://127.0.0.1:${vars.haproxy.livenessPort}/alive`,
  };
}
