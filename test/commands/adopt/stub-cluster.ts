import { stringify } from 'yaml';
import { z } from 'zod';
import { discoverCluster } from '../../../commands/adopt/discover.ts';
import { parseFields } from '../../../commands/adopt/read/api.ts';
import type { StaticPod } from '../../../kube/control-plane/static-pod.ts';
import { staticPodManifestPath, staticPods } from '../../../kube/control-plane/static-pod.ts';
import { kubeadmResources } from '../../../kube/kubeadm/pod-settings.ts';
import type { Probe } from '../../../lib/index.ts';
import { deepMerge, getAtPath } from '../../../lib/internal.ts';
import { findClusterConfiguration } from '../../../roles/control-plane-config/cluster-configuration.ts';
import { controlPlaneTaint } from '../../../roles/node-metadata/vars.ts';
import { readsOutput } from '../../support/drain-outputs.ts';
import { loadFixture } from '../../support/inventory.ts';
import type { ProbeOutputs } from '../../support/named-probes.ts';
import { answerByName, answerDryRuns } from '../../support/named-probes.ts';

/** A stub of a running cluster: the outputs of the probes of a control-plane node and a worker, which a test can edit. */

export const key = Buffer.alloc(32, 7).toString('base64');
export const encryptionConfig = (provider = 'secretbox', resources = '[secrets]') =>
  `resources: [{ resources: ${resources}, providers: [{ ${provider}: { keys: [{ name: key, secret: "${key}" }] } }, { identity: {} }] }]`;

export function manifest(
  name: string,
  flags: readonly string[] = [],
  mounts = ['/etc/kubernetes/pki'],
  fields = {},
): string {
  const volumeMounts = mounts.map((mountPath, i) => ({ name: `v${i}`, mountPath, readOnly: true }));
  const container = { image: `registry.k8s.io/${name}:v1.34.3`, command: [name, ...flags], volumeMounts, ...fields };
  return stringify({
    spec: { containers: [container], volumes: mounts.map((path, i) => ({ name: `v${i}`, hostPath: { path } })) },
  });
}

const componentSchema = z
  .object({
    extraArgs: z.array(z.object({ name: z.string(), value: z.string() })).default([]),
    extraVolumes: z.array(z.object({ mountPath: z.string() })).default([]),
  })
  .prefault({});

const sectionOf = {
  'kube-apiserver': 'apiServer',
  'kube-controller-manager': 'controllerManager',
  'kube-scheduler': 'scheduler',
  etcd: 'etcd.local',
};

/** A stub of kubeadm, which adds the flags and volumes of the configuration in a probe's script. */
function generateManifest(pod: StaticPod, script: string): string {
  const config = /^printf %s '(apiVersion.*)' >"\$d\/config"$/ms.exec(script)?.[1] ?? '';
  const section = getAtPath(findClusterConfiguration(config.replaceAll(`'\\''`, "'")), sectionOf[pod].split('.'));
  const { extraArgs, extraVolumes } = componentSchema.parse(section);
  const flags = extraArgs.map(({ name, value }) => `--${name}=${value}`);
  return manifest(pod, flags, ['/etc/kubernetes/pki', ...extraVolumes.map(({ mountPath }) => mountPath)]);
}

const kubeletFields = 'kind: KubeletConfiguration\nclusterDNS: [10.96.0.3]\nsyncFrequency: 0s\n';

const workload = (kind: string, name: string, fields = {}) => ({
  kind,
  metadata: { name },
  spec: { template: { spec: { containers: [{ name, image: `registry.k8s.io/${name}:v1`, ...fields }] } } },
});

const kubeadmAddons: Record<string, unknown>[] = [
  workload('Deployment', 'coredns', { resources: kubeadmResources.coredns }),
  workload('DaemonSet', 'kube-proxy'),
  { kind: 'Service', metadata: { name: 'kube-dns' }, spec: {} },
  { kind: 'ConfigMap', metadata: { name: 'coredns' }, data: { Corefile: '.:53 {\n  forward . /etc/resolv.conf\n}' } },
  { kind: 'ConfigMap', metadata: { name: 'kube-proxy' }, data: {} },
];

function createHost(name: string, address: string, pods: readonly StaticPod[]) {
  const files: Record<string, string> = {
    '/var/lib/kubelet/config.yaml': kubeletFields,
    '/etc/kubernetes/kubelet.conf': 'server: https://localhost:6443',
    '/etc/containerd/config.toml': 'version = 3\n',
    ...Object.fromEntries(pods.map((pod) => [staticPodManifestPath(pod), manifest(pod)])),
  };
  const survey: Record<string, string> = {
    hasCaKey: 'yes',
    kubeletArgs: 'kubelet\n--config=/var/lib/kubelet/config.yaml',
    containerd: 'containerd v2.0.11',
    runc: 'runc version 1.3.6',
    runtimeDefaults: 'version = 3\nroot = "/var/lib/containerd"',
    runtimeDump: 'SystemdCgroup = true',
  };
  const status = {
    addresses: [{ type: 'InternalIP', address }],
    conditions: [{ type: 'Ready', status: 'True' }],
    nodeInfo: { kubeletVersion: 'v1.34.3', containerRuntimeVersion: 'containerd://2.0.11' },
  };
  return {
    name,
    address,
    files,
    survey,
    node: { metadata: { name }, spec: { taints: pods.length > 0 ? [controlPlaneTaint] : [] }, status },
  };
}

export function stubCluster() {
  const [cp, worker] = [createHost('cp', '10.0.0.1', staticPods), createHost('worker', '10.0.0.2', [])];
  const networking: Record<string, string> = {
    dnsDomain: 'cluster.local',
    serviceSubnet: '10.96.0.0/16',
    podSubnet: '10.200.0.0/16',
  };
  const stored = {
    clusterName: 'shop',
    kubernetesVersion: 'v1.34.3',
    controlPlaneEndpoint: '',
    certificatesDir: '/etc/kubernetes/pki',
    imageRepository: 'registry.k8s.io',
    networking,
  };
  const addons = structuredClone(kubeadmAddons);
  const find = (host: string) => ([cp.name, cp.address].includes(host) ? cp : worker);
  const printFiles = (host: string) =>
    Object.entries(find(host).files)
      .map(([path, text]) => `\f${path}\n${text}`)
      .join('');
  const configMaps = () => ({
    'kubeadm-config': { ClusterConfiguration: stringify(stored) },
    'kubelet-config': { kubelet: kubeletFields },
    'kube-proxy': { 'config.conf': 'mode: ipvs', 'kubeconfig.conf': 'server: https://127.0.0.1:6443' },
  });
  const outputs: ProbeOutputs = {
    'replacement-pods': '',
    'dry-runs': answerDryRuns(),
    budgets: readsOutput({ items: [] }),
    webhooks: '',
    observation: 'path /etc/kubernetes/kubelet.conf',
    'adopt-survey': (host) => ({ ...find(host).survey, files: printFiles(host) }),
    'adopt-files': (host) => ({ files: printFiles(host) }),
    'adopt-api': () => ({
      nodes: JSON.stringify({ items: [cp.node, worker.node] }),
      configMaps: JSON.stringify({
        items: Object.entries(configMaps()).map(([name, data]) => ({ metadata: { name }, data })),
      }),
      clusterInfo: 'server: https://10.0.0.1:6443',
    }),
    'adopt-addons': () => ({
      current: JSON.stringify({ items: addons }),
      desired: kubeadmAddons.map((each) => stringify(each)).join('---\n'),
    }),
    'control-plane-state': (_, script) => ({
      joined: 'yes',
      stored: JSON.stringify({ data: configMaps()['kubeadm-config'] }),
      ...Object.fromEntries(
        staticPods.flatMap((pod) => [
          [`current-${pod}`, cp.files[staticPodManifestPath(pod)] ?? ''],
          [`desired-${pod}`, generateManifest(pod, script)],
        ]),
      ),
    }),
  };
  const read = async <State>(host: string, probe: Probe<State>) =>
    probe.parse(Buffer.from(answerByName(outputs)(host, probe.script.text) ?? ''));
  const setPod = (pod: StaticPod, flags: readonly string[], mounts?: string[], fields?: object) => {
    cp.files[staticPodManifestPath(pod)] = manifest(pod, flags, mounts, fields);
  };
  return { cp, worker, stored, addons, outputs, read, setPod };
}

export type StubCluster = ReturnType<typeof stubCluster>;

export function stubKubespray(): StubCluster {
  const cluster = stubCluster();
  const { cp, worker, stored } = cluster;
  for (const { files, survey } of [cp, worker]) {
    files['/etc/kubernetes/kubelet.env'] = '';
    files['/etc/kubernetes/kubelet-config.yaml'] =
      'kind: KubeletConfiguration\naddress: "::"\nmaxPods: 90\nclusterDNS: [169.254.25.10]';
    survey['kubeletArgs'] = 'kubelet\n--config=/etc/kubernetes/kubelet-config.yaml';
    survey['programs'] = '/usr/local/bin/kubelet';
  }
  Object.assign(stored, { certificatesDir: '/etc/kubernetes/ssl', controlPlaneEndpoint: '10.0.0.1:6443' });
  worker.files['/etc/kubernetes/manifests/nginx-proxy.yml'] = '';
  delete cp.files['/etc/kubernetes/manifests/etcd.yaml'];
  cp.survey['etcd'] = 'etcd Version: 3.6.14';
  cp.files['/etc/etcd.env'] =
    'ETCD_NAME=etcd1\nETCD_DATA_DIR=/data/etcd\nETCD_ELECTION_TIMEOUT=5000\nETCD_QUOTA_BACKEND_BYTES=4294967296\nETCD_MAX_WALS="7"\nETCD_TRUSTED_CA_FILE=/etc/ssl/etcd/ssl/ca.pem';
  for (const folder of ['pki', 'ssl']) cp.files[`/etc/kubernetes/${folder}/keys.yaml`] = encryptionConfig();
  cluster.setPod(
    'kube-apiserver',
    ['--etcd-servers=https://10.0.0.1:2379', '--encryption-provider-config=/etc/kubernetes/ssl/keys.yaml'],
    ['/etc/kubernetes/ssl'],
  );
  return cluster;
}

/** Discovers the cluster, and loads the project that `init --from` would write, with `edits` in all.yaml. */
export async function discoverStub({ read }: Pick<StubCluster, 'read'>, edits = {}, podSubnet?: string) {
  const found = await discoverCluster({ from: '10.0.0.1', read, podSubnet });
  const files = Object.fromEntries([...found.vars].map(([path, vars]) => [`/${path}`, stringify(vars)]));
  const all = stringify(deepMerge(parseFields(files['/group_vars/all.yaml']), edits));
  const hosts = Object.fromEntries(found.hosts.map(({ name, address }) => [name, { address }]));
  const inventory = await loadFixture({
    files: { ...files, '/group_vars/all.yaml': all },
    hosts,
    groups: found.groups,
  });
  return { ...found, inventory, text: Object.values(files).join('') + found.notes.join('') + found.obstacles.join('') };
}
