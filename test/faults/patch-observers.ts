import { kubectlIn } from '../e2e/cluster.ts';
import { ssh } from '../e2e/site.ts';
import type { Shape } from '../lab/shape.ts';
import { workload } from './observers.ts';

/**
 * Observes a cluster whose hosts all reboot. Each worker runs an API client as a service, which stops before the node's
 * haproxy and starts after it. The client reads the Deployment that has a disruption budget every 0.2 s, with a new
 * connection and no retry.
 */

const unit = 'patch-observer';
const log = `/var/log/${unit}.log`;

const objects = `${workload}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: ${unit} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'system:nodes' }]
`;

/** Logs the status, the available pods, the host, the time, the duration and curl's error. */
const client = `
server=$(sed -n 's/^ *server: //p' /etc/kubernetes/kubelet.conf) host=$(hostname)
while :; do
  result=$(curl -s -m 5 -w '|%{http_code} %{time_total} %{errormsg}' --cacert /etc/kubernetes/pki/ca.crt \\
    --cert /var/lib/kubelet/pki/kubelet-client-current.pem "$server/apis/apps/v1/namespaces/default/deployments/guarded?pretty=false")
  case $result in *'"availableReplicas":'*) pods=\${result##*'"availableReplicas":'} pods=\${pods%%[!0-9]*} ;; *) pods=0 ;; esac
  result=\${result##*|}
  echo "\${result%% *} $pods $host $(date +%T) \${result#* }"
  sleep 0.2
done >>${log}
`;

const unitFile = `[Unit]
After=network.target konverge-haproxy.service
[Service]
ExecStart=/bin/sh /var/opt/${unit}.sh
KillSignal=SIGKILL
[Install]
WantedBy=multi-user.target
`;

export function startObservers(cluster: Shape): void {
  kubectlIn(cluster, ['apply', '-f', '-'], objects);
  kubectlIn(cluster, ['rollout', 'status', 'deployment/guarded', '--timeout=120s']);
  for (const name of cluster.workers ?? []) {
    ssh(name, `cat >/var/opt/${unit}.sh; rm -f ${log}`, client);
    ssh(
      name,
      `cat >/etc/systemd/system/${unit}.service; systemctl enable ${unit} && systemctl restart ${unit}`,
      unitFile,
    );
  }
}

export interface Observations {
  readonly requests: number;
  /** The log line of each request that did not return 200. */
  readonly failed: readonly string[];
  /** The lowest number of available pods. */
  readonly fewestPods: number;
}

export function stopObservers(cluster: Shape): Observations {
  const stop = `systemctl disable --now ${unit} && systemctl reset-failed && cat ${log} && rm /etc/systemd/system/${unit}.service`;
  const lines = (cluster.workers ?? []).flatMap((name) => ssh(name, stop).split('\n'));
  kubectlIn(cluster, ['delete', '--wait=false', '-f', '-'], objects);
  const successful = lines.filter((line) => line.startsWith('200 '));
  const result = {
    requests: lines.length,
    failed: lines.filter((line) => !line.startsWith('200 ')),
    fewestPods: Math.min(...successful.map((line) => Number(line.split(' ')[1]))),
  };
  process.stdout.write(`${JSON.stringify(result)}\n`);
  return result;
}
