import { fakeHosts, type TestHosts } from '../../../lib/testing/index.ts';
import { inventory, kubeadmStateOutput } from '../../support/kubernetes-hosts.ts';

export const [old, next] = ['1.29.6', '1.29.9'];
export const planes = ['mn01', 'mn02', 'mn03'];

export interface Versions {
  /** version of each control plane that has pods in the API */
  readonly runs: Readonly<Record<string, string>>;
  /** what kubeadm has stored */
  readonly recorded?: string;
  readonly kubelet?: string;
}

/** All control planes, and what kubeadm has stored, at one version. */
export const allAt = (version: string): Versions => ({
  runs: Object.fromEntries(planes.map((name) => [name, version])),
  recorded: version,
  kubelet: version,
});

/** What is asked beside the versions, as hosts and programs answer. */
export interface Says {
  /** lines that come in the place of those of a well host: `free 100` */
  readonly host?: readonly string[];
  /** Nodes that are not Ready */
  readonly down?: readonly string[];
  /** pods of a Node and budgets, as kubectl prints them */
  readonly load?: string;
  readonly metrics?: string;
  readonly alarms?: string;
  readonly etcd?: string;
  /** version of those of Kubernetes */
  readonly packages?: string;
}

const parts = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];

const running = ({ runs, recorded = old, kubelet = old }: Versions, down: readonly string[], on: string): string =>
  [
    `"gitVersion": "v${runs[on]}"`,
    `kubernetesVersion: v${recorded}`,
    Object.entries(runs)
      .flatMap(([name, version]) => parts.map((part) => `${part}|${name}|r/${part}:v${version}||true`))
      .join('\n'),
    `r/kube-proxy:v${recorded}`,
    inventory
      .map(({ name, address }) => `${name}|${down.includes(name) ? 'Unknown' : 'True'}|${address}|v${kubelet}|{}|False`)
      .join('\n'),
  ]
    .map((part) => `${part}\n@@\n`)
    .join('');

function etcdSays({ alarms = '{}', etcd = '3.5.33' }: Says): string {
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
  return [JSON.stringify({ members: list }), alarms, JSON.stringify(health), JSON.stringify(statuses)].join('\n@@\n');
}

const packages = ['kubeadm', 'kubelet', 'kubectl'];
const wellHost = ['free 9000', 'etcd 100', 'cgroup cgroup2fs'];

/** The cluster as it is; kubeadm and systemctl make it what they should. */
export function clusterOf(start: Versions, says: Says = {}): TestHosts {
  let now = start;
  const word = (line: string): string => line.slice(0, line.indexOf(' '));
  const { host = [], down = [], load = '\t\n@@\n\n@@\n', metrics = '' } = says;
  const held = (name: string): string => `${name}\t${says.packages}-1.1\tinstalled\thold`;
  return fakeHosts({
    hosts: inventory,
    answer(name, script) {
      if (script.includes('daemonset kube-proxy')) return running(now, down, name);
      if (script.includes('get poddisruptionbudgets')) return load;
      if (script.includes('deprecated_apis')) return metrics;
      if (script.includes('dpkg-query')) return ['apt', ...packages.map(held), '# dnf.conf', ''].join('\n');
      if (script.includes('alarm list')) return etcdSays(says);
      if (script.includes('/sys/fs/cgroup')) {
        return [...wellHost.filter((line) => !host.some((other) => word(other) === word(line))), ...host].join('\n');
      }
      if (script.includes('unfinished init') || script === '') {
        return planes.includes(name) ? kubeadmStateOutput.controlPlane : kubeadmStateOutput.worker;
      }
      return 'no';
    },
    reply(name, script) {
      if (script.includes('kubeadm upgrade')) now = { ...now, recorded: next, runs: { ...now.runs, [name]: next } };
      return '';
    },
  });
}
