import { listClusterNodes } from '../../kube/control-plane/nodes.ts';
import { type ClusterSettings, formatEndpoint } from '../../kube/kubeadm/settings.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import { type Context, type Probe, pkg, refused, type Script, scaledTimeout, sh, waitFor } from '../../lib/index.ts';
import { abbreviateNames } from '../../lib/internal.ts';
import { listenerStarted, listenerStopped, reachesListener } from './test-listener.ts';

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
  script: sh`command -v socat >/dev/null && grep -qF '(konverge)' /etc/hosts || exit 0
end=$(($(date +%s) + ${scaledTimeout(seconds)}))
until output=$( ( ${test}
) 2>&1 </dev/null); do
  [ "$(date +%s)" -lt "$end" ] || { printf '%s\n' "\${output:-no response}" | sed -n '$s/^/failed /p'; exit 0; }
  sleep 1
done`,
  parse: (out) => /^failed (.*)/.exec(out.toString('utf8'))?.[1] ?? '',
});
