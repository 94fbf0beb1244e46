import type { NetworkSettings } from '../../kube/lock/http.ts';
import type { HostView } from '../../lib/index.ts';
import { buildProxyVars, getTrustedCAs } from '../role-vars/proxy.ts';
import type { ClusterVars } from '../schema/index.ts';
import { getBundleUrl } from './mirrors.ts';

/**
 * Returns the proxy and the CAs with which the controller downloads what these hosts need. The proxy of a site that
 * installs from a bundle does not apply, because the downloads happen elsewhere.
 */
export function lockNetwork(hosts: readonly Pick<HostView<ClusterVars>, 'vars'>[]): NetworkSettings {
  const proxied = hosts.find(({ vars }) => vars.proxy !== undefined && getBundleUrl(vars) === undefined);
  const certificates = new Set(hosts.flatMap(({ vars }) => getTrustedCAs(vars) ?? []));
  return {
    proxy: proxied && buildProxyVars(proxied.vars),
    trustedCAs: certificates.size === 0 ? undefined : [...certificates].join('\n'),
  };
}
