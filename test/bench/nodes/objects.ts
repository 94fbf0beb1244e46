/**
 * Templates of the objects of a large cluster, as controllers and kubelets leave them. `fill.ts` replaces each
 * placeholder with a value of the same length.
 */

export const placeholders = {
  namespace: 'zzns',
  app: 'zapp',
  node: 'znode',
  pod: 'zzpod',
  nodeAddress: '10.198.198.198',
  podAddress: '10.199.199.199',
  digest: 'c'.repeat(64),
} as const;

export const version = '1.34.3';
export const nextVersion = '1.34.4';

/** An object to create, and the status to give it. */
export interface Template {
  /** The API path of its collection. */
  readonly collection: string;
  readonly object: { readonly metadata: { readonly name: string }; readonly [field: string]: unknown };
  readonly status?: object;
}

const { digest, nodeAddress, podAddress } = placeholders;
const nodeName = `worker-${placeholders.node}`;
const namespace = `team-${placeholders.namespace}`;
const app = `app-${placeholders.app}`;
const since = '2024-01-01T00:00:00Z';
const range = (length: number): readonly number[] => Array.from({ length }, (_, i) => i);

const condition = (type: string, status: string) => ({ type, status, lastTransitionTime: since });

export function node(name = nodeName, address: string = nodeAddress, labels: object = {}): Template {
  const capacity = { cpu: '16', memory: '65838236Ki', pods: '110', 'ephemeral-storage': '203056560Ki' };
  const pressures = ['MemoryPressure', 'DiskPressure', 'PIDPressure', 'NetworkUnavailable'];
  const metadata = {
    name,
    labels: { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux', 'kubernetes.io/arch': 'amd64', ...labels },
    annotations: { 'node.alpha.kubernetes.io/ttl': '0', 'projectcalico.org/IPv4VXLANTunnelAddr': podAddress },
  };
  return {
    collection: '/api/v1/nodes',
    object: { metadata },
    status: {
      capacity,
      allocatable: capacity,
      addresses: [
        { type: 'InternalIP', address },
        { type: 'Hostname', address: name },
      ],
      conditions: [...pressures.map((type) => condition(type, 'False')), condition('Ready', 'True')].map((each) => ({
        ...each,
        lastHeartbeatTime: since,
        reason: `Kubelet${each.type}`,
        message: `the kubelet has reported the condition ${each.type}`,
      })),
      nodeInfo: { kubeletVersion: `v${version}`, machineID: digest, osImage: 'Debian GNU/Linux 12 (bookworm)' },
      // A kubelet reports at most 50.
      images: range(50).map((i) => ({
        names: [`registry.example/team/image-${i}@sha256:${digest}`, `registry.example/team/image-${i}:1.2.3`],
        sizeBytes: 123_456_789,
      })),
    },
  };
}

function podSpec(image: string, names: readonly string[]) {
  const probe = { httpGet: { path: '/healthz', port: 8080 } };
  return {
    containers: names.map((name) => ({
      name,
      image,
      args: ['--config=/etc/app/config.yaml', '--log-format=json'],
      env: range(8).map((i) => ({ name: `SETTING_${i}`, value: `the value of setting ${i}` })),
      ports: [{ name: 'http', containerPort: 8080 }],
      resources: { requests: { cpu: '100m', memory: '128Mi' }, limits: { memory: '256Mi' } },
      readinessProbe: probe,
      livenessProbe: probe,
      volumeMounts: [{ name: 'config', mountPath: '/etc/app' }],
    })),
    volumes: [{ name: 'config', configMap: { name: 'config' } }],
  };
}

const appImage = 'registry.example/team/app:1.2.3';
const labelsOf = (name: string) => ({
  'app.kubernetes.io/name': name,
  'k8s-app': name,
  'pod-template-hash': '5d4f8b7c9',
});

function workload(kind: string, inNamespace: string, name: string, label: string, image: string): Template {
  const labels = labelsOf(label);
  const template = { metadata: { labels }, spec: podSpec(image, ['main']) };
  return {
    collection: `/apis/apps/v1/namespaces/${inNamespace}/${kind.toLowerCase()}s`,
    object: { metadata: { name }, spec: { selector: { matchLabels: labels }, template } },
  };
}

interface PodOptions {
  readonly inNamespace: string;
  readonly kind: string;
  readonly owner: string;
  readonly label: string;
  readonly image: string;
}

function pod({ inNamespace, kind, owner, label, image }: PodOptions): Template {
  const hostNetwork = kind === 'DaemonSet';
  const podIP = hostNetwork ? nodeAddress : podAddress;
  const metadata = {
    name: `${owner}-${placeholders.pod}`,
    labels: labelsOf(label),
    annotations: { 'cni.projectcalico.org/containerID': digest, 'cni.projectcalico.org/podIP': `${podIP}/32` },
    ownerReferences: [{ apiVersion: 'apps/v1', kind, name: owner, uid: owner, controller: true }],
  };
  const stages = ['PodReadyToStartContainers', 'Initialized', 'Ready', 'ContainersReady', 'PodScheduled'];
  const container = { name: 'main', image, imageID: `${image}@sha256:${'a'.repeat(64)}`, restartCount: 0 };
  return {
    collection: `/api/v1/namespaces/${inNamespace}/pods`,
    object: { metadata, spec: { ...podSpec(image, ['main']), nodeName, hostNetwork } },
    status: {
      phase: 'Running',
      conditions: stages.map((type) => condition(type, 'True')),
      hostIP: nodeAddress,
      podIP,
      podIPs: [{ ip: podIP }],
      startTime: since,
      containerStatuses: [
        { ...container, containerID: `containerd://${digest}`, ready: true, state: { running: { startedAt: since } } },
      ],
    },
  };
}

const replicaSetName = `${app}-5d4f8b7c9`;
const system = 'kube-system';
const systemImage = (name: string): string => `registry.example/${name}:v${version}`;
export const daemonSetNames = ['kube-proxy', 'calico-node'] as const;

export const templates = {
  namespace: { collection: '/api/v1/namespaces', object: { metadata: { name: namespace } } },
  replicaSet: workload('ReplicaSet', namespace, replicaSetName, app, appImage),
  appPod: pod({ inNamespace: namespace, kind: 'ReplicaSet', owner: replicaSetName, label: app, image: appImage }),
  budget: {
    collection: `/apis/policy/v1/namespaces/${namespace}/poddisruptionbudgets`,
    object: { metadata: { name: app }, spec: { maxUnavailable: 1, selector: { matchLabels: { 'k8s-app': app } } } },
    status: { observedGeneration: 1, disruptionsAllowed: 1, currentHealthy: 10, desiredHealthy: 9, expectedPods: 10 },
  },
  dnsPod: pod({ inNamespace: system, kind: 'ReplicaSet', owner: 'coredns-5d4', label: 'kube-dns', image: appImage }),
} satisfies Record<string, Template>;

export const daemonPod = (name: string): Template =>
  pod({ inNamespace: system, kind: 'DaemonSet', owner: name, label: name, image: systemImage(name) });

const storedConfig = {
  'kubeadm-config': { ClusterConfiguration: `kubernetesVersion: v${version}\n` },
  'kubelet-config': { kubelet: '{}' },
  'kube-proxy': { 'config.conf': '{}' },
};

/** The objects of which the cluster has one. */
export const singletons: readonly Template[] = [
  node('cp1', '127.0.0.1', { 'node-role.kubernetes.io/control-plane': '' }),
  workload('Deployment', system, 'coredns', 'kube-dns', appImage),
  workload('ReplicaSet', system, 'coredns-5d4', 'kube-dns', appImage),
  ...daemonSetNames.map((name) => workload('DaemonSet', system, name, name, systemImage(name))),
  ...Object.entries(storedConfig).map(([name, data]) => ({
    collection: `/api/v1/namespaces/${system}/configmaps`,
    object: { metadata: { name }, data },
  })),
  {
    collection: `/api/v1/namespaces/${system}/services`,
    object: { metadata: { name: 'kube-dns' }, spec: { clusterIP: '10.96.0.10', ports: [{ port: 53 }] } },
  },
];
