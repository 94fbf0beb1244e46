import { listClusterNodes } from '../../kube/control-plane/nodes.ts';
import { keepalivedConfig, vipServicesAbsent } from '../../kube/endpoint/haproxy.ts';
import { nodeEndpointProbe } from '../../kube/endpoint/state.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import { type Context, type Probe, sh } from '../../lib/index.ts';
import { abbreviateNames } from '../../lib/internal.ts';
import { needsSwitch, resolveTarget } from './switch.ts';
import type { EndpointChangeVars } from './vars.ts';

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
  script: sh`${resolveTarget(vars)}
[ -z "$address" ] || ! grep -qsF " $address/" ${keepalivedConfig} || echo yes`,
  parse: (out) => out.toString('utf8').trim() === 'yes',
});
