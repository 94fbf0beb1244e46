import type { Problem } from '../../lib/index.ts';
import {
  type Cidr,
  cidrContains,
  cidrsOverlap,
  isReservedAddress,
  parseAddress,
  parseCidr,
} from '../../lib/internal.ts';
import type { ClusterVars } from '../schema/index.ts';
import type { ClusterCheck, ClusterHost } from './cluster-host.ts';

// RFC 6890: this host, loopback, link-local, multicast and above.
const unusable = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3'];

type NetworkKey = 'nodeNetwork' | 'podSubnet' | 'serviceSubnet';

/** Pods, services and hosts share no address, and each network is of a size that Kubernetes can use. */
export const networks: ClusterCheck = (hosts) => {
  const vars = hosts[0]?.vars;
  if (vars === undefined) return [];
  const { cluster } = vars;
  return [
    ...overlapping(cluster, 'podSubnet', 'nodeNetwork'),
    ...overlapping(cluster, 'serviceSubnet', 'nodeNetwork'),
    ...overlapping(cluster, 'podSubnet', 'serviceSubnet'),
    ...(['nodeNetwork', 'podSubnet', 'serviceSubnet'] as const).flatMap((key) => special(cluster, key)),
    ...podSize(vars, hosts.length),
    ...serviceSize(cluster.serviceSubnet),
  ];
};

/** Every host lies in nodeNetwork. That no two share an address is checked for every inventory. */
export const hostAddresses: ClusterCheck = (hosts) => {
  const wrong = new Map<string, ClusterHost[]>();
  for (const host of hosts) {
    const fault = faultOf(host.address, host.vars.cluster.nodeNetwork);
    if (fault !== undefined) wrong.set(fault, [...(wrong.get(fault) ?? []), host]);
  }
  return [...wrong].flatMap(([fault, [first, ...others]]) => {
    if (first === undefined) return [];
    // It is one mistake, however many hosts have it: addresses from outside the cluster, as a rule.
    const [alone, many] = [`${first.address} ${fault}`, `${others.length + 1} hosts have an address that ${fault}`];
    const message = others.length === 0 ? alone : `${many}: ${namesOf([first, ...others])}`;
    return [{ path: [], message, fix: insideAddress, ...(others.length === 0 ? { host: first.name } : {}) }];
  });
};

const insideAddress =
  'write the address inside the cluster: address in hosts.ts, ip=… in an Ansible inventory; or mend cluster.nodeNetwork';

function faultOf(address: string, nodeNetwork: string): string | undefined {
  const number = parseAddress(address);
  const network = parseCidr(nodeNetwork);
  if (number === undefined) return 'is no IPv4 address';
  if (network === undefined) return undefined;
  if (!cidrContains(network, number)) return `is not in cluster.nodeNetwork ${nodeNetwork}`;
  return isReservedAddress(network, number) ? `is no host address in ${nodeNetwork}` : undefined;
}

function namesOf(hosts: readonly ClusterHost[]): string {
  const names = hosts.slice(0, 4).map(({ name, address }) => `${name} ${address}`);
  return `${names.join(', ')}${hosts.length > 4 ? ` and ${hosts.length - 4} more` : ''}`;
}

/** The VIP is a free host address of nodeNetwork. */
export const virtualAddress: ClusterCheck = (hosts) => {
  const cluster = hosts[0]?.vars.cluster;
  const vip = parseAddress(cluster?.endpoint.vip ?? '');
  const network = parseCidr(cluster?.nodeNetwork ?? '');
  if (cluster === undefined || vip === undefined || network === undefined) return [];
  const text = cluster.endpoint.vip;
  const tell = (message: string): readonly Problem[] => [
    { path: ['cluster', 'endpoint', 'vip'], message, fix: `take a free address of ${cluster.nodeNetwork}` },
  ];
  if (!cidrContains(network, vip)) return tell(`${text} is outside cluster.nodeNetwork ${cluster.nodeNetwork}`);
  if (isReservedAddress(network, vip)) return tell(`${text} is the network's own or its broadcast address`);
  const owner = hosts.find(({ address }) => parseAddress(address) === vip);
  return owner === undefined ? [] : tell(`${text} is the address of ${owner.name}`);
};

function overlapping(cluster: ClusterVars['cluster'], own: NetworkKey, other: NetworkKey): readonly Problem[] {
  const a = parseCidr(cluster[own]);
  const b = parseCidr(cluster[other]);
  if (a === undefined || b === undefined || !cidrsOverlap(a, b)) return [];
  const message = `${cluster[own]} overlaps with ${other} ${cluster[other]}`;
  return [{ path: ['cluster', own], message, fix: 'choose networks that share no address' }];
}

function special(cluster: ClusterVars['cluster'], key: NetworkKey): readonly Problem[] {
  const own = parseCidr(cluster[key]);
  const known = unusable.map(parseCidr).filter((each): each is Cidr => each !== undefined);
  const hit = own === undefined ? undefined : known.find((each) => cidrsOverlap(own, each));
  if (hit === undefined) return [];
  const fix = 'take a private network: 10.0.0.0/8, 172.16.0.0/12 or 192.168.0.0/16 hold them';
  return [{ path: ['cluster', key], message: `${cluster[key]} touches ${hit.text}, which is reserved`, fix }];
}

/** kube-controller-manager gives each node a part of it, a /24 unless told otherwise; kubeadm allows 16 bits between the masks. */
function podSize({ cluster, kubeadm }: ClusterVars, hosts: number): readonly Problem[] {
  const { podSubnet: text } = cluster;
  const path = ['cluster', 'podSubnet'];
  const flag = 'node-cidr-mask-size';
  const { [flag]: said = '24', 'allocate-node-cidrs': allocated } = kubeadm.controllerManagerExtraArgs;
  const each = /^\d{1,2}$/.test(said) ? Number(said) : 0;
  if (each < 8 || each > 30) {
    const fix = 'take 8 to 30: 24 gives a node 256 addresses';
    return [
      { path: ['kubeadm', 'controllerManagerExtraArgs', flag], message: `'${said}' is no size of a network`, fix },
    ];
  }
  const prefix = parseCidr(text)?.prefix ?? 16;
  const nodes = prefix > each ? 0 : 2 ** (each - prefix);
  if (nodes < hosts && allocated !== 'false') {
    const message = `${text} has room for ${nodes} nodes with a /${each} each, and there are ${hosts}`;
    return [{ path, message, fix: `take a /${each - Math.ceil(Math.log2(hosts))} or larger` }];
  }
  const largest = each - 16;
  if (prefix >= largest) return [];
  return [{ path, message: `${text} is more than kubeadm takes`, fix: `take a /${largest} or smaller` }];
}

/** kube-apiserver refuses more than 20 bits, and the cluster's DNS has the tenth address. */
function serviceSize(text: string): readonly Problem[] {
  const prefix = parseCidr(text)?.prefix ?? 16;
  if (prefix >= 12 && prefix <= 28) return [];
  const message = `${text} is too ${prefix < 12 ? 'large' : 'small'} for services`;
  return [{ path: ['cluster', 'serviceSubnet'], message, fix: 'take a mask from /12 to /28' }];
}
