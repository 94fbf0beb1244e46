import { ssh } from '../e2e/site.ts';
import { groups, type HostName, hosts, mirror, network } from '../lab/layout.ts';

/** Observes the cluster during an operation: an API client and versions. */

const kubectl = 'kubectl --kubeconfig /etc/kubernetes/admin.conf';

/** Runs a shell loop as a transient unit, independent of the SSH session, until `stopLoop` is called. */
function startLoop(host: HostName, unit: string, loop: string): void {
  ssh(
    host,
    `systemctl stop ${unit} 2>/dev/null; rm -f /var/log/${unit}; systemctl reset-failed ${unit} 2>/dev/null; true`,
  );
  ssh(host, `systemd-run --quiet --unit=${unit} sh -c 'while :; do ${loop}; done >/var/log/${unit} 2>&1'`);
}

function stopLoop(host: HostName, unit: string): readonly string[] {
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
