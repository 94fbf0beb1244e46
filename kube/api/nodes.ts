// The commands and API paths that read Nodes. test/architecture/node-readers.test.ts lists the exceptions.

import { z } from 'zod';
import { command, type Probe, type Resource, type Script, sh } from '../../lib/index.ts';
import { familyOf, poll } from '../../lib/internal.ts';
import { type ApiServer, apiProbe, defineKubectl, type NamedApiServer, probeKubectl } from './kubectl.ts';
import { conditionField, jsonpathRows, kindRows, type Listing } from './listing.ts';

/** Records why, by whom and when konverge cordoned a Node. */
export const cordonAnnotation = 'konverge/cordoned';

/** The fields of a Node that joining and verification need. */
export interface NodeSummary {
  readonly name: string;
  readonly ready: boolean;
  readonly internalIP: string | undefined;
  /** The second InternalIP of a dual-stack Node. */
  readonly internalIPv6?: string;
  /** Kubelet version, without the `v`. */
  readonly version: string;
  /** Whether it has the control-plane label. */
  readonly controlPlane: boolean;
  /** True only if the NetworkUnavailable condition is True. */
  readonly networkUnavailable: boolean;
  /** The value of the cordon annotation, or undefined if konverge has not cordoned the Node. */
  readonly lease: string | undefined;
}

export const nodeFields = [
  '{.metadata.name}',
  conditionField('Ready'),
  '{.status.addresses[?(@.type=="InternalIP")].address}',
  '{.status.nodeInfo.kubeletVersion}',
  '{.metadata.labels}',
  conditionField('NetworkUnavailable'),
  `{.metadata.annotations.${cordonAnnotation}}`,
];

/** kubectl output format that prints a Node as one `|`-separated line. The full JSON is about 15 KiB. */
export const nodeTemplate = `jsonpath=${nodeFields.join('|')}`;
/** The same fields for each Node of a List that may also contain other kinds. */
const nodeRows = jsonpathRows('Node', nodeFields.join('|'));
const nodesTemplate = `jsonpath=${nodeRows}`;

/** Returns the `kindRows` of Nodes: the name, the status of the condition Ready, and `fields`. */
export const nodeReadyRows = (...fields: readonly string[]): string =>
  kindRows('Node', ['{.metadata.name}', conditionField('Ready'), ...fields]);

/** `nodeReadyRows` with the condition's message, which may contain the separator. */
export const nodeMessageRows = nodeReadyRows('{.status.conditions[?(@.type=="Ready")].message}');

export const nodePath = (name: string): string => `/api/v1/nodes/${name}`;
export const cordonedNodesPath = '/api/v1/nodes?fieldSelector=spec.unschedulable=true';

interface NodeQuery {
  /** Default: `k`. */
  readonly kubectl?: Script;
  /** kubectl's output format. Default: the input of `parseNode`. */
  readonly output?: string;
}

/** Prints a Node, and fails if it does not exist. */
export const printNode = (name: string, { kubectl = sh`k`, output = nodeTemplate }: NodeQuery = {}): Script =>
  sh`${kubectl} get node ${name} -o ${output}`;

/** Prints a Node, or nothing if it does not exist. */
export const printNodeIfExists = (name: string, { kubectl = sh`k`, output = nodeTemplate }: NodeQuery = {}): Script =>
  sh`${kubectl} get node ${name} --ignore-not-found -o ${output}`;

interface NodeListQuery extends NodeQuery {
  /** For example a selector. */
  readonly flags?: readonly string[];
}

/** Prints all Nodes. The cost grows with the cluster, so hosts must share the result; see shared-reads.ts. */
export const printNodes = ({ kubectl = sh`k`, output = nodesTemplate, flags = [] }: NodeListQuery = {}): Script =>
  sh`${kubectl} get nodes ${[...flags, '-o', output]}`;

/** Lists all Nodes together with the other listings of its round trip. */
export const nodeListing = (api: ApiServer, rows: string): Listing => ({
  api,
  namespace: 'kube-system',
  kinds: ['nodes'],
  rows,
});

const conditionSchema = z.object({ type: z.string(), status: z.string() });
const stringMap = z.record(z.string(), z.string()).default({});
const nodeSchema = z.object({
  metadata: z.object({ name: z.string(), labels: stringMap, annotations: stringMap }),
  status: z.object({
    conditions: z.array(conditionSchema).default([]),
    addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]),
    nodeInfo: z.object({ kubeletVersion: z.string() }),
  }),
});

/** Converts a Node in JSON, as curl receives it, to a line of `nodeTemplate`. */
function jsonToLine(json: string): string {
  const { metadata, status } = nodeSchema.parse(JSON.parse(json));
  const conditionStatus = (type: string): string =>
    status.conditions.find((condition) => condition.type === type)?.status ?? '';
  return [
    metadata.name,
    conditionStatus('Ready'),
    status.addresses.find(({ type }) => type === 'InternalIP')?.address ?? '',
    status.nodeInfo.kubeletVersion,
    Object.keys(metadata.labels).join(' '),
    conditionStatus('NetworkUnavailable'),
    metadata.annotations[cordonAnnotation] ?? '',
  ].join('|');
}

/** Parses a line of `nodeTemplate` or a Node in JSON. Returns undefined for empty input. */
export function parseNode(text: string): NodeSummary | undefined {
  const line = text.startsWith('{') ? jsonToLine(text) : text;
  const [name = '', ready, address = '', version = '', labels = '', network, annotation = ''] = line.trim().split('|');
  if (name === '') return undefined;
  const internalIPv6 = address
    .split(' ')
    .slice(1)
    .find((other) => familyOf(other) === 'IPv6');
  return {
    name,
    ready: ready === 'True',
    // A dual-stack Node has two addresses, in the order of --node-ip.
    internalIP: address.split(' ')[0] || undefined,
    ...(internalIPv6 !== undefined && { internalIPv6 }),
    version: version.replace(/^v/, ''),
    controlPlane: /node-role\.kubernetes\.io\/(control-plane|master)\b/.test(labels),
    networkUnavailable: network === 'True',
    lease: annotation === '' ? undefined : annotation,
  };
}

/**
 * Deletes a Node and its pods, none of which may still be running. Garbage collection would be too late: a rejoining
 * host would adopt the pods, and kubeadm reads the etcd endpoints from mirror pods.
 */
export function deleteNode(name: string, via: NamedApiServer): Resource<unknown> {
  const pods = sh`--all-namespaces --field-selector spec.nodeName=${name}`;
  return command(`delete Node ${name} and its pods`, {
    unless: sh`${defineKubectl(via)}
node=$(${printNodeIfExists(name, { output: 'name' })}) && [ -z "$node" ] || exit 1
pods=$(k get pods ${pods} -o name) && [ -z "$pods" ]`,
    run: sh`${defineKubectl(via)}
k delete node ${name} --ignore-not-found || exit 1
k delete pods ${pods} --force --grace-period=0`,
  });
}

/**
 * Detects whether a kubelet is sending heartbeats for this Node. A kubelet renews its Lease four times per lease
 * duration, and a negative result takes one duration. The Node's status lags by a minute, or more after a restore.
 * @see https://kubernetes.io/docs/concepts/architecture/leases/#node-heart-beats
 */
export function kubeletHeartbeatProbe(name: string, via: ApiServer): Probe<boolean> {
  const isRenewed = sh`now=$(lease) || exit 1; [ "$now" != "$first" ]`;
  const script = sh`lease() {
  k -n kube-node-lease get lease ${name} --ignore-not-found -o 'jsonpath={.spec.renewTime} {.spec.leaseDurationSeconds}'
}
first=$(lease) || exit 1
duration=\${first##* }
[ "\${duration:-0}" -gt 0 ] || exit 0
if ${poll(isRenewed, { seconds: sh`duration`, every: 5 })}; then echo yes; fi`;
  return apiProbe('kubelet-heartbeat', via, script, (text) => text.trim() === 'yes');
}

const template = `jsonpath={range .items[*]}{.metadata.name} ${conditionField('Ready')}{"\\n"}{end}`;

/**
 * Lists the Nodes whose kubelet has stopped reporting, for which the node controller sets Ready to Unknown. Lists none
 * if the API does not answer.
 * @see https://kubernetes.io/docs/reference/node/node-status/#condition
 */
export const downNodesProbe: Probe<readonly string[]> = {
  script: sh`${probeKubectl()} get nodes -o ${template} | sed -n 's/ Unknown$//p'`,
  parse: (out) => out.toString('utf8').split('\n').filter(Boolean),
  assumed: [],
};
