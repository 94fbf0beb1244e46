import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { defaultEtcdDataDir } from '../paths.ts';
import { clusterSubnet } from '../subnet.ts';
import { componentFileName, fileComponent, fileContent } from './component-files.ts';
import { repairDrift } from './drift.ts';
import { corednsOnePerNode, corednsResources, staticPodSettings } from './pod-settings.ts';
import { controlPlaneFlags } from './repeated-flags.ts';

const { flags, port } = fields;
const volumes = z
  .array(
    z.strictObject({
      name: z.string(),
      hostPath: fields.absolutePath,
      mountPath: fields.absolutePath,
      readOnly: z.boolean().default(true),
      pathType: z.enum(['File', 'FileOrCreate', 'Directory', 'DirectoryOrCreate']).optional(),
    }),
  )
  .default([])
  .describe('host files and directories to mount into the component');
const component = z.strictObject({ extraArgs: flags(), extraVolumes: volumes });
const image = z
  .strictObject({ imageRepository: fields.imagePrefix.optional(), imageTag: z.string().optional() })
  .prefault({});
const overrides = (kind: string) =>
  z.record(z.string(), z.json()).default({}).describe(`${kind} fields that override the defaults`);
const kubeletFields = overrides('KubeletConfiguration');
const kubeProxyFields = overrides('KubeProxyConfiguration');
const ignorePreflightErrors = z
  .array(z.string())
  .default([])
  .refine((names) => !names.some((name) => name.toLowerCase() === 'all'), {
    error: "'all' would hide errors that break the cluster later",
    params: { fix: 'list each check by the name that kubeadm prints, such as NumCPU for [ERROR NumCPU]' },
  })
  .describe('kubeadm preflight checks to ignore');
const pods = staticPodSettings.optional().describe('resources and environment of the control-plane pods');
const timeout = fields.seconds.default(300).describe('timeout of one kubeadm run in seconds, including image pulls');
const assumeNoCluster = z
  .array(z.string())
  .default([])
  .describe('unreachable control-plane nodes that are known to have no cluster, so that kubeadm init may proceed');

/** The user-facing settings for kubeadm and the components that it deploys. */
export const kubeadmSettings = z.strictObject({
  ignorePreflightErrors,
  taintControlPlanes: z.boolean().default(true).describe('set to false to schedule workloads on control-plane nodes'),
  kubelet: kubeletFields,
  kubeProxy: kubeProxyFields,
  apiServerExtraArgs: controlPlaneFlags,
  controllerManagerExtraArgs: controlPlaneFlags,
  schedulerExtraArgs: controlPlaneFlags,
  kubeletExtraArgs: flags().describe('kubelet flags in addition to node-ip'),
  etcdExtraArgs: flags().describe('extra flags for stacked etcd'),
  apiServerExtraVolumes: volumes,
  controllerManagerExtraVolumes: volumes,
  schedulerExtraVolumes: volumes,
  pods,
  coreDnsImage: image.describe('overrides the CoreDNS image'),
  etcdImage: image.describe('overrides the image of stacked etcd'),
  timeout,
  assumeNoCluster,
  repairDrift,
});

/** How the API servers connect to external etcd. */
export const externalEtcdSchema = z.strictObject({
  endpoints: z
    .array(fields.pattern(/^https:\/\/[\w.:-]+$/, 'is not an https URL with a host and port', 'https://10.0.0.11:2379'))
    .min(1)
    .describe('client URL of every member, such as https://10.0.0.11:2379'),
  caFile: fields.absolutePath.describe('path of the etcd CA certificate on the control-plane nodes'),
  certFile: fields.absolutePath.describe('path of the client certificate of the API server'),
  keyFile: fields.absolutePath.describe('path of the client key'),
});

const taintSchema = z.strictObject({
  key: z.string(),
  value: z.string().optional(),
  effect: z.enum(['NoSchedule', 'PreferNoSchedule', 'NoExecute']),
});

/** The lifetimes of the certificates and CAs that kubeadm issues, unless they are configured. */
export const defaultCertificateDays = 365;
export const defaultCaDays = 3650;
const lifetime = z.int().min(2).max(36_500).optional();

const endpointMode = z.enum(['virtual-ip', 'external', 'node-local']);

/** keepalived and haproxy on the control-plane nodes, the operator's load balancer, or haproxy on every node. */
export type EndpointMode = z.output<typeof endpointMode>;

export const defaultApiPort = 6443;
export const defaultControlPlaneGroup = 'controlPlane';

/** The cluster vars that the kubeadm roles share. */
export const clusterShape = {
  version: fields.version('1.29.6').describe('Kubernetes version, without the v'),
  endpoint: fields.addressOrName.describe('DNS name or address at which clients reach the API'),
  endpointPort: port.default(8443).describe('port of the load balancer in front of the API'),
  endpointMode: endpointMode.optional().describe('what serves the endpoint; default: virtual-ip'),
  vip: fields.address
    .or(z.literal(''))
    .optional()
    .overwrite((address) => (address === '' ? undefined : address))
    .describe('virtual IP to add to the certificates if endpoint is a DNS name'),
  apiPort: port.default(defaultApiPort).describe('port of the API server on each control-plane node'),
  podSubnet: clusterSubnet.describe('pod CIDR, or one of each IP family'),
  serviceSubnet: clusterSubnet.describe('service CIDR, or one of each IP family'),
  dnsDomain: fields.dnsName.default('cluster.local').describe('cluster DNS domain'),
  clusterName: fields.dnsName.default('kubernetes').describe('name of the cluster in kubeconfigs'),
  imageRepository: fields.imagePrefix.default('registry.k8s.io').describe('registry of the Kubernetes images'),
  certSANs: z.array(fields.certificateName).default([]).describe('extra SANs for the API server certificate'),
  apiServer: component.prefault({}).describe('flags and volumes of kube-apiserver'),
  controllerManager: component.prefault({}).describe('flags and volumes of kube-controller-manager'),
  scheduler: component.prefault({}).describe('flags and volumes of kube-scheduler'),
  etcd: z
    .strictObject({
      dataDir: fields.ownFolder.default(defaultEtcdDataDir),
      extraArgs: flags(),
      image,
      external: externalEtcdSchema.optional().describe('external etcd; if set, the other etcd fields are ignored'),
    })
    .prefault({})
    .describe('settings of stacked or external etcd'),
  files: z
    .partialRecord(fileComponent, z.record(componentFileName, fileContent))
    .optional()
    .describe('contents of the files that flags name, by component and file name'),
  pods,
  staticPods: z
    .record(componentFileName, fileContent)
    .optional()
    .describe('manifests of further static pods, by file name'),
  dns: image.describe('overrides the CoreDNS image'),
  corednsResources,
  corednsOnePerNode,
  kubelet: kubeletFields,
  sharedKubelet: kubeletFields
    .unwrap()
    .optional()
    .describe('the fields of kubelet that every node has, which are stored in the cluster; default: all of them'),
  kubeProxy: kubeProxyFields,
  skipKubeProxy: z.boolean().optional().describe('whether the cluster runs without kube-proxy'),
  certificateValidityDays: lifetime.describe(
    `lifetime of new and renewed certificates; needs Kubernetes 1.31; default: ${defaultCertificateDays}`,
  ),
  caValidityDays: lifetime.describe(
    `lifetime of newly generated CAs; needs Kubernetes 1.31; default: ${defaultCaDays}`,
  ),
  kubeletExtraArgs: flags().describe('kubelet flags in addition to node-ip'),
  taints: z.array(taintSchema).optional().describe('Node taints; omit for the kubeadm defaults, or [] for none'),
  ignorePreflightErrors,
  controlPlaneGroup: z
    .string()
    .default(defaultControlPlaneGroup)
    .describe('inventory group of the control-plane nodes'),
  timeout,
  repairDrift,
};

const clusterSchema = z.strictObject(clusterShape);
export type ExternalEtcd = z.output<typeof externalEtcdSchema>;
export type ClusterSettings = z.output<typeof clusterSchema>;
export type Taint = z.output<typeof taintSchema>;

/** `stacked`: kubeadm runs an etcd member on each control-plane node. `external`: kubeadm does not manage etcd. */
export type Topology = 'stacked' | 'external';

export const etcdTopology = ({ etcd }: Pick<ClusterSettings, 'etcd'>): Topology =>
  etcd.external === undefined ? 'stacked' : 'external';

/** Returns undefined with external etcd, whose data kubeadm must not touch. */
export const stackedEtcdDataDir = ({ etcd }: Pick<ClusterSettings, 'etcd'>): string | undefined =>
  etcd.external === undefined ? etcd.dataDir : undefined;

/** Returns the `host:port` used in every kubeconfig of the cluster. */
export function formatEndpoint({ endpoint, endpointPort }: Pick<ClusterSettings, 'endpoint' | 'endpointPort'>): string {
  return `${endpoint}:${endpointPort}`;
}
