// Reads the Nodes and kubeadm's ConfigMaps.

import { z } from 'zod';
import {
  getDnsAntiAffinity,
  getDnsResources,
  isOnePerNode,
  parseDnsResources,
} from '../../../kube/api/dns-resources.ts';
import { probeKubectl } from '../../../kube/api/kubectl.ts';
import { printNodes } from '../../../kube/api/nodes.ts';
import type { Resources } from '../../../kube/kubeadm/pod-settings.ts';
import { parseDocuments } from '../../../kube/manifests/cluster-manifest.ts';
import { adminConf } from '../../../kube/paths.ts';
import { type Probe, sh } from '../../../lib/index.ts';
import { familyOf, getAtPath, groupBy, type IpFamily, isPlainMap, sections } from '../../../lib/internal.ts';
import { controlPlaneTaint } from '../../../roles/node-metadata/internal.ts';
import { type Found, suggested } from '../findings.ts';

const strings = z.record(z.string(), z.string()).default({});

const nodeSchema = z.object({
  metadata: z.object({
    name: z.string(),
    labels: strings,
    managedFields: z.array(z.object({ manager: z.string().default(''), fieldsV1: z.unknown() })).default([]),
  }),
  spec: z.object({
    taints: z.array(z.object({ key: z.string(), value: z.string().optional(), effect: z.string() })).default([]),
  }),
  status: z.object({
    addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]),
    conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
    nodeInfo: z.object({ kubeletVersion: z.string(), containerRuntimeVersion: z.string() }),
  }),
});

export type ApiNode = z.output<typeof nodeSchema>;

const storedSchema = z.object({
  clusterName: z.string(),
  kubernetesVersion: z.string(),
  controlPlaneEndpoint: z.string().default(''),
  certificatesDir: z.string(),
  certificateValidityPeriod: z.string().optional(),
  imageRepository: z.string(),
  networking: z.object({ dnsDomain: z.string(), serviceSubnet: z.string(), podSubnet: z.string().optional() }),
  dns: z.object({ imageRepository: z.string().optional() }).default({}),
});

const configMapsSchema = z.object({
  items: z.array(z.object({ metadata: z.object({ name: z.string() }), data: strings })),
});

export interface ApiState {
  readonly nodes: readonly ApiNode[];
  /** kubeadm's ClusterConfiguration. */
  readonly stored: z.output<typeof storedSchema>;
  /** Returns an entry of kubeadm-config, kubelet-config or kube-proxy. */
  readonly entry: (configMap: string, key: string) => string | undefined;
  /** The kubeconfig from which joining nodes take the endpoint. */
  readonly clusterInfo: string;
  /** Undefined if the cluster has no Deployment coredns. */
  readonly dnsResources: Resources | undefined;
  readonly isDnsOnePerNode: boolean;
}

/** The result is undefined on a host without admin.conf. */
export const clusterObjectsProbe: Probe<ApiState | undefined> = sections(
  'adopt-api',
  {
    nodes: sh`[ -f ${adminConf} ] || exit 0
${printNodes({ kubectl: probeKubectl(), flags: ['--show-managed-fields'], output: 'json' })} || exit`,
    configMaps: sh`${probeKubectl()} -n kube-system get configmaps kubeadm-config kubelet-config kube-proxy --ignore-not-found -o json || exit`,
    dnsResources: sh`${probeKubectl()} ${getDnsResources} || exit`,
    dnsAntiAffinity: sh`${probeKubectl()} ${getDnsAntiAffinity} || exit`,
    clusterInfo: sh`${probeKubectl()} -n kube-public get configmap cluster-info -o 'jsonpath={.data.kubeconfig}'`,
  },
  (output) => {
    if (output('nodes') === '') return undefined;
    const { items } = configMapsSchema.parse(JSON.parse(output('configMaps')));
    const entry: ApiState['entry'] = (name, key) => items.find(({ metadata }) => metadata.name === name)?.data[key];
    return {
      nodes: z.object({ items: z.array(nodeSchema) }).parse(JSON.parse(output('nodes'))).items,
      stored: storedSchema.parse(parseFields(entry('kubeadm-config', 'ClusterConfiguration'))),
      entry,
      clusterInfo: output('clusterInfo'),
      dnsResources: parseDnsResources(output('dnsResources')),
      isDnsOnePerNode: isOnePerNode(output('dnsAntiAffinity')),
    };
  },
);

/** Returns the fields of a YAML document. */
export const parseFields = (text = ''): Readonly<Record<string, unknown>> =>
  parseDocuments(text).find(isPlainMap) ?? {};

export const findInternalIp = ({ status }: ApiNode, family: IpFamily = 'IPv4'): string | undefined =>
  status.addresses.find(({ type, address }) => type === 'InternalIP' && familyOf(address) === family)?.address;

export const isReady = ({ status }: ApiNode): boolean =>
  status.conditions.some((each) => each.type === 'Ready' && each.status === 'True');

/** Reads the labels that somebody set with kubectl, and the taints that no controller owns. All others stay unmanaged. */
export function readNodeMetadata({ metadata, spec }: ApiNode): readonly Found[] {
  const byHand = metadata.managedFields.filter(({ manager }) => manager.startsWith('kubectl'));
  const labels = Object.entries(metadata.labels).filter(
    ([key]) =>
      key !== controlPlaneTaint.key &&
      byHand.some(({ fieldsV1 }) => getAtPath(fieldsV1, ['f:metadata', 'f:labels', `f:${key}`]) !== undefined),
  );
  const taints = spec.taints.filter(({ key }) => key !== controlPlaneTaint.key && !/^node\.[\w.]+\.io\//.test(key));
  return [
    ...labels.flatMap(([key, value]) => suggested(['node', 'labels', key], value)),
    ...[...groupBy(taints, ({ key }) => key)].flatMap(([key, list]) =>
      suggested(
        ['node', 'taints', key],
        list.map(({ value, effect }) => (value ? `${value}:${effect}` : effect)),
      ),
    ),
  ];
}
