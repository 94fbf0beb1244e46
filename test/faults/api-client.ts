import { ssh } from '../e2e/site.ts';
import type { ContainerName } from '../lab/layout.ts';

/**
 * A client on a worker, for any endpoint mode. It reads its Node every 0.2 s with the kubelet's address and certificate, so
 * each request needs etcd too. Every request has a new connection and is not retried.
 */

const unit = 'api-client';

const script = (timeout: number): string => `
server=$(sed -n 's/^ *server: //p' /etc/kubernetes/kubelet.conf) node=$(hostname)
while :; do
  result=$(curl -s -m ${timeout} -o /dev/null -w '%{http_code} %{time_total} %{errormsg}' --cacert /etc/kubernetes/pki/ca.crt \\
    --cert /var/lib/kubelet/pki/kubelet-client-current.pem "$server/api/v1/nodes/$node")
  echo "$(date +%s.%N) $result"
  sleep 0.2
done >/run/${unit}.log
`;

export interface ClientResult {
  readonly requests: number;
  /** The time, status, duration and curl error of each request that did not return 200. */
  readonly failed: readonly string[];
  /** The longest interval between two successful responses, or after the last one, in seconds. */
  readonly longestGap: number;
}

function summarize(log: string): ClientResult {
  const lines = log.split('\n');
  const isSuccess = (line: string): boolean => line.split(' ')[1] === '200';
  const times = lines
    .filter((line, i) => isSuccess(line) || i === 0 || i === lines.length - 1)
    .map((line) => Number.parseFloat(line));
  const gaps = times.slice(1).map((time, i) => time - (times[i] ?? time));
  return {
    requests: lines.length,
    failed: lines.filter((line) => !isSuccess(line)),
    longestGap: Number(Math.max(...gaps).toFixed(1)),
  };
}

/** Runs the client during an operation, and prints the result. `timeout` is the limit of each request, in seconds. */
export async function withApiClient(
  { on, timeout = 5 }: { readonly on: ContainerName; readonly timeout?: number },
  title: string,
  operation: () => unknown,
): Promise<ClientResult> {
  const start = `systemctl stop ${unit} 2>/dev/null; systemd-run --quiet --collect --unit=${unit} sh /run/${unit}.sh`;
  ssh(on, `cat >/run/${unit}.sh; ${start}; sleep 1`, script(timeout));
  const startedAt = performance.now();
  try {
    await operation();
  } finally {
    ssh(on, `systemctl stop ${unit}`);
  }
  const result = summarize(ssh(on, `cat /run/${unit}.log`));
  process.stdout.write(
    `${title}: ${((performance.now() - startedAt) / 1000).toFixed(0)} s, ${JSON.stringify(result)}\n`,
  );
  return result;
}
