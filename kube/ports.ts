import { z } from 'zod';
import { fields } from '../lib/index.ts';

/** A port or IP protocol on which a cluster component listens. */
export const portSchema = z.strictObject({
  /** `6443/tcp`, `30000-32767/udp`, or an IP protocol by its number or its name in protocols(5) */
  what: fields.pattern(
    /^(\d{1,5}(-\d{1,5})?\/(tcp|udp|sctp)|[a-z]+|1?\d?\d|2[0-4]\d|25[0-5])$/,
    'is neither a port nor a protocol',
    '9100/tcp',
  ),
  /** The name of the listening process, if known. */
  owner: z.string().optional(),
  /** The clients that a firewall must allow: the host itself, all cluster hosts, or any address. */
  askedBy: z.enum(['itself', 'hosts', 'anyone']),
});

export type Port = z.output<typeof portSchema>;

/** The roles and settings that determine the ports of a host. */
export interface NodeRoles {
  readonly controlPlane: boolean;
  /** False for a host that runs only external etcd. */
  readonly node: boolean;
  /** Whether the host runs an etcd member. */
  readonly etcd: boolean;
  readonly apiPort: number;
  /** The haproxy ports, or undefined without haproxy. */
  readonly balancer: { readonly port: number; readonly livenessPort: number } | undefined;
  /** The ports of any other load balancer on the host. */
  readonly endpoint?: readonly Port[];
  /** For example `30000-32767`. */
  readonly nodePorts: string;
  /** The ports that the network plugin needs on every Node. */
  readonly network: readonly Port[];
}

export const definePort = (what: string, owner: string, askedBy: Port['askedBy'] = 'itself'): Port => ({
  what,
  owner,
  askedBy,
});

/** Lists the ports of a host: https://kubernetes.io/docs/reference/networking/ports-and-protocols/ */
export function requiredPorts(roles: NodeRoles): readonly Port[] {
  const nodePorts = ['tcp', 'udp'].map((proto) => definePort(`${roles.nodePorts}/${proto}`, 'NodePorts', 'anyone'));
  return [
    ...(roles.node ? [...commonPorts, ...roles.network, ...nodePorts] : []),
    ...(roles.controlPlane ? controlPlanePorts(roles) : []),
    ...(roles.endpoint ?? []),
    ...(roles.etcd ? etcdPorts : []),
  ];
}

const commonPorts: readonly Port[] = [
  definePort('10250/tcp', 'kubelet', 'hosts'),
  definePort('10248/tcp', 'kubelet'),
  definePort('10249/tcp', 'kube-proxy'),
  // The health endpoint that load balancers poll.
  definePort('10256/tcp', 'kube-proxy', 'anyone'),
];

function controlPlanePorts({ apiPort, balancer }: NodeRoles): readonly Port[] {
  return [
    definePort(`${apiPort}/tcp`, 'kube-apiserver', 'anyone'),
    definePort('10257/tcp', 'kube-controller-manager', 'hosts'),
    definePort('10259/tcp', 'kube-scheduler', 'hosts'),
    ...(balancer === undefined ? [] : virtualIpPorts(balancer, 'anyone')),
  ];
}

/** Lists the ports of haproxy and keepalived on a control-plane node. `clients` may use the API port. */
export const virtualIpPorts = (
  { port, livenessPort }: NonNullable<NodeRoles['balancer']>,
  clients: Port['askedBy'],
): readonly Port[] => [
  definePort(`${port}/tcp`, 'haproxy', clients),
  definePort(`${livenessPort}/tcp`, 'haproxy'),
  definePort('vrrp', 'keepalived', 'hosts'),
];

const etcdPorts: readonly Port[] = [
  definePort('2379/tcp', 'etcd', 'hosts'),
  definePort('2380/tcp', 'etcd', 'hosts'),
  definePort('2381/tcp', 'etcd'),
];

/** Whether a TCP port or port range includes `number`. */
export function includesTcpPort({ what }: Port, number: number): boolean {
  const [, low, high] = /^(\d+)(?:-(\d+))?\/tcp$/.exec(what) ?? [];
  return low !== undefined && number >= Number(low) && number <= Number(high ?? low);
}
