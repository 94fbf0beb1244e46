import { fields, type Problem } from '../../lib/index.ts';
import { getNodePortRange, listHostPorts } from '../role-vars/ports.ts';
import { type ClusterCheck, type ClusterHost, controlPlanesOf } from './cluster-host.ts';

const { port } = fields;
const path = ['kubeadm', 'apiServerExtraArgs', 'service-node-port-range'];

/** Services are published on ports that nothing else of the cluster listens on; most of it does on a control plane. */
export const nodePorts: ClusterCheck = (hosts) => controlPlanesOf(hosts).slice(0, 1).flatMap(judge);

function judge(host: ClusterHost): readonly Problem[] {
  const range = getNodePortRange(host.vars);
  const [low, high] = limitsOf(range);
  if (!/^\d+-\d+$/.test(range) || low > high || ![low, high].every((each) => port.safeParse(each).success)) {
    const fix = "write the first and the last port: '30000-32767'";
    return [{ path, message: `'${range}' is no range of ports`, fix }];
  }
  const holds = (what: string): boolean => {
    const [first, last] = limitsOf(what);
    return first <= high && last >= low;
  };
  // That is told by the check of the endpoint.
  if (holds(`${host.vars.cluster.endpoint.port}`)) return [];
  const others = listHostPorts(host).filter(({ owner, what }) => owner !== 'NodePorts' && holds(what));
  if (others.length === 0) return [];
  const names = others.map(({ what, owner }) => `${what} of ${owner ?? 'the network plugin'}`);
  const message = `${range} holds ${[...new Set(names)].join(', ')}`;
  return [{ path, message, fix: 'take a range without them, such as 30000-32767' }];
}

/** `30000-32767/tcp`; what is no port lies nowhere. */
function limitsOf(what: string): readonly [number, number] {
  const [, low, high] = /^(\d+)(?:-(\d+))?/.exec(what) ?? [];
  return [Number(low), Number(high ?? low)];
}
