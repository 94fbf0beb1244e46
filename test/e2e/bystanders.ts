import { groups, type HostName, hosts, mirror, network, pauseImage } from '../lab/layout.ts';
import { on } from './site.ts';

/** Who is there while something is done to the cluster: a client of the API, and a workload that may not fall below its budget. */

const kubectl = 'kubectl --kubeconfig /etc/kubernetes/admin.conf';

/** Runs on a host until `stopped`, whatever becomes of what started it. */
function begin(host: 'wn01' | 'mn02', unit: string, loop: string): void {
  on(
    host,
    `systemctl stop ${unit} 2>/dev/null; rm -f /var/log/${unit}; systemctl reset-failed ${unit} 2>/dev/null; true`,
  );
  on(host, `systemd-run --quiet --unit=${unit} sh -c 'while :; do ${loop}; done >/var/log/${unit} 2>&1'`);
}

function stopped(host: 'wn01' | 'mn02', unit: string): readonly string[] {
  return on(host, `systemctl stop ${unit}; cat /var/log/${unit}`).split('\n');
}

/** Asks the API through the VIP every 0.2 s, a new connection each time, and waits 2 s at most. */
export function beginAsking(): void {
  const ask = `curl -sk -m 2 -o /dev/null -w "%{http_code} %{time_total} $(date +%T) %{errormsg}\\n" https://${network.vip}:8443/readyz`;
  begin('wn01', 'asker', `${ask}; sleep 0.2`);
}

export interface Asked {
  readonly requests: number;
  /** status, seconds, when it was asked and what curl said, of each that was not answered with 200 */
  readonly failed: readonly string[];
  /** seconds of the slowest that was answered */
  readonly slowest: number;
}

export function asked(): Asked {
  const answers = stopped('wn01', 'asker').filter((line) => /^\d{3} [\d.]+ /.test(line));
  const well = answers.filter((line) => line.startsWith('200 '));
  return {
    requests: answers.length,
    failed: answers.filter((line) => !well.includes(line)),
    slowest: Math.max(...well.map((line) => Number(line.split(' ')[1]))),
  };
}

const workload = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: guarded }
spec:
  replicas: 3
  selector: { matchLabels: { app: guarded } }
  template:
    metadata: { labels: { app: guarded } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: pause, image: "${pauseImage}" }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: guarded }
spec:
  minAvailable: 2
  selector: { matchLabels: { app: guarded } }
`;

/** Three pods, two of which a drain must leave at any time. Every second somebody writes to the API, and notes how many are available. */
export function beginWorkload(): void {
  on('mn01', `${kubectl} apply -f - <<'END'\n${workload}\nEND`);
  on('mn01', `${kubectl} rollout status deployment/guarded --timeout=120s`);
  const seen = 'seen="$(date +%s)" -o "jsonpath={.status.availableReplicas} {.metadata.annotations.seen}"';
  const count = `${kubectl} --request-timeout=5s annotate deployment guarded --overwrite ${seen}; echo`;
  begin('mn02', 'counter', `${count}; sleep 1`);
}

export interface Served {
  /** pods that were available at once */
  readonly fewest: number;
  /** seconds between two writes that the API took */
  readonly longestGap: number;
}

export function served(): Served {
  const lines = stopped('mn02', 'counter').filter((line) => /^\d+ \d+$/.test(line));
  on('mn01', `${kubectl} delete deployment/guarded pdb/guarded --wait=false`);
  const rows = lines.map((line) => line.split(' ').map(Number));
  const gaps = rows.slice(1).map(([, at = 0], i) => at - (rows[i]?.[1] ?? 0));
  return { fewest: Math.min(...rows.map(([count = 0]) => count)), longestGap: Math.max(...gaps) };
}

export interface Versions {
  readonly kubelets: readonly string[];
  readonly apiServers: readonly string[];
  readonly cordoned: readonly string[];
  /** of etcd, kube-proxy, CoreDNS …: those that kubeadm of this version would not take */
  readonly otherImages: string;
  /** hosts whose packages the next upgrade of the system would take along */
  readonly notHeld: readonly string[];
}

/** Who is in the cluster, where an inventory does not take the whole lab for it. */
interface Nodes {
  readonly controlPlane: readonly HostName[];
  readonly workers: readonly HostName[];
}

/** Every host and every API server is there, runs this version, and takes pods. */
export const allAt = (version: string, { controlPlane, workers }: Nodes = groups): Versions => ({
  kubelets: [...controlPlane, ...workers].map(() => `v${version}`),
  apiServers: controlPlane.map(() => `v${version}`),
  cordoned: [],
  otherImages: '',
  notHeld: [],
});

const otherImages = `kubeadm config images list --kubernetes-version $(kubeadm version -o short) --image-repository ${mirror.registry} >/run/images
${kubectl} -n kube-system get pods -o 'jsonpath={.items[*].spec.containers[*].image}' | tr ' ' '\\n' | sort -u | grep -v -e calico | grep -vxFf /run/images || :`;

export function versions({ controlPlane, workers }: Nodes = groups): Versions {
  const fields = '{.metadata.name} {.status.nodeInfo.kubeletVersion} {.spec.unschedulable}';
  const nodes = on('mn01', `${kubectl} get nodes -o 'jsonpath={range .items[*]}${fields}{"\\n"}{end}'`)
    .split('\n')
    .map((line) => line.split(' '));
  const servers = controlPlane.map((name) =>
    on(
      name,
      `${kubectl} --server https://${hosts[name].address}:6443 get --raw /version | sed -n 's/.*gitVersion": "\\(.*\\)".*/\\1/p'`,
    ),
  );
  return {
    kubelets: nodes.map(([, version = '']) => version),
    apiServers: servers,
    cordoned: nodes.filter(([, , unschedulable]) => unschedulable === 'true').map(([name = '']) => name),
    otherImages: on('mn01', otherImages),
    notHeld: [...controlPlane, ...workers].filter(
      (name) => on(name, `apt-mark showhold | grep -cx 'kube\\(adm\\|ctl\\|let\\)'`) !== '3',
    ),
  };
}
