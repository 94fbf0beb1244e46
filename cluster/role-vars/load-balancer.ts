import type { HostSet } from '../../lib/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import type { ClusterHost } from '../topology.ts';

/** Builds the vars of role haproxy, with every API server as a backend. */
export const buildHaproxyVars = ({ vars }: ClusterHost, { hosts }: HostSet<ClusterVars>) => ({
  ...vars.haproxy,
  port: vars.cluster.endpoint.port,
  backends: hosts.map(({ name, address }) => ({ name, address, port: vars.cluster.apiPort })),
});

/** Builds the vars of role keepalived, with every control-plane node as a VRRP member. */
export function buildKeepalivedVars({ vars }: ClusterHost, { hosts }: HostSet<ClusterVars>) {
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

/** Returns the keepalived priority of a node. The default is 100, 99, 98 … in inventory order. */
export function keepalivedPriority(host: ClusterHost, controlPlanes: readonly { readonly name: string }[]): number {
  const index = controlPlanes.findIndex(({ name }) => name === host.name);
  return host.vars.keepalived.priority ?? Math.max(1, 100 - Math.max(0, index));
}
