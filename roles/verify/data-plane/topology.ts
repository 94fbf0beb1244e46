import { type ApiServer, apiProbe } from '../../../kube/api/kubectl.ts';
import { kindRows, listingProbe, type Rows } from '../../../kube/api/listing.ts';
import { isLargeCluster } from '../../../kube/api/shared-reads.ts';
import { ipv6DnsService, kubeletConfig } from '../../../kube/paths.ts';
import { type Probe, sh } from '../../../lib/index.ts';
import { familyOf, type IpFamily, named } from '../../../lib/internal.ts';

export interface NetworkNode {
  readonly name: string;
  readonly address: string;
  /** The node's address in the pod network, on the plugin's tunnel or bridge. The API has it only for Calico. */
  readonly tunnelAddress: string | undefined;
}

export interface NetworkPod {
  readonly namespace: string;
  readonly name: string;
  readonly node: string;
  readonly address: string;
  readonly isDns: boolean;
}

export interface Policy {
  readonly kind: string;
  /** Empty for a cluster-wide policy. */
  readonly namespace: string;
  readonly name: string;
}

/** The pod network of one IP family, as the API reports it. */
export interface Topology {
  readonly family: IpFamily;
  /** The Ready Nodes. */
  readonly nodes: readonly NetworkNode[];
  /** The Ready pods that have an address in the pod network. */
  readonly pods: readonly NetworkPod[];
  readonly policies: readonly Policy[];
  /** The cluster IP of the Service `kubernetes`, which is always an IPv4 address. */
  readonly apiService: string;
  /** The cluster IP of the DNS Service, if it exists. */
  readonly dnsService: string | undefined;
  readonly dnsDomain: string;
  /** Set if konverge does not manage the network, so that the cluster may have another name server or none. */
  readonly isDnsOptional?: boolean;
}

/** The IPv4 network, and the Nodes, pods and DNS Service that have an IPv6 address. */
export interface DualTopology extends Topology {
  readonly ipv6: Topology;
}

const row = (kind: string, ...paths: readonly string[]): string =>
  kindRows(
    kind,
    paths.map((path) => `{${path}}`),
  );
const ready = '.status.conditions[?(@.type=="Ready")].status';
const identity = ['.metadata.namespace', '.metadata.name'];
const app = '.metadata.labels.k8s-app';
const calico = (name: string): string => `.metadata.annotations.projectcalico\\.org/${name}`;

const rows = [
  row(
    'Node',
    '.metadata.name',
    ready,
    '.status.addresses[?(@.type=="InternalIP")].address',
    calico('IPv4IPIPTunnelAddr'),
    calico('IPv4VXLANTunnelAddr'),
    calico('IPv6VXLANTunnelAddr'),
  ),
  row(
    'Pod',
    ...identity,
    '.spec.nodeName',
    '.status.podIP',
    app,
    ready,
    '.spec.hostNetwork',
    '.spec.runtimeClassName',
    '.metadata.deletionTimestamp',
    '.status.podIPs[*].ip',
  ),
  row('Service', ...identity, '.spec.clusterIP', app),
  row('NetworkPolicy', ...identity),
].join('');

const readApiService = sh`
service=$(k get --raw /api/v1/namespaces/default/services/kubernetes) || exit 1
printf 'ApiService|%s\n' "$(printf '%s\n' "$service" | sed -n 's/.*"clusterIP": *"\([^"]*\)".*/\1/p')"`;

/** In a large cluster it lists only kube-system, because all pods take kubectl many seconds and gigabytes of memory. */
export function topologyProbe(api: ApiServer, nodeCount: number): Probe<DualTopology> {
  const listsAll = !isLargeCluster(nodeCount);
  const kinds = ['nodes', 'pods', 'services', 'networkpolicies.networking.k8s.io'];
  const listing = { api, namespace: 'kube-system', allNamespaces: listsAll, kinds, rows };
  const more = sh`${listsAll ? sh`` : readApiService}
sed -n 's/^clusterDomain: */Domain|/p' ${kubeletConfig} || :`;
  return listingProbe('topology', listing, parseTopology, more);
}

function parseTopology(getRows: Rows): DualTopology {
  const api = getRows('Service').find(([namespace, name]) => namespace === 'default' && name === 'kubernetes');
  const common = {
    policies: getRows('NetworkPolicy').map((cells) => toPolicy(['NetworkPolicy', ...cells])),
    apiService: api?.[2] ?? getRows('ApiService')[0]?.[0] ?? '',
    dnsDomain: getRows('Domain')[0]?.[0]?.replaceAll(/["']/g, '') || 'cluster.local',
  };
  return { ...common, ...parseFamily(getRows, 'IPv4'), ipv6: { ...common, ...parseFamily(getRows, 'IPv6') } };
}

function parseFamily(getRows: Rows, family: IpFamily): Pick<Topology, 'family' | 'nodes' | 'pods' | 'dnsService'> {
  const dns = getRows('Service').find(
    ([namespace, name, address = '', label]) =>
      namespace === 'kube-system' &&
      address !== 'None' &&
      familyOf(address) === family &&
      (name === 'kube-dns' || name === ipv6DnsService || label === 'kube-dns'),
  );
  return {
    family,
    nodes: getRows('Node').flatMap((cells) => parseNode(cells, family)),
    pods: getRows('Pod').flatMap((cells) => parsePod(cells, family)),
    dnsService: dns?.[2],
  };
}

const selectAddress = (addresses: string, family: IpFamily): string | undefined =>
  addresses.split(' ').find((address) => address !== '' && familyOf(address) === family);

function parseNode(
  [name = '', isReady, addresses = '', ...tunnels]: readonly string[],
  family: IpFamily,
): readonly NetworkNode[] {
  const address = selectAddress(addresses, family);
  if (isReady !== 'True' || address === undefined) return [];
  return [{ name, address, tunnelAddress: selectAddress(tunnels.join(' '), family) }];
}

/** A pod of another runtime class (Kata, gVisor) has its network stack outside its network namespace. */
function parsePod(cells: readonly string[], family: IpFamily): readonly NetworkPod[] {
  const [namespace = '', name = '', node = '', first, label, isReady, hostNetwork, runtime, deleted, all = ''] = cells;
  const address = selectAddress(`${first} ${all}`, family);
  if (isReady !== 'True' || address === undefined || hostNetwork === 'true' || runtime || deleted) return [];
  return [{ namespace, name, node, address, isDns: namespace === 'kube-system' && label === 'kube-dns' }];
}

/** The devices on which Cilium, flannel, kube-router and the bridge plugin give a node its address in the pod network. */
const gatewayDevice =
  /^\d+: (?:cilium_host|flannel(?:-v6)?\.1|flannel-wg(?:-v6)?|kube-bridge|cni0)\s+inet6? ([^\s/]+)/gm;

/** Reads a node's own address in the pod network, if it has one. */
export const tunnelAddressProbe = (family: IpFamily): Probe<string | undefined> => ({
  script: named('tunnel-address', sh`ip -o ${family === 'IPv4' ? '-4' : '-6'} address show scope global`),
  parse: (out) => [...out.toString('utf8').matchAll(gatewayDevice)][0]?.[1],
});

const policyRows = 'jsonpath={range .items[*]}{.kind}|{.metadata.namespace}|{.metadata.name}{"\\n"}{end}';

/** Lists network policies of every kind, including Calico's and Cilium's. It is slow, so it runs only after a failure. */
export function allPoliciesProbe(api: ApiServer): Probe<readonly Policy[]> {
  const script = sh`kinds=$(k api-resources -o name 2>/dev/null | grep 'networkpolicies\.' | grep -v '^staged' | tr '\n' ,)
k get --all-namespaces "\${kinds}networkpolicies.networking.k8s.io" -o ${policyRows}`;
  return apiProbe('policies', api, script, (text) =>
    (text.match(/.+/g) ?? []).map((line) => toPolicy(line.split('|'))),
  );
}

const toPolicy = ([kind = '', namespace = '', name = '']: readonly string[]): Policy => ({ kind, namespace, name });

/** Returns a policy that may apply to the pod. Selectors and rules are not evaluated. */
export const findPolicy = (policies: readonly Policy[], pod: NetworkPod | undefined): Policy | undefined =>
  pod && policies.find(({ namespace }) => namespace === '' || namespace === pod.namespace);
