import { ssh } from '../e2e/site.ts';
import type { ContainerName } from '../lab/layout.ts';

/**
 * A client on a worker, for any endpoint mode. It reads its Node every 0.2 s with the kubelet's address and certificate, so
 * each request needs etcd too. Every request has a new connection and is not retried.
 */

const unit = 'api-client';

const asKubelet = `endpoint=$(sed -n 's/^ *server: //p' /etc/kubernetes/kubelet.conf) path=/api/v1/nodes/$(hostname)
ca=/etc/kubernetes/pki/ca.crt cert=/var/lib/kubelet/pki/kubelet-client-current.pem`;

/**
 * `slow` sends the body of a write over 10 s, the time that an admission webhook may take. Like a load balancer, it uses
 * a server only while that is ready.
 */
const script = ({ timeout = 5, slowAt, login }: Options): string => `
${login === undefined ? asKubelet : `endpoint=${login.server} path=/api/v1/namespaces/default ca=/run/${unit}.ca cert=/run/${unit}.client`}
call() {
  summary=$(curl -s -o "$body" -w '%{http_code} %{time_total} %{errormsg}' --cacert $ca --cert $cert "$@")
  code=$?
  case $code:$summary in 0:[45]*) summary=$summary$(sed -n 's/^ *"message": "\\(.*\\)".*/\\1/p' "$body" | head -n 1) ;; esac
  printf %s "$summary"
  return $code
}
slow() {
  body=$(mktemp -p /run)
  while :; do
    call -f -m 5 "$1/readyz" >/dev/null || { sleep 1; continue; }
    id=$(cat /proc/sys/kernel/random/uuid)
    result=$({ printf '{'; sleep 10; printf '}'; } | call -m ${10 + timeout} --http1.1 -X PATCH -T - -H Expect: \\
      -H "Audit-ID: $id" -H 'Content-Type: application/merge-patch+json' "$1$path?dryRun=All")
    # The port closed after /readyz had answered, so no request was sent.
    [ $? = 7 ] && [ "$1" != "$endpoint" ] || echo "$(date +%s.%N) $result $1 $id"
  done
}
: >/run/${unit}.slow
for server in ${slowAt === undefined ? '' : ['$endpoint $endpoint $endpoint', ...slowAt].join(' ')}; do
  slow "$server" >>/run/${unit}.slow &
done
body=/run/${unit}.body
while :; do
  result=$(call -m ${timeout} "$endpoint$path")
  # No request was sent: the kubelet's certificate is missing for a moment while rotate-ca replaces it.
  [ $? = 58 ] || echo "$(date +%s.%N) $result"
  sleep 0.2
done >/run/${unit}.log
`;

interface Options {
  readonly on: ContainerName;
  /** For a host outside the cluster. `client` is a certificate with its key. */
  readonly login?: { readonly server: string; readonly ca: string; readonly client: string };
  /** The limit of each request, in seconds. */
  readonly timeout?: number;
  /** Also holds slow requests: three through the endpoint, and one at each of these URLs. */
  readonly slowAt?: readonly string[];
}

export interface ClientResult {
  readonly requests: number;
  /** The time, status, duration and error of each request that did not return 200, except those in `leaderChanged`. */
  readonly failed: readonly string[];
  /**
   * The requests that were reading from etcd at the moment that its leader changed. An API server before 1.34 does not
   * repeat such a read, and no restart of all members can avoid a change of the leader.
   */
  readonly leaderChanged: readonly string[];
  /** The longest interval between two successful responses, or after the last one, in seconds. */
  readonly longestGap: number;
  /** The audit IDs of the slow requests that succeeded. */
  readonly slowIds: readonly string[];
}

function summarize(log: string, slowLog: string): ClientResult {
  const [lines, slow] = [log.split('\n'), slowLog.split('\n').filter(Boolean)];
  const isSuccess = (line: string): boolean => line.split(' ')[1] === '200';
  const times = lines
    .filter((line, i) => isSuccess(line) || i === 0 || i === lines.length - 1)
    .map((line) => Number.parseFloat(line));
  const gaps = times.slice(1).map((time, i) => time - (times[i] ?? time));
  const errors = [...lines, ...slow].filter((line) => !isSuccess(line));
  const isLeaderChange = (line: string): boolean => /^\S+ 500 \S+ etcdserver: leader changed/.test(line);
  return {
    requests: lines.length + slow.length,
    failed: errors.filter((line) => !isLeaderChange(line)),
    leaderChanged: errors.filter(isLeaderChange),
    longestGap: Number(Math.max(...gaps).toFixed(1)),
    slowIds: slow.filter(isSuccess).map((line) => line.slice(line.lastIndexOf(' ') + 1)),
  };
}

/** Runs the client during an operation, and prints the result. */
export async function withApiClient(options: Options, title: string, operation: () => unknown): Promise<ClientResult> {
  const { on, login } = options;
  if (login !== undefined)
    for (const part of ['ca', 'client'] as const) ssh(on, `cat >/run/${unit}.${part}`, login[part]);
  const start = `systemctl stop ${unit} 2>/dev/null; systemd-run --quiet --collect --unit=${unit} sh /run/${unit}.sh`;
  ssh(on, `cat >/run/${unit}.sh; ${start}; sleep 1`, script(options));
  const startedAt = performance.now();
  try {
    await operation();
  } finally {
    ssh(on, `systemctl stop ${unit}`);
  }
  const result = summarize(ssh(on, `cat /run/${unit}.log`), ssh(on, `cat /run/${unit}.slow`));
  const summary = JSON.stringify({ ...result, slowIds: undefined, slow: result.slowIds.length || undefined });
  process.stdout.write(`${title}: ${((performance.now() - startedAt) / 1000).toFixed(0)} s, ${summary}\n`);
  return result;
}
