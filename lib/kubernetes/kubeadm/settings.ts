import { z } from 'zod';
import { legacyEtcdVars, legacyKubeadmVars, withEtcdImage } from '../../compat/runtime-vars.ts';
import { fields } from '../../index.ts';
import { defaultEtcdDataDir } from '../paths.ts';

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
  .describe('files and folders of the host that the component sees');
const component = z.strictObject({ extraArgs: flags(), extraVolumes: volumes });
const image = z
  .strictObject({ imageRepository: fields.imagePrefix.optional(), imageTag: z.string().optional() })
  .prefault({});
const kubeletFields = z
  .record(z.string(), z.json())
  .default({})
  .describe('fields of KubeletConfiguration, over our own');
const kubeProxyFields = z
  .record(z.string(), z.json())
  .default({})
  .describe('fields of KubeProxyConfiguration, over our own');
const ignorePreflightErrors = z
  .array(z.string())
  .default([])
  .refine((names) => !names.some((name) => name.toLowerCase() === 'all'), {
    error: "'all' would hide what breaks the cluster later",
    params: { fix: 'name the checks one by one, as kubeadm prints them: [ERROR NumCPU]' },
  })
  .describe('kubeadm preflight checks that are known to be wrong here');
const timeout = fields.seconds.default(300).describe('seconds that one kubeadm run may take, image pulls included');
const assumeNoCluster = z
  .array(z.string())
  .default([])
  .describe('control planes that cannot be reached but are known to hold no cluster: they no longer forbid an init');

/** What an operator may say of kubeadm and of what it sets up. */
export const kubeadmSettings = z.strictObject({
  ignorePreflightErrors,
  taintControlPlanes: z.boolean().default(true).describe('false: control planes take pods too'),
  kubelet: kubeletFields,
  kubeProxy: kubeProxyFields,
  apiServerExtraArgs: flags(),
  controllerManagerExtraArgs: flags(),
  schedulerExtraArgs: flags(),
  kubeletExtraArgs: flags().describe('flags of the kubelet beyond node-ip'),
  etcdExtraArgs: flags().describe('of a stacked etcd'),
  apiServerExtraVolumes: volumes,
  controllerManagerExtraVolumes: volumes,
  schedulerExtraVolumes: volumes,
  coreDnsImage: image.describe('where CoreDNS comes from, when not from where all images do'),
  etcdImage: image.describe('the same for a stacked etcd'),
  timeout,
  assumeNoCluster,
});

/** How the API servers reach an etcd that runs by itself. */
export const externalEtcdSchema = z.strictObject({
  endpoints: z
    .array(fields.pattern(/^https:\/\/[\w.:-]+$/, 'is no https URL of a host and port', 'https://10.0.0.11:2379'))
    .min(1)
    .describe('of every member: https://10.0.0.11:2379'),
  caFile: fields.absolutePath.describe('the CA of the members’ certificates, on every control plane'),
  certFile: fields.absolutePath.describe('what the API server shows to them'),
  keyFile: fields.absolutePath.describe('its private key'),
});

export const taintSchema = z.strictObject({
  key: z.string(),
  value: z.string().optional(),
  effect: z.enum(['NoSchedule', 'PreferNoSchedule', 'NoExecute']),
});

/** The vars that describe the cluster; kubeadm-init and kubeadm-join take the same ones. */
export const clusterShape = {
  version: fields.version('1.29.6').describe('Kubernetes version, without the v'),
  endpoint: fields.addressOrName.describe(
    'name or address that every client reaches the API at: a DNS name, or the VIP',
  ),
  endpointPort: port.default(8443).describe('port of the load balancer in front of the API'),
  vip: fields.address.optional().describe('the virtual address, when endpoint is a name; goes into the certificates'),
  apiPort: port.default(6443).describe('port of each control plane’s own API server'),
  podSubnet: fields.network.describe('addresses of the pods'),
  serviceSubnet: fields.network.describe('addresses of the services'),
  dnsDomain: fields.dnsName.default('cluster.local').describe('domain of the services'),
  clusterName: fields.dnsName.default('kubernetes').describe('name of the cluster in kubeconfigs'),
  imageRepository: fields.imagePrefix.default('registry.k8s.io').describe('where the images of Kubernetes come from'),
  certSANs: z.array(fields.certificateName).default([]).describe('more names and addresses for the API’s certificate'),
  apiServer: component.prefault({}).describe('flags and volumes of kube-apiserver'),
  controllerManager: component.prefault({}).describe('flags and volumes of kube-controller-manager'),
  scheduler: component.prefault({}).describe('flags and volumes of kube-scheduler'),
  etcd: z
    .strictObject({
      dataDir: fields.ownFolder.default(defaultEtcdDataDir),
      extraArgs: flags(),
      image,
      external: externalEtcdSchema
        .optional()
        .describe('an etcd that runs by itself; the other fields then mean nothing'),
      ...legacyEtcdVars,
    })
    .overwrite(withEtcdImage)
    .prefault({})
    .describe('the etcd member that runs beside each API server, or where else etcd is'),
  dns: image.describe('where CoreDNS comes from, when not from imageRepository'),
  kubelet: kubeletFields,
  kubeProxy: kubeProxyFields,
  kubeletExtraArgs: flags().describe('flags of the kubelet beyond node-ip'),
  taints: z.array(taintSchema).optional().describe('taints of the Node; absent = kubeadm’s own, [] = none'),
  ignorePreflightErrors,
  controlPlaneGroup: z
    .string()
    .default('controlPlane')
    .describe('group of the inventory that holds the control planes'),
  timeout,
  ...legacyKubeadmVars,
};

const clusterSchema = z.strictObject(clusterShape);
export type ExternalEtcd = z.output<typeof externalEtcdSchema>;
export type ClusterSettings = z.output<typeof clusterSchema>;
export type ComponentSettings = z.output<typeof component>;
export type Taint = z.output<typeof taintSchema>;

/** stacked: a member of etcd beside each API server, made by kubeadm. external: etcd is not kubeadm’s affair. */
export type Topology = 'stacked' | 'external';

export const etcdTopology = ({ etcd }: Pick<ClusterSettings, 'etcd'>): Topology =>
  etcd.external === undefined ? 'stacked' : 'external';

/** Where kubeadm’s own member keeps its data; undefined = there is none, and what lies there is not kubeadm’s. */
export const stackedEtcdDataDir = ({ etcd }: Pick<ClusterSettings, 'etcd'>): string | undefined =>
  etcd.external === undefined ? etcd.dataDir : undefined;

/** `host:port` that every kubeconfig of the cluster names. */
export function formatEndpoint({ endpoint, endpointPort }: Pick<ClusterSettings, 'endpoint' | 'endpointPort'>): string {
  return `${endpoint}:${endpointPort}`;
}
