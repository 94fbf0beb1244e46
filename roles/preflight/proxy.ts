// kubectl and kubeadm send API requests through root's proxy, and kubeadm copies its variables into the API server's pod.
// kubeadm itself only warns (HTTPProxy, HTTPProxyCIDR).

import { matchesException } from '../../kube/host/proxy.ts';
import type { Diagnostic, HostView } from '../../lib/index.ts';
import { networkContains, parseNetwork, problemIf, splitNetworks } from '../../lib/internal.ts';
import type { PreflightState } from './probe.ts';
import type { PreflightVars } from './vars.ts';

const maxListed = 3;
const kubeletPort = '10250';

/** Checks that no_proxy covers the cluster. */
export function checkProxy(
  inventory: readonly HostView[],
  { noProxy, joined }: Pick<PreflightState, 'noProxy' | 'joined'>,
  vars: PreflightVars,
): { readonly problems: readonly Diagnostic[]; readonly notes: readonly string[] } {
  if (noProxy === undefined) return { problems: [], notes: [] };
  const { vip, endpoint, podSubnet, serviceSubnet, controlPlane } = vars;
  const fix = `add the node network, ${podSubnet},${serviceSubnet},.svc,.cluster.local and the name of the API endpoint to no_proxy, separated by commas, for example in /etc/environment`;
  const api = vip ?? endpoint?.replace(/:\d+$/, '');
  const hosts = inventory.map(({ address }) => address);
  // Go accepts no spaces as separators, but a joined node is not refused for them.
  const entries = joined ? noProxy.replaceAll(/\s+/g, ',') : noProxy;
  const proxied = [...(api === undefined ? [] : [api]), ...hosts].filter((host) => !bypassesProxy(entries, host));
  if (proxied.length > 0) return { problems: [{ message: describeMissing(proxied), fix }], notes: [] };

  const missing = controlPlane ? listProxiedBackends(noProxy, hosts, vars) : [];
  const message = `${describeMissing(missing)}, so the API server sends requests for kubelets, webhooks or aggregated APIs to the proxy`;
  const found = problemIf(missing.length > 0, { message, fix });
  // A running cluster may use none of these, or have a proxy that reaches them.
  return joined ? { problems: [], notes: found.map(() => `${message}; ${fix}`) } : { problems: found, notes: [] };
}

function describeMissing(targets: readonly string[]): string {
  const more = targets.length > maxListed ? ` and ${targets.length - maxListed} more` : '';
  return `https_proxy is set for root, but no_proxy does not include ${targets.slice(0, maxListed).join(', ')}${more}`;
}

/** Lists what the API server must reach directly, but would not. It calls a webhook by the name of its Service. */
function listProxiedBackends(noProxy: string, hosts: readonly string[], vars: PreflightVars): readonly string[] {
  const isDirect = (subnet: string): boolean => {
    const { first = '', last = '' } = parseNetwork(subnet) ?? {};
    return [first, last].every((address) => bypassesProxy(noProxy, address, '443'));
  };
  return [
    ...[vars.serviceSubnet, vars.podSubnet].flatMap(splitNetworks).filter((subnet) => !isDirect(subnet)),
    ...(bypassesProxy(noProxy, 'webhook.namespace.svc', '443') ? [] : ['.svc']),
    ...hosts.filter((host) => !bypassesProxy(noProxy, host, kubeletPort)).map((host) => `${host}:${kubeletPort}`),
  ];
}

/** Go separates the entries only by commas, and never uses a proxy for the loopback interface. */
function bypassesProxy(noProxy: string, host: string, port?: string): boolean {
  if (host === 'localhost' || networkContains('127.0.0.0/8', host)) return true;
  return matchesException(noProxy.split(','), host, port);
}
