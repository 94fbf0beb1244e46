import { z } from 'zod';
import { fields } from '../index.ts';

/** Something of the cluster that a host listens on. */
export const portSchema = z.strictObject({
  /** `6443/tcp`, `30000-32767/udp`, or an IP protocol by its name in protocols(5) */
  what: fields.pattern(/^(\d{1,5}(-\d{1,5})?\/(tcp|udp|sctp)|[a-z]+)$/, 'is neither a port nor a protocol', '9100/tcp'),
  /** the program that has it, as the kernel calls the process; absent = not known */
  owner: z.string().optional(),
  /** who speaks to it, and has to be let through by a firewall: the host alone, the hosts of the cluster, or clients from anywhere too */
  askedBy: z.enum(['itself', 'hosts', 'anyone']),
});

export type Port = z.output<typeof portSchema>;

/** What a host is in the cluster, as far as its ports depend on it. */
export interface NodeRoles {
  readonly controlPlane: boolean;
  /** a Node of the cluster: more than a host of an external etcd */
  readonly node: boolean;
  /** a member of etcd runs here */
  readonly etcd: boolean;
  readonly apiPort: number;
  /** haproxy's; undefined = there is none */
  readonly balancer: { readonly port: number; readonly livenessPort: number } | undefined;
  /** `30000-32767` */
  readonly nodePorts: string;
  /** what the network plugin needs on every Node */
  readonly network: readonly Port[];
}

export const definePort = (what: string, owner: string, askedBy: Port['askedBy'] = 'itself'): Port => ({
  what,
  owner,
  askedBy,
});

/** All that Kubernetes listens on: https://kubernetes.io/docs/reference/networking/ports-and-protocols/ */
export function requiredPorts(duties: NodeRoles): readonly Port[] {
  return [
    ...(duties.node ? [...onNodes, ...duties.network] : []),
    ...(duties.node
      ? ['tcp', 'udp'].map((protocol) => definePort(`${duties.nodePorts}/${protocol}`, 'NodePorts', 'anyone'))
      : []),
    ...(duties.controlPlane ? onControlPlanes(duties) : []),
    ...(duties.etcd ? onMembers : []),
  ];
}

const onNodes: readonly Port[] = [
  definePort('10250/tcp', 'kubelet', 'hosts'),
  definePort('10248/tcp', 'kubelet'),
  definePort('10249/tcp', 'kube-proxy'),
  // Its health, which load balancers ask.
  definePort('10256/tcp', 'kube-proxy', 'anyone'),
];

function onControlPlanes({ apiPort, balancer }: NodeRoles): readonly Port[] {
  return [
    definePort(`${apiPort}/tcp`, 'kube-apiserver', 'anyone'),
    definePort('10257/tcp', 'kube-controller-manager', 'hosts'),
    definePort('10259/tcp', 'kube-scheduler', 'hosts'),
    ...(balancer === undefined
      ? []
      : [
          definePort(`${balancer.port}/tcp`, 'haproxy', 'anyone'),
          definePort(`${balancer.livenessPort}/tcp`, 'haproxy'),
          definePort('vrrp', 'keepalived', 'hosts'),
        ]),
  ];
}

const onMembers: readonly Port[] = [
  definePort('2379/tcp', 'etcd', 'hosts'),
  definePort('2380/tcp', 'etcd', 'hosts'),
  definePort('2381/tcp', 'etcd'),
];

/** Whether a TCP port is the one, or in the range, that is meant. */
export function includesTcpPort({ what }: Port, number: number): boolean {
  const [, low, high] = /^(\d+)(?:-(\d+))?\/tcp$/.exec(what) ?? [];
  return low !== undefined && number >= Number(low) && number <= Number(high ?? low);
}
