// A running cluster changes its mode in this order: start the new load balancer, switch each node's /etc/hosts to it,
// and remove the old one. These steps keep the old one usable in between.

import { nodeEndpointProbe } from '../../kube/endpoint/state.ts';
import { type HostView, hostSet, type Play, play, type Step, tasks, type z } from '../../lib/index.ts';
import { endpointChange } from '../../roles/endpoint-change/index.ts';
import { firewalld, type firewalldVars } from '../../roles/firewalld/index.ts';
import { hostname, type hostnameVars } from '../../roles/hostname/index.ts';
import { listHostPorts } from '../role-vars/ports.ts';
import type { ClusterVars } from '../schema/index.ts';
import { type ClusterHost, isControlPlane } from '../topology.ts';
import { getEndpoint, hasEndpointName } from './index.ts';

/** The builders of `roleVars` that these steps use. */
export interface ChangeVars {
  readonly hostname: (host: ClusterHost) => z.input<typeof hostnameVars>;
  readonly firewalld: (host: ClusterHost) => z.input<typeof firewalldVars>;
}

const isNamed = ({ vars }: ClusterHost): boolean => hasEndpointName(vars.cluster);

/** Whether the host may still hold the virtual IP of an earlier mode. */
const mayHaveOldVip = (host: ClusterHost): boolean =>
  isControlPlane(host) && isNamed(host) && getEndpoint(host.vars.cluster).mode !== 'virtual-ip';

const guardsOldVip = (host: ClusterHost): boolean => host.vars.firewall === 'rules' && mayHaveOldVip(host);

/** Returns the role hostname as a step that leaves the endpoint's address on a Node to `endpointPlays`. */
export const hostnameStep = (vars: Pick<ChangeVars, 'hostname'>): Step<ClusterVars> =>
  hostname.for((host: ClusterHost) => ({
    ...vars.hostname(host),
    ...(isNamed(host) && { keepEndpoint: getEndpoint(host.vars.cluster).host }),
  }));

const withVars = (host: HostView, vars: ClusterVars): ClusterHost => ({ ...host, vars });

/** Returns the role firewalld as steps that keep the ports of an earlier virtual IP open while it exists. */
export const firewallSteps = (vars: Pick<ChangeVars, 'firewalld'>, [first]: readonly ClusterHost[]) => [
  firewalld.for(vars.firewalld).when((host: ClusterHost) => !guardsOldVip(host)),
  tasks<ClusterVars>(
    firewalld.role,
    async (context, hostVars) => {
      const host = withVars(context.host, hostVars);
      const { vipFiles } = await context.read(nodeEndpointProbe);
      const kept = vipFiles.length > 0 && { ports: [...listHostPorts(host, first, 'virtual-ip')] };
      await context.use(firewalld({ ...vars.firewalld(host), ...kept }));
    },
    { when: guardsOldVip },
  ),
];

const changeStep = (step: 'switch' | 'release-vip', vars: ChangeVars): Step<ClusterVars> =>
  endpointChange.for((host: ClusterHost) => {
    const { mode, host: name, port, hostsAddress: address } = getEndpoint(host.vars.cluster);
    return { step, mode, name, port, address, ipv6: vars.hostname(host).ipv6 };
  });

/** Returns the plays that follow the start of the new load balancer. An endpoint without a name has none. */
export function changePlays(nodes: readonly ClusterHost[], vars: ChangeVars): readonly Play<ClusterVars>[] {
  const closePorts = tasks<ClusterVars>(
    firewalld.role,
    async (context, hostVars) => {
      const { vipFiles } = await context.read(nodeEndpointProbe);
      // A dry run still finds the files that a real run has just deleted.
      const mayBeReleased = context.check ? vipFiles.length > 0 : vipFiles.length === 0;
      if (mayBeReleased) await context.use(firewalld(vars.firewalld(withVars(context.host, hostVars))));
    },
    { when: guardsOldVip },
  );
  return [
    play('Point nodes at the API endpoint', hostSet(nodes.filter(isNamed)), [changeStep('switch', vars)]),
    play('Remove an unused virtual IP', hostSet(nodes.filter(mayHaveOldVip)), [
      changeStep('release-vip', vars),
      closePorts,
    ]),
  ].filter(({ hosts }) => hosts.length > 0);
}
