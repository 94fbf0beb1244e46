// The proxy and its exceptions, as each program gets them.

import { listDirectHosts } from '../../kube/host/proxy.ts';
import { trustingMirror } from '../../kube/kubeadm/repository.ts';
import { splitNetworks } from '../../lib/internal.ts';
import { getBundleUrl, resolveMirror } from '../core/mirrors.ts';
import { packageRepositories } from '../core/sources.ts';
import type { ClusterVars } from '../vars.ts';
import { listEndpointHosts } from './endpoint/modes.ts';

/** Returns the proxy settings with the cluster's own addresses added to the exceptions, or undefined if no proxy is set. */
export function buildProxyVars(vars: ClusterVars) {
  const { proxy, cluster } = vars;
  if (proxy === undefined) return undefined;
  const bundle = getBundleUrl(vars);
  return {
    http: proxy.http,
    https: proxy.https ?? proxy.http,
    except: [
      'localhost',
      '127.0.0.1',
      ...listEndpointHosts(cluster),
      ...(bundle === undefined ? [] : [new URL(bundle).hostname]),
      // The addresses of hosts are not listed, because adding a host would then restart containerd on all others.
      ...[cluster.nodeNetwork, cluster.podSubnet, cluster.serviceSubnet].flatMap(splitNetworks),
      '.svc',
      `.${cluster.dnsDomain}`,
      ...proxy.except,
    ],
  };
}

/** apt's configuration has exceptions only for single hosts, so name the package mirrors that a domain or network covers. */
export function buildPackageProxy(vars: ClusterVars): ReturnType<typeof buildProxyVars> {
  const proxy = buildProxyVars(vars);
  if (proxy === undefined) return undefined;
  const { kubernetesPackages, packageMirror } = resolveMirror(vars);
  const { rocky = '', debian = '', debianSecurity = '' } = packageMirror;
  const hosts = listDirectHosts(proxy.except, [kubernetesPackages, rocky, debian, debianSecurity]);
  return { ...proxy, except: [...proxy.except, ...hosts.filter((host) => !proxy.except.includes(host))] };
}

/** Returns the option with which dnf bypasses the proxy for the repository at `url`, if an exception covers it. */
export const directOption = (vars: ClusterVars, url = ''): { direct?: boolean } =>
  listDirectHosts(buildProxyVars(vars)?.except ?? [], [url]).length > 0 ? { direct: true } : {};

/** Returns the repositories of the Kubernetes packages as a host configures them. */
export function buildRepositoryVars(vars: ClusterVars) {
  const { deb, rpm } = trustingMirror(packageRepositories(vars));
  return { deb, rpm: { ...rpm, ...directOption(vars, rpm.baseurl) } };
}
