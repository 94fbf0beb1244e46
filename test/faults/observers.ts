import { ssh } from '../e2e/site.ts';
import { groups, type HostName, hosts, mirror, network, pauseImage } from '../lab/layout.ts';

/** Observes the cluster during an operation: an API client, a workload with a disruption budget, and versions. */

const kubectl = 'kubectl --kubeconfig /etc/kubernetes/admin.conf';

/** Runs a shell loop as a transient unit, independent of the SSH session, until `stopLoop` is called. */
function startLoop(host: 'wn01' | 'mn02', unit: string, loop: string): void {
  ssh(
    host,
    `systemctl stop ${unit} 2>/dev/null; rm -f /var/log/${unit}; systemctl reset-failed ${unit} 2>/dev/null; true`,
  );
  ssh(host, `systemd-run --quiet --unit=${unit} sh -c 'while :; do ${loop}; done >/var/log/${unit} 2>&1'`);
}

function stopLoop(host: 'wn01' | 'mn02', unit: string): readonly string[] {
  return ssh(host, `systemctl stop ${unit}; cat /var/log/${unit}`).split('\n');
}

/** Polls the API through the VIP every 0.2 s, with a new connection and a 2 s timeout for each request. */
export function startApiPoller(): void {
  const request = `curl -sk -m 2 -o /dev/null -w "%{http_code} %{time_total} $(date +%T) %{errormsg}\\n" https://${network.vip}:8443/readyz`;
  startLoop('wn01', 'api-poller', `${request}; sleep 0.2`);
}

export interface ApiPollResult {
  readonly requests: number;
  /** The status, duration, time and curl error of each request that did not return 200. */
  readonly failed: readonly string[];
  /** The duration of the slowest successful request, in seconds. */
  readonly slowest: number;
}

export function stopApiPoller(): ApiPollResult {
  const responses = stopLoop('wn01', 'api-poller').filter((line) => /^\d{3} [\d.]+ /.test(line));
  const successful = responses.filter((line) => line.startsWith('200 '));
  return {
    requests: responses.length,
    failed: responses.filter((line) => !successful.includes(line)),
    slowest: Math.max(...successful.map((line) => Number(line.split(' ')[1]))),
  };
}

/** Three pods with a disruption budget of two. */
export const workload = `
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

/**
 * Starts three pods with a budget of two, and a loop that writes to the API and logs the available replicas every second.
 */
export function startWorkload(): void {
  ssh('mn01', `${kubectl} apply -f - <<'END'\n${workload}\nEND`);
  ssh('mn01', `${kubectl} rollout status deployment/guarded --timeout=120s`);
  const annotation = 'seen="$(date +%s)" -o "jsonpath={.status.availableReplicas} {.metadata.annotations.seen}"';
  const count = `${kubectl} --request-timeout=5s annotate deployment guarded --overwrite ${annotation}; echo`;
  startLoop('mn02', 'counter', `${count}; sleep 1`);
}

export interface WorkloadResult {
  /** The lowest number of available pods. */
  readonly minAvailable: number;
  /** The longest interval between two successful writes, in seconds. */
  readonly longestGap: number;
}

export function stopWorkload(): WorkloadResult {
  const lines = stopLoop('mn02', 'counter').filter((line) => /^\d+ \d+$/.test(line));
  ssh('mn01', `${kubectl} delete deployment/guarded pdb/guarded --wait=false`);
  const rows = lines.map((line) => line.split(' ').map(Number));
  const gaps = rows.slice(1).map(([, at = 0], i) => at - (rows[i]?.[1] ?? 0));
  return { minAvailable: Math.min(...rows.map(([count = 0]) => count)), longestGap: Math.max(...gaps) };
}

export interface Versions {
  readonly kubelets: readonly string[];
  readonly apiServers: readonly string[];
  readonly cordoned: readonly string[];
  /** Images in kube-system (etcd, kube-proxy, CoreDNS) that the installed kubeadm would not choose. */
  readonly unexpectedImages: string;
  /** Hosts whose Kubernetes packages are not on hold. */
  readonly notHeld: readonly string[];
}

/** The cluster's nodes, for inventories that use only part of the lab. */
interface Nodes {
  readonly controlPlane: readonly HostName[];
  readonly workers: readonly HostName[];
}

/** Returns what `readVersions` reports when every node runs this version and is schedulable. */
export const expectedVersions = (version: string, { controlPlane, workers }: Nodes = groups): Versions => ({
  kubelets: [...controlPlane, ...workers].map(() => `v${version}`),
  apiServers: controlPlane.map(() => `v${version}`),
  cordoned: [],
  unexpectedImages: '',
  notHeld: [],
});

const listUnexpectedImages = `kubeadm config images list --kubernetes-version $(kubeadm version -o short) --image-repository ${mirror.registry} >/run/images
${kubectl} -n kube-system get pods -o 'jsonpath={.items[*].spec.containers[*].image}' | tr ' ' '\\n' | sort -u | grep -v -e calico | grep -vxFf /run/images || :`;

export function readVersions({ controlPlane, workers }: Nodes = groups): Versions {
  const fields = '{.metadata.name} {.status.nodeInfo.kubeletVersion} {.spec.unschedulable}';
  const nodes = ssh('mn01', `${kubectl} get nodes -o 'jsonpath={range .items[*]}${fields}{"\\n"}{end}'`)
    .split('\n')
    .map((line) => line.split(' '));
  const servers = controlPlane.map((name) =>
    ssh(
      name,
      `${kubectl} --server https://${hosts[name].address}:6443 get --raw /version | sed -n 's/.*gitVersion": "\\(.*\\)".*/\\1/p'`,
    ),
  );
  return {
    kubelets: nodes.map(([, version = '']) => version),
    apiServers: servers,
    cordoned: nodes.filter(([, , unschedulable]) => unschedulable === 'true').map(([name = '']) => name),
    unexpectedImages: ssh('mn01', listUnexpectedImages),
    notHeld: [...controlPlane, ...workers].filter(
      (name) => ssh(name, `apt-mark showhold | grep -cx 'kube\\(adm\\|ctl\\|let\\)'`) !== '3',
    ),
  };
}
