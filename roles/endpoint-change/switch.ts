import { z } from 'zod';
import { defineCurlAsKubelet } from '../../kube/api/kubectl.ts';
import { listClusterNodes } from '../../kube/control-plane/nodes.ts';
import { keepalivedConfig, vipServicesAbsent } from '../../kube/endpoint/haproxy.ts';
import { localHaproxyAbsent } from '../../kube/endpoint/local-haproxy.ts';
import { findManagedAddress, type NodeEndpoint, nodeEndpointProbe, resolvesProbe } from '../../kube/endpoint/state.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import {
  type Context,
  command,
  fields,
  type Probe,
  type Resource,
  type RoleContext,
  type Script,
  sh,
  waitFor,
} from '../../lib/index.ts';
import { abbreviateNames, named } from '../../lib/internal.ts';
import { hostname } from '../hostname/index.ts';

export const endpointChangeVars = z.strictObject({
  step: z.enum(['switch', 'release-vip']).describe('the step to run; use one play for each, in this order'),
  mode: clusterShape.endpointMode.unwrap().describe('what serves the endpoint from now on'),
  name: fields.dnsName.describe('name of the endpoint'),
  port: fields.port.describe('port of the endpoint'),
  address: fields.address.optional().describe('address of the name in /etc/hosts; default: DNS resolves the name'),
  ipv6: hostname.schema.shape.ipv6,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
});

type EndpointChangeVars = z.output<typeof endpointChangeVars>;

type Target = Pick<EndpointChangeVars, 'name' | 'port' | 'address'>;

/** Whether the host is a Node on which the endpoint's name still has its earlier address. */
const needsSwitch = ({ joined, hosts }: NodeEndpoint, { name, address }: Target): boolean =>
  joined && findManagedAddress(hosts, name) !== address;

/** Points the endpoint's name at the new load balancer once that works from this node, and removes an unused local one. */
export async function switchNode(context: RoleContext, vars: EndpointChangeVars): Promise<void> {
  const { name, address, mode, ipv6 } = vars;
  const state = await context.read(nodeEndpointProbe);
  // The role hostname restores an entry without which the name does not resolve, but a dry run has only predicted that.
  const isRestored = async (): Promise<boolean> => context.check && !(await context.read(resolvesProbe(name)));
  if (needsSwitch(state, vars) && !(await isRestored())) {
    // /etc/hosts changes last, because it tells the next run that this node is done.
    await context.ensure(waitForNewEndpoint(vars), podHostsUpdated(vars));
    await context.use(hostname({ ipv6, endpoint: address === undefined ? undefined : { name, vip: address } }));
    // A container that started in between has copied the old file.
    if (!context.check) await context.ensure(podHostsUpdated(vars), waitForResolverCaches);
  }
  if (state.hasLocalHaproxy && mode !== 'node-local') await context.ensure(localHaproxyAbsent);
}

/** Sets `$address` to what the endpoint's name will resolve to. It is empty if DNS does not know the name. */
const resolveTarget = ({ name, address }: Target): Script =>
  address === undefined
    ? sh`address=$(getent -s dns ahostsv4 ${name} | awk '{ print $1; exit }')`
    : sh`address=${address}`;

/** The cluster's CA and the kubelet's certificate prove that the load balancer passes TLS through to this cluster. */
function waitForNewEndpoint(target: Target): Resource<unknown> {
  const { name, port, address = `the address that DNS has for ${name}` } = target;
  return waitFor(`the API is ready at ${address}, port ${port}`, {
    until: sh`${defineCurlAsKubelet}
${resolveTarget(target)}
[ -n "$address" ] || { echo ${`DNS has no address for ${name}`}; exit 1; }
peek --resolve ${`${name}:${port}:`}"$address" ${`https://${name}:${port}/readyz`}`,
    seconds: 60,
    fix: `this node still uses the previous endpoint; check that it can reach the new one, and that the load balancer passes TCP port ${port} through to the API servers`,
  });
}

/**
 * The kubelet gives a pod on the host's network, such as kube-proxy, a copy of /etc/hosts, and renews it only when a
 * container starts. The copy is bind-mounted, so it is rewritten in place, which needs no restart.
 */
export function podHostsUpdated({ name, address = '' }: Target): Resource<unknown> {
  const eachOutdated = (action: Script): Script => sh`
for file in /var/lib/kubelet/pods/*/etc-hosts; do
  head -n 1 "$file" 2>/dev/null | grep -qF '(host network)' || continue
  text=$(awk -v name=${name} -v address=${address} '
    $0 == "# BEGIN cluster (konverge)" { inside = 1 }
    $0 == "# END cluster (konverge)" { inside = 0; if (address != "") print address, name }
    !inside || $2 != name' "$file") || continue
  [ "$text" = "$(cat "$file")" ] || ${action}
done`;
  return command('/etc/hosts of host-network pods', {
    changes: [{ path: name, to: address || 'resolve by DNS' }],
    unless: eachOutdated(sh`exit 1`),
    run: eachOutdated(sh`printf '%s\n' "$text" >"$file" || [ ! -e "$file" ]`),
  });
}

/** Go programs keep /etc/hosts in memory for five seconds (cacheMaxAge in net/hosts.go). */
const waitForResolverCaches = waitFor('programs have read the new /etc/hosts', {
  until: sh`age=$(($(date +%s) - $(stat -c %Y /etc/hosts))); [ "$age" -gt 5 ] || [ "$age" -lt 0 ]`,
  seconds: 30,
  fix: 'stop the program that keeps rewriting /etc/hosts',
});

/** Removes the virtual IP of an earlier mode from a control-plane node, unless some node may still use it. */
export async function releaseVip(context: Context, vars: EndpointChangeVars): Promise<void> {
  const { vipFiles } = await context.read(nodeEndpointProbe);
  if (vipFiles.length === 0) return;
  if (await context.read(isOwnVipProbe(vars))) {
    context.note(
      `keepalived and haproxy stay: ${vars.name} is still their virtual IP; to manage them, set cluster.endpoint.vip`,
    );
    return;
  }
  const waiting = await listRemainingClients(context, vars);
  if (waiting.length > 0) {
    context.note(`the virtual IP stays until site has reached and switched ${abbreviateNames(waiting)}`);
    return;
  }
  await context.ensure(vipServicesAbsent(vipFiles));
  context.note(
    'kubeconfigs outside the cluster that use the virtual IP must be fetched again: npx konverge kubeconfig',
  );
}

/** A dry run has switched no node, so it lists only the unreachable ones. */
async function listRemainingClients(context: Context, vars: EndpointChangeVars): Promise<readonly string[]> {
  const nodes = listClusterNodes(context.inventory, vars.controlPlaneGroup);
  const results = await queryHosts(context, nodes, (handle) => handle.read(nodeEndpointProbe));
  return results
    .filter(({ answer }) => answer === undefined || (!context.check && needsSwitch(answer, vars)))
    .map(({ host }) => host.name);
}

const isOwnVipProbe = (vars: EndpointChangeVars): Probe<boolean> => ({
  script: named(
    'own-vip',
    sh`${resolveTarget(vars)}
[ -z "$address" ] || ! grep -qsF " $address/" ${keepalivedConfig} || echo yes`,
  ),
  parse: (out) => out.toString('utf8').trim() === 'yes',
});
