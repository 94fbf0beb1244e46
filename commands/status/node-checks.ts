// Finds faults of Nodes that are Ready, which show only when a pod starts or somebody reads its log.

import { createFinding, type Finding } from '../../cluster/core/status.ts';
import { type ClusterHost, getApiServer, isControlPlane } from '../../cluster/core/topology.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { listingProbe } from '../../kube/api/listing.ts';
import { nodeListing, nodeReadyRows } from '../../kube/api/nodes.ts';
import { duplicateManifestsProbe } from '../../kube/drift/duplicate-manifests.ts';
import { ifReachable } from '../../kube/query-hosts.ts';
import { type Probe, type ReadContext, scaledTimeout, sh } from '../../lib/index.ts';
import { named, networkContains } from '../../lib/internal.ts';

type Reader = Pick<ReadContext<ClusterVars>, 'read'>;

interface ReadyNode {
  readonly podCidr: string;
  readonly kubeletPort: string;
}

function readyNodesProbe(api: ApiServer): Probe<ReadonlyMap<string, ReadyNode>> {
  const rows = nodeReadyRows('{.spec.podCIDR}', '{.status.daemonEndpoints.kubeletEndpoint.Port}');
  return listingProbe('ready-nodes', nodeListing(api, rows), (getRows) => {
    const ready = getRows('Node').filter(([, isReady]) => isReady === 'True');
    return new Map(ready.map(([name = '', , podCidr = '', kubeletPort = '']) => [name, { podCidr, kubeletPort }]));
  });
}

/** Lists the `ADDRESS:PORT` to which curl cannot connect (7), or only after its time limit (28). */
const closedPortsProbe = (targets: readonly string[]): Probe<ReadonlySet<string>> => ({
  script: named(
    'closed-kubelet-ports',
    sh`count=0
for target in ${targets}; do
  { curl -sk --noproxy '*' --max-time ${scaledTimeout(5)} -o /dev/null "https://$target/healthz"
    case $? in 7 | 28) echo "$target" ;; esac; } &
  count=$((count + 1))
  [ $((count % 50)) -ne 0 ] || wait
done
wait`,
  ),
  parse: (out) => new Set(out.toString('utf8').split('\n')),
});

/** The bridge of flannel and of the bridge plugin keeps its address when the Node is registered again. */
const bridgeAddressProbe: Probe<string | undefined> = {
  script: named('bridge-address', sh`[ ! -e /sys/class/net/cni0 ] || ip -o -4 address show dev cni0`),
  parse: (out) => /inet ([\d.]+)/.exec(out.toString('utf8'))?.[1],
};

/** `nodes` are the reachable ones. `controlPlane` has a ready API server, if any has. */
export async function checkNodes(
  context: Reader,
  nodes: readonly ClusterHost[],
  controlPlane: ClusterHost | undefined,
): Promise<readonly Finding[]> {
  const findings = await Promise.all([
    ...nodes.filter(isControlPlane).map(({ name }) => findDuplicateManifests(context, name)),
    ...(controlPlane === undefined ? [] : [checkReadyNodes(context, nodes, controlPlane)]),
  ]);
  return findings.flat();
}

async function findDuplicateManifests(context: Reader, host: string): Promise<readonly Finding[]> {
  const duplicates = (await ifReachable(() => context.read(host, duplicateManifestsProbe))) ?? [];
  return duplicates.map(({ message, fix }) => createFinding('warning', 'pod', `${host}: ${message}`, { host, fix }));
}

async function checkReadyNodes(
  context: Reader,
  hosts: readonly ClusterHost[],
  controlPlane: ClusterHost,
): Promise<readonly Finding[]> {
  const ready = await context.read(controlPlane.name, readyNodesProbe(getApiServer(controlPlane)));
  const nodes = hosts.flatMap((host) => {
    const node = ready.get(host.name);
    return node === undefined ? [] : { ...node, host, target: `${host.address}:${node.kubeletPort}` };
  });
  const [closed, ...bridges] = await Promise.all([
    context.read(controlPlane.name, closedPortsProbe(nodes.map(({ target }) => target))),
    ...nodes.map(({ host, podCidr }) => checkBridge(context, host, podCidr)),
  ]);
  const unreachable = nodes
    .filter(({ target }) => closed.has(target))
    .map(({ host: { name: host }, target, kubeletPort }) => {
      const message = `${controlPlane.name} cannot reach the kubelet of ${host} at ${target}, which kubectl logs and exec need`;
      const fix = `open TCP port ${kubeletPort} of ${host} to the control-plane nodes`;
      return createFinding('warning', 'node', message, { host, fix });
    });
  return [...bridges.flat(), ...unreachable];
}

async function checkBridge(context: Reader, { name, vars }: ClusterHost, podCidr: string): Promise<readonly Finding[]> {
  const address = await ifReachable(() => context.read(name, bridgeAddressProbe));
  if (address === undefined || podCidr === '' || networkContains(podCidr, address)) return [];
  if (!vars.cluster.podSubnet.split(',').some((subnet) => networkContains(subnet, address))) return [];
  const message = `Node ${name} has the pod CIDR ${podCidr}, but its bridge cni0 still has ${address}, so new pods may not start`;
  return [createFinding('warning', 'node', message, { host: name, fix: `drain and reboot ${name}` })];
}
