// Static pods that hold the address of the API endpoint, such as kube-vip.

import { posix } from 'node:path';
import {
  type Context,
  command,
  type HostHandle,
  type HostView,
  lines,
  type Probe,
  type Resource,
  refused,
  type Script,
  sh,
  waitFor,
} from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { listClusterNodes } from '../control-plane/nodes.ts';
import {
  describeStaticPod,
  listContainers,
  type OtherStaticPod,
  otherStaticPodsProbe,
} from '../control-plane/other-static-pods.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import { queryHosts } from '../query-hosts.ts';
import { terminateOtherStaticPods } from './scripts.ts';
import { markersProbe } from './state.ts';

export type EndpointSettings = Pick<
  ClusterSettings,
  'endpoint' | 'endpointPort' | 'endpointMode' | 'controlPlaneGroup'
>;

/** Sets `addresses` to those of the endpoint, and prints each that the host has besides its own, as `held ADDRESS DEVICE`. */
const printHeldAddresses = (host: Pick<HostView, 'address'>, { endpoint }: EndpointSettings): Script =>
  sh`addresses=$({ echo ${endpoint}; getent ahostsv4 ${endpoint}; } | awk '/^[0-9.]+( |$)/ && !seen[$1]++ { print $1 }')
for address in $addresses; do
  case $address in ${host.address} | 127.*) continue ;; esac
  ip -o -4 address show to "$address" | awk '{ print "held", $4, $2 }'
done`;

interface EndpointAddresses {
  readonly all: readonly string[];
  /** The command that removes the address from the host, if it has it. */
  readonly removal: string | undefined;
}

const addressesProbe = (host: HostView, settings: EndpointSettings): Probe<EndpointAddresses> => ({
  script: named(
    'endpoint-addresses',
    sh`${printHeldAddresses(host, settings)}
for address in $addresses; do echo "endpoint $address"; done`,
  ),
  parse(out) {
    const text = out.toString('utf8');
    const [, address, device] = /^held (\S+) (\S+)$/m.exec(text) ?? [];
    const all = [...text.matchAll(/^endpoint (\S+)$/gm)].map(([, each = '']) => each);
    return { all, removal: address && `ip address del ${address} dev ${device}` };
  },
});

/** A URL or ADDRESS:PORT does not count, because a client of the API has those. */
const namesAddress = ({ text }: OtherStaticPod, addresses: readonly string[]): boolean =>
  text.split(/[^\w.:/-]+/).some((word) => addresses.includes(word.replace(/\/\d+$/, '')));

const readCandidates = async (
  handle: HostHandle,
  { endpointMode }: EndpointSettings,
): Promise<readonly OtherStaticPod[]> =>
  endpointMode === 'external' ? (await handle.read(otherStaticPodsProbe)).filter((pod) => pod.canHoldAddress) : [];

/**
 * Lists the static pods of a host that serve the endpoint: those whose manifests name it. keepalived has the address in
 * another file, so without such a pod, any that can add an address counts if the host has that of the endpoint.
 */
export async function readEndpointPods(
  handle: HostHandle,
  settings: EndpointSettings,
): Promise<readonly OtherStaticPod[]> {
  const candidates = await readCandidates(handle, settings);
  if (candidates.length === 0) return [];
  const { all, removal } = await handle.read(addressesProbe(handle.host, settings));
  const naming = candidates.filter((pod) => namesAddress(pod, [settings.endpoint, ...all]));
  return naming.length > 0 || removal === undefined ? naming : candidates;
}

const printContainers = (pods: readonly OtherStaticPod[], node: string): Script =>
  lines(...pods.map((pod) => sh`${listContainers(pod, node)} -q 2>/dev/null`));

const isRunningProbe = (pods: readonly OtherStaticPod[], node: string): Probe<boolean> => ({
  script: named('static-pod-containers', lines(printContainers(pods, node), sh`exit 0`)),
  parse: (out) => out.length > 0,
});

interface Departure {
  readonly host: string;
  /** The result of `readEndpointPods`, or a part of it, that is about to stop for good. */
  readonly pods: readonly OtherStaticPod[];
  /** The nodes that will lose the instance that konverge wrote, too. */
  readonly alsoFrom?: readonly string[];
}

async function keepsInstance(
  peer: HostHandle,
  settings: EndpointSettings,
  { pods, alsoFrom }: Departure,
): Promise<boolean> {
  const twins = (await readCandidates(peer, settings)).filter((pod) => pods.some(({ name }) => name === pod.name));
  const removed = alsoFrom?.includes(peer.host.name) === true ? await peer.read(markersProbe) : [];
  const instances = (twins.length > 0 ? twins : await readEndpointPods(peer, settings)).filter(
    ({ path }) => !removed.some(({ fileName }) => fileName === posix.basename(path)),
  );
  return instances.length > 0 && peer.read(isRunningProbe(instances, peer.host.name));
}

/** @throws Refused unless a node that stays in the cluster runs a pod that can take over the endpoint */
export async function requireOtherInstance(
  context: Context,
  settings: EndpointSettings,
  departure: Departure,
): Promise<void> {
  const { host, pods } = departure;
  const [pod] = pods;
  if (pod === undefined) return;
  const peers = listClusterNodes(context.inventory, settings.controlPlaneGroup).filter(({ name }) => name !== host);
  const isControlPlane = ({ groups }: HostView): boolean => groups.includes(settings.controlPlaneGroup);
  // Workers rarely have one, and there may be hundreds of them.
  for (const nodes of [peers.filter(isControlPlane), peers.filter((peer) => !isControlPlane(peer))]) {
    const results = await queryHosts(context, nodes, (peer) => keepsInstance(peer, settings, departure));
    if (results.some(({ answer }) => answer === true)) return;
  }
  throw refused(
    `the ${describeStaticPod(pod)} on ${host} serves the endpoint ${settings.endpoint}, and no other node would run it`,
    {
      fix: `set it in staticPods for the control-plane nodes that stay, and run npx konverge site; if something else serves the endpoint, delete ${pod.path} on ${host}`,
    },
  );
}

/** Stops the kubelet and these pods, gracefully. `site` starts the kubelet again if the node stays after all. */
export const stoppedEndpointPods = (pods: readonly OtherStaticPod[], node: string): Resource<unknown> =>
  command(`stop the ${pods.map(describeStaticPod).join(', ')}`, {
    what: 'stop the kubelet, and the pod that holds the endpoint',
    unless: sh`! systemctl is-active --quiet kubelet && [ -z "$(${printContainers(pods, node)})" ]`,
    run: sh`systemctl stop kubelet || exit 1
${terminateOtherStaticPods()} || exit`,
    timeout: 420,
  });

/** A host that keeps the address answers ARP requests for it. */
export const waitForAddressRelease = (
  host: Pick<HostView, 'name' | 'address'>,
  settings: EndpointSettings,
): Resource<unknown> =>
  waitFor(`${host.name} has released the address of ${settings.endpoint}`, {
    until: sh`! { ${printHeldAddresses(host, settings)}
} | grep .`,
    seconds: 30,
    fix: `stop what holds the address on ${host.name}, or remove it with \`ip address del ADDRESS dev DEVICE\`; then run again`,
  });

/** For a host that has been reset. A pod that crashed earlier has not removed its address. */
export async function noteRemainingAddress(context: Context, settings: EndpointSettings): Promise<void> {
  if (context.check || settings.endpointMode !== 'external') return;
  const { removal } = await context.read(addressesProbe(context.host, settings));
  if (removal !== undefined)
    context.note(
      `the host still has the address of ${settings.endpoint}; unless a service manages it, run \`${removal}\``,
    );
}
