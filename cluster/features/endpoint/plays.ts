import { nodeEndpointProbe } from '../../../kube/endpoint/state.ts';
import { type HostView, hostSet, type Play, play, type Step, tasks, type z } from '../../../lib/index.ts';
import { endpointChange } from '../../../roles/endpoint-change/index.ts';
import { firewalld } from '../../../roles/firewalld/index.ts';
import { haproxy } from '../../../roles/haproxy/index.ts';
import { hostname } from '../../../roles/hostname/index.ts';
import { keepalived } from '../../../roles/keepalived/index.ts';
import { localHaproxy } from '../../../roles/local-haproxy/index.ts';
import { type ClusterHost, type GroupLookup, isControlPlane, listNodes } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { buildHaproxyVars, buildKeepalivedVars, buildLocalHaproxyVars } from './index.ts';
import { getBalancer, hasEndpointName, usesVip } from './modes.ts';
import { getEndpoint } from './schema.ts';

const usesLocalHaproxy = (host: ClusterHost): boolean => getBalancer(host) === 'node-local';

/** Returns the step that runs keepalived on the control-plane nodes of a cluster with a virtual IP. */
export const keepalivedStep = (group: GroupLookup): Step<ClusterVars> =>
  keepalived.for((host: ClusterHost) => buildKeepalivedVars(host, group('controlPlane'))).when(usesVip);

/**
 * Returns a play that gives every haproxy of the cluster the current control-plane nodes as backends, and then runs
 * `steps` on those hosts. It has no hosts with an external load balancer.
 */
export function haproxyPlay(
  title: string,
  group: GroupLookup,
  steps: readonly Step<ClusterVars>[] = [],
): Play<ClusterVars> {
  const controlPlanes = group('controlPlane');
  const nodes = listNodes(group);
  const step = nodes.some(usesLocalHaproxy)
    ? localHaproxy
        .for((host: ClusterHost) => buildLocalHaproxyVars(host, controlPlanes, nodes.length))
        .tagged('haproxy')
    : haproxy.for((host: ClusterHost) => buildHaproxyVars(host, controlPlanes));
  return play(title, hostSet(nodes.filter((host) => getBalancer(host) !== undefined)), [step, ...steps]);
}

/** Returns the plays that set up the API endpoint in the mode that the vars select, and remove an earlier one. */
export function endpointPlays(group: GroupLookup, vars: ChangeVars): readonly Play<ClusterVars>[] {
  return [
    haproxyPlay('Set up the API server load balancer', group, [keepalivedStep(group)]),
    ...changePlays(listNodes(group), vars),
  ];
}

// A running cluster changes its mode in this order: start the new load balancer, switch each node's /etc/hosts to it,
// and remove the old one. These steps keep the old one usable in between.

/** The builders of `roleVars` that these steps use. */
export interface ChangeVars {
  readonly hostname: (host: ClusterHost) => z.input<typeof hostname.schema>;
  readonly firewalld: (host: ClusterHost) => z.input<typeof firewalld.schema>;
}

const isNamed = ({ vars }: ClusterHost): boolean => hasEndpointName(vars.cluster);

/** Whether the host may still hold the virtual IP of an earlier mode. */
const mayHaveOldVip = (host: ClusterHost): boolean =>
  isControlPlane(host) && isNamed(host) && getEndpoint(host.vars.cluster).mode !== 'virtual-ip';

export const guardsOldVip = (host: ClusterHost): boolean => host.vars.firewall === 'rules' && mayHaveOldVip(host);

/** Returns the role hostname as a step that leaves the endpoint's address on a Node to `endpointPlays`. */
export const hostnameStep = (vars: Pick<ChangeVars, 'hostname'>): Step<ClusterVars> =>
  hostname.for((host: ClusterHost) => ({
    ...vars.hostname(host),
    ...(isNamed(host) && { keepEndpoint: getEndpoint(host.vars.cluster).host }),
  }));

export const withVars = (host: HostView, vars: ClusterVars): ClusterHost => ({ ...host, vars });

const changeStep = (step: 'switch' | 'release-vip', vars: ChangeVars): Step<ClusterVars> =>
  endpointChange.for((host: ClusterHost) => {
    const { mode, host: name, port, hostsAddress: address } = getEndpoint(host.vars.cluster);
    return { step, mode, name, port, address, ipv6: vars.hostname(host).ipv6 };
  });

/** Returns the plays that follow the start of the new load balancer. An endpoint without a name has none. */
function changePlays(nodes: readonly ClusterHost[], vars: ChangeVars): readonly Play<ClusterVars>[] {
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
