import { fakeHosts, type TestHosts } from '../../entries/testing.ts';
import { formatSections } from '../../lib/script/sections.ts';
import { drainOutput, readsOutput } from '../support/drain-outputs.ts';
import { answerBeforeChanges, inventory, kubeadmStateOutput, stateOutputs } from '../support/kubernetes-hosts.ts';
import { answerDryRuns, probeName } from '../support/named-probes.ts';

export const [old, next] = ['1.29.6', '1.29.9'];
export const controlPlaneNames = ['mn01', 'mn02', 'mn03'];

export interface Versions {
  /** The version of each control-plane node that has pods in the API. */
  readonly controlPlanes: Readonly<Record<string, string>>;
  /** The version in kubeadm-config. */
  readonly configured?: string;
  readonly kubelet?: string;
  /** The cordon annotation of the first Node. */
  readonly lease?: string;
}

/** Returns a cluster that is entirely at one version. */
export const allAt = (version: string): Versions => ({
  controlPlanes: Object.fromEntries(controlPlaneNames.map((name) => [name, version])),
  configured: version,
  kubelet: version,
});

/** Overrides for the output of the other probes. */
export interface Outputs {
  /** Lines that replace those of a healthy host, such as `free 100`. */
  readonly host?: readonly string[];
  /** Nodes that are not Ready. */
  readonly down?: readonly string[];
  /** The pods of a Node and the budgets, as kubectl prints them. */
  readonly drain?: string;
  readonly budgets?: readonly object[];
  /** What kubectl prints for the dry run of a pod. */
  readonly dryRun?: string;
  /** Outputs by the name of the probe. */
  readonly probes?: Readonly<Record<string, string>>;
  readonly metrics?: string;
  readonly alarms?: string;
  readonly etcd?: string;
  /** The image tag in etcd's manifest. */
  readonly etcdTag?: string;
  /** The image tag in the etcd manifest that kubeadm generates. */
  readonly nextEtcdTag?: string;
  /** More fields of the ClusterConfiguration. */
  readonly configuration?: string;
  /** The installed version of the Kubernetes packages. */
  readonly packages?: string;
}

const components = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];

const versionsOutput = (
  { controlPlanes, configured = old, kubelet = old, lease = '' }: Versions,
  { down = [], configuration = '' }: Outputs,
  on: string,
): string =>
  formatSections({
    version: `"gitVersion": "v${controlPlanes[on]}"`,
    configuration: `kubernetesVersion: v${configured}\n${configuration}`,
    pods: Object.entries(controlPlanes)
      .flatMap(([name, version]) => components.map((part) => `${part}|${name}|r/${part}:v${version}||true`))
      .join('\n'),
    proxy: `r/kube-proxy:v${configured}`,
    nodes: inventory
      .map(
        ({ name, address }, i) =>
          `${name}|${down.includes(name) ? 'Unknown' : 'True'}|${address}|v${kubelet}|{}|False|${i === 0 ? lease : ''}`,
      )
      .join('\n'),
  });

function skewOutput({ controlPlanes, kubelet = old }: Versions, script: string): string {
  const items = Object.entries(controlPlanes).map(([nodeName, version]) => ({
    spec: { nodeName, containers: [{ image: `r/kube-apiserver:v${version}` }] },
    status: {},
  }));
  const name = /v1\/nodes\/(\w+)/.exec(script)?.[1];
  return readsOutput({ items }, { metadata: { name }, status: { nodeInfo: { kubeletVersion: `v${kubelet}` } } });
}

function etcdOutput({ alarms = '{}', etcd = '3.5.33' }: Outputs): string {
  const members = inventory.filter(({ groups }) => groups.includes('controlPlane'));
  const urls = members.map(({ address }) => `https://${address}:2379`);
  const list = members.map(({ name, address }, i) => ({
    ID: i + 161,
    name,
    peerURLs: [`https://${address}:2380`],
    clientURLs: [urls[i]],
  }));
  const statuses = members.map((_, i) => ({ Status: { header: { member_id: i + 161 }, version: etcd, leader: 161 } }));
  const health = urls.map((endpoint) => ({ endpoint, health: true }));
  return formatSections({
    members: JSON.stringify({ members: list }),
    alarms,
    health: JSON.stringify(health),
    status: JSON.stringify(statuses),
  });
}

export const etcdManifestWith = (tag: string): string => `spec:\n  containers:\n  - image: r.example/etcd:${tag}\n`;

const calicoNode = { spec: { template: { spec: { containers: [{ image: 'r/node:v3.31.7' }] } } } };

const corednsDeployment = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'coredns', namespace: 'kube-system', uid: '1' },
  spec: { template: { spec: { containers: [] } } },
};

const packages = ['kubeadm', 'kubelet', 'kubectl'];
const healthyHost = ['free 9000', 'etcd 100', 'cgroup cgroup2fs'];

/** Creates a fake cluster in which `kubeadm upgrade` updates the versions. */
export function fakeCluster(start: Versions, outputs: Outputs = {}, target = next): TestHosts {
  let versions = start;
  const key = (line: string): string => line.slice(0, line.indexOf(' '));
  const { host = [], drain = drainOutput(), metrics = '' } = outputs;
  const held = (name: string): string => `${name}\t${outputs.packages}-1.1\tinstalled\thold`;
  const named = {
    ...stateOutputs((name) => kubeadmStateOutput[controlPlaneNames.includes(name) ? 'controlPlane' : 'worker']),
    'cluster-versions': (name: string) => versionsOutput(versions, outputs, name),
    'kubelet-skew': (_name: string, script: string) => skewOutput(versions, script),
    'static-pod-manifest': etcdManifestWith(outputs.etcdTag ?? '3.5.33-0'),
    'stored-config': '',
    'stored-components': '',
    'drain-state': drain,
    budgets: readsOutput({ items: outputs.budgets ?? [] }),
    'replacement-pods': outputs.dryRun === undefined ? '' : JSON.stringify(corednsDeployment),
    'dry-runs': answerDryRuns('/pods', outputs.dryRun),
    'stalled-pods': '',
    cordon: '\t',
    platform: '',
    'stored-resolver': '',
    'has-chain': '',
    'other-static-pods': '',
    'node-versions': 'containerd containerd v2.0.1\nrunc version 1.3.0\n',
    'deprecated-apis': metrics,
    'calico-state': JSON.stringify(calicoNode),
    'admin-policies': 'baselineadminnetworkpolicy/default\n',
    'etcd-state': etcdOutput(outputs),
    'etcd-v2-entries': '',
    'etcd-comparison': 'verdict agreed',
    'external-etcd-versions': etcdOutput(outputs),
    'host-upgrade': [...healthyHost.filter((line) => !host.some((other) => key(other) === key(line))), ...host].join(
      '\n',
    ),
    ...outputs.probes,
  };
  return fakeHosts({
    hosts: inventory,
    answer: (name, script) =>
      script.includes('dpkg-query')
        ? ['apt', ...packages.map(held), '# dnf.conf', ''].join('\n')
        : answerBeforeChanges(named)(name, script),
    reply(name, script) {
      const { etcdTag = '3.5.33-0', nextEtcdTag = etcdTag } = outputs;
      if (probeName(script) === 'stage-manifests')
        return formatSections({ current: etcdManifestWith(etcdTag), next: etcdManifestWith(nextEtcdTag) });
      if (script.includes('--etcd-upgrade'))
        versions = { ...versions, configured: target, controlPlanes: { ...versions.controlPlanes, [name]: target } };
      return '';
    },
  });
}
