import { z } from 'zod';
import { cordonAnnotation } from './drain/cordon.ts';
import { jsonpathRows } from './listing.ts';

/** What a Node object says, as far as joining and verifying need it. */
export interface NodeSummary {
  readonly name: string;
  readonly ready: boolean;
  readonly internalIP: string | undefined;
  /** kubelet's version, without the `v` */
  readonly version: string;
  /** it carries the label of a control plane */
  readonly controlPlane: boolean;
  /** hard no: the network is not there; false or unknown otherwise */
  readonly networkUnavailable: boolean;
  /** for what konverge has cordoned it; undefined = it has not */
  readonly lease: string | undefined;
}

const statusOf = (type: string): string => `{.status.conditions[?(@.type=="${type}")].status}`;
const fields = [
  '{.metadata.name}',
  statusOf('Ready'),
  '{.status.addresses[?(@.type=="InternalIP")].address}',
  '{.status.nodeInfo.kubeletVersion}',
  '{.metadata.labels}',
  statusOf('NetworkUnavailable'),
  `{.metadata.annotations.${cordonAnnotation}}`,
];

/** kubectl -o value for one Node: one line, fields parted by `|`. jsonpath, since a whole Node is 15 KiB of JSON. */
export const nodeTemplate = `jsonpath=${fields.join('|')}`;
/** The same for each Node in a list, within a template: other kinds may be in it too. */
export const nodeRows = jsonpathRows('Node', fields.join('|'));
export const nodesTemplate = `jsonpath=${nodeRows}`;

const condition = z.object({ type: z.string(), status: z.string() });
const words = z.record(z.string(), z.string()).default({});
const node = z.object({
  metadata: z.object({ name: z.string(), labels: words, annotations: words }),
  status: z.object({
    conditions: z.array(condition).default([]),
    addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]),
    nodeInfo: z.object({ kubeletVersion: z.string() }),
  }),
});

/** A Node as the API gives it to who asks without kubectl, as a line of `nodeTemplate`. */
function asLine(json: string): string {
  const { metadata, status } = node.parse(JSON.parse(json));
  const is = (type: string): string => status.conditions.find((each) => each.type === type)?.status ?? '';
  return [
    metadata.name,
    is('Ready'),
    status.addresses.find(({ type }) => type === 'InternalIP')?.address ?? '',
    status.nodeInfo.kubeletVersion,
    Object.keys(metadata.labels).join(' '),
    is('NetworkUnavailable'),
    metadata.annotations[cordonAnnotation] ?? '',
  ].join('|');
}

/** One line of `nodeTemplate`, or a Node in JSON; undefined when it holds no Node. */
export function parseNode(text: string): NodeSummary | undefined {
  const line = text.startsWith('{') ? asLine(text) : text;
  const [name = '', ready, address = '', version = '', labels = '', network, lease = ''] = line.trim().split('|');
  if (name === '') return undefined;
  return {
    name,
    ready: ready === 'True',
    // Dual stack has two; the first is the one that --node-ip names first.
    internalIP: address.split(' ')[0] || undefined,
    version: version.replace(/^v/, ''),
    controlPlane: /node-role\.kubernetes\.io\/(control-plane|master)\b/.test(labels),
    networkUnavailable: network === 'True',
    lease: lease === '' ? undefined : lease,
  };
}
