import { listClusterNodes } from '../../kube/control-plane/nodes.ts';
import { type ClusterSettings, formatEndpoint } from '../../kube/kubeadm/settings.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import {
  type Context,
  command,
  type HostView,
  type Probe,
  pkg,
  type Resource,
  refused,
  removal,
  type Script,
  scaledTimeout,
  sh,
  waitFor,
} from '../../lib/index.ts';
import { abbreviateNames, named, poll } from '../../lib/internal.ts';

/** False if the endpoint is this host's own API server, which does not exist before init. */
export function usesLoadBalancer(
  { name, address }: HostView,
  { endpoint, endpointPort, apiPort }: ClusterSettings,
): boolean {
  return endpointPort !== apiPort || (endpoint !== address && endpoint !== name);
}

/**
 * Checks from every reachable node that the endpoint can work, before kubeadm writes it into the cluster for good.
 * @throws Refused with the nodes that cannot reach it, or TimedOut if an external load balancer does not forward
 */
export async function checkEndpointReachable(context: Context, vars: ClusterSettings): Promise<void> {
  if (context.check) return;
  if (vars.endpointMode === 'external') return checkExternalBalancer(context, vars);
  if (vars.vip === undefined) return;

  const target = `${vars.vip}:${vars.endpointPort}`;
  await requireFromAllNodes(context, vars, sh`socat -u /dev/null ${`TCP:${target},connect-timeout=3`}`, {
    what: `the VIP ${target}`,
    fix: 'check the firewalls in between. Clouds and routed networks do not deliver traffic to a virtual IP: there, remove cluster.endpoint.vip so that every node runs its own haproxy, or set cluster.endpoint.host to a load balancer',
  });
}

/** No API server runs yet, so a temporary listener takes its place. */
async function checkExternalBalancer(context: Context, vars: ClusterSettings): Promise<void> {
  const endpoint = formatEndpoint(vars);
  const backend = `${context.host.address}:${vars.apiPort}`;
  const test = reachesListener(endpoint);

  await context.ensure(pkg(['openssl', 'socat']), listenerStarted(vars.apiPort));
  try {
    await context.ensure(
      waitFor(`the load balancer at ${endpoint} forwards to ${backend}`, {
        until: test,
        seconds: 120,
        fix: `make it pass TCP through to ${backend} without terminating TLS, also for connections from that host itself; its health check must not verify the certificate. If it has another port, set cluster.endpoint.port`,
      }),
    );
    await requireFromAllNodes(context, vars, test, {
      what: `${backend} through the load balancer at ${endpoint}`,
      fix: 'check DNS on these nodes, and the firewalls between them and the load balancer',
    });
  } finally {
    await context.ensure(listenerStopped);
  }
}

async function requireFromAllNodes(
  context: Context,
  { controlPlaneGroup }: ClusterSettings,
  test: Script,
  { what, fix }: Record<'what' | 'fix', string>,
): Promise<void> {
  const nodes = listClusterNodes(context.inventory, controlPlaneGroup);
  const results = await queryHosts(context, nodes, (handle) => handle.read(failureProbe(test)));
  const failed = results.filter(({ answer }) => answer !== undefined && answer !== '');
  if (failed.length === 0) return;

  const names = abbreviateNames(failed.map(({ host }) => host.name));
  throw refused(`${names} cannot reach ${what}`, { fix, said: failed[0]?.answer ?? '' });
}

/** Returns the last error of `test`, or '' once it passes. A host that konverge has not prepared yet is skipped. */
export const failureProbe = (test: Script, seconds = 20): Probe<string> => ({
  script: named(
    'endpoint-failure',
    sh`command -v socat >/dev/null && grep -qF '(konverge)' /etc/hosts || exit 0
attempt() { output=$( ( ${test}
) 2>&1 </dev/null); }
${poll(sh`attempt`, { seconds })} || printf '%s\n' "\${output:-no response}" | sed -n '$s/^/failed /p'`,
  ),
  parse: (out) => /^failed (.*)/.exec(out.toString('utf8'))?.[1] ?? '',
});

// A TLS server that answers every request, and so every health check, with 200.

const directory = '/run/konverge-endpoint-check';
const commonName = 'konverge-endpoint-check';

const response = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok';

/** Reads the request up to its empty line. Closing with unread data would reset the connection. */
const handler = `while IFS= read -r line && [ "\${#line}" -gt 1 ]; do :; done; cat response\n`;

/** Runs the server until the process `$1` ends or the file `running` is deleted. `$2` is the port. */
const supervisor = `socat -T 5 "OPENSSL-LISTEN:$2,fork,reuseaddr,backlog=512,cert=cert,key=key,verify=0" 'EXEC:sh handler' &
while [ -e running ] && kill -0 "$1" && kill -0 $!; do sleep 0.2; done
kill $!; wait; rm -f running pid`;

const stop: Script = sh`${removal}
rm -f ${directory}/running
${poll(sh`[ ! -e ${directory}/pid ]`, { seconds: 11, every: 0.2 })} || :
remove_tree ${directory}`;

/** The listener is temporary, so it is not reported as a change. */
const temporary = (resource: Resource<unknown>): Resource<unknown> => ({ ...resource, effect: 'temporary' });

/** Starts the listener. It ends with `owner`, by default konverge's shell, so a killed run does not leave the port in use. */
export const listenerStarted = (port: number, owner: Script = sh`$$`): Resource<unknown> =>
  temporary(
    command('start a test listener on the API port', {
      unless: sh`[ -e ${directory}/running ] && [ "$(cat ${directory}/pid)" = ${owner} ]`,
      run: sh`${stop}
mkdir -m 700 ${directory} && cd ${directory} || exit 1
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj ${`/CN=${commonName}`} \
  -keyout key -out cert 2>log || { cat log >&2; exit 1; }
printf %s ${response} >response && printf %s ${handler} >handler && echo ${owner} >pid && : >running || exit 1
setsid sh -c ${supervisor} sh ${owner} ${port} </dev/null >log 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&- &
sleep 1
[ -e running ] || { cat log >&2; exit 1; }`,
    }),
  );

export const listenerStopped = temporary(
  command('stop the test listener', { unless: sh`[ ! -e ${directory} ]`, run: stop }),
);

/** Exits 0 if a TLS connection to `endpoint` ends at the listener, and otherwise prints the reason. */
export const reachesListener = (endpoint: string): Script => sh`
output=$(curl -sSkv --noproxy '*' --max-time ${scaledTimeout(5)} ${`https://${endpoint}/readyz`} 2>&1)
case $output in
  *${commonName}*) ;;
  *'curl: ('*) printf '%s\n' "$output" | grep -o 'curl: (.*'; exit 1 ;;
  *) echo ${`${endpoint} answers with another certificate: it terminates TLS, or forwards to another server`}; exit 1 ;;
esac`;
