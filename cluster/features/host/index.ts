import { createHash } from 'node:crypto';
import { listDirectHosts } from '../../../kube/host/proxy.ts';
import { omitUndefined, splitNetworks } from '../../../lib/internal.ts';
import { allHosts, anywhere, type Feature, onEachHost, unless } from '../../core/feature.ts';
import { getBundleUrl, resolveMirror } from '../../core/mirrors.ts';
import { note } from '../../core/problems.ts';
import { each, matching, type Rule, resolvableName } from '../../core/rules.ts';
import { takeOverVars, undoDroppedVars } from '../../core/settings.ts';
import { packageRepositories } from '../../core/sources.ts';
import {
  bundledArchives,
  type ClusterHost,
  type ClusterMembers,
  isNode,
  servesBundle,
  usesDualStack,
} from '../../core/topology.ts';
import { toText } from '../../core/values.ts';
import type { ClusterVars } from '../../vars.ts';
import { listEndpointHosts } from '../endpoint/modes.ts';
import { getPluginNeeds } from '../network/schema.ts';
import { checkSysctls, checkSysctlValues } from './checks.ts';
import { buildKernelConfig, getRequirements } from './requirements.ts';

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

/** Hashes the trusted CA certificates, so that containerd can detect a change. */
export const hashCertificates = (pem: string | undefined): string | undefined =>
  pem === undefined ? undefined : createHash('sha256').update(pem).digest('hex');

export const getTrustedCAs = (vars: ClusterVars): string | undefined => vars.trustedCAs ?? vars.authorities;

/** apt's configuration has exceptions only for single hosts, so name the package mirrors that a domain or network covers. */
function buildPackageProxy(vars: ClusterVars): ReturnType<typeof buildProxyVars> {
  const proxy = buildProxyVars(vars);
  if (proxy === undefined) return undefined;
  const { kubernetesPackages, packageMirror } = resolveMirror(vars);
  const { rocky = '', debian = '', debianSecurity = '' } = packageMirror;
  const hosts = listDirectHosts(proxy.except, [kubernetesPackages, rocky, debian, debianSecurity]);
  return { ...proxy, except: [...proxy.except, ...hosts.filter((host) => !proxy.except.includes(host))] };
}

/** Returns the option with which dnf bypasses the proxy for the repository at `url`, if an exception covers it. */
const directOption = (vars: ClusterVars, url = ''): { direct?: boolean } =>
  listDirectHosts(buildProxyVars(vars)?.except ?? [], [url]).length > 0 ? { direct: true } : {};

/** Returns the repositories of the Kubernetes packages as a host configures them. */
export function buildRepositoryVars(vars: ClusterVars) {
  const { deb, rpm } = packageRepositories(vars);
  return { deb, rpm: { ...rpm, ...directOption(vars, rpm.baseurl) } };
}

const proxyAndCa = ({ vars }: ClusterHost) => ({ proxy: buildPackageProxy(vars), trustedCAs: getTrustedCAs(vars) });

/** Returns the vars builders of the roles that configure the operating system. */
export const hostRoleVars = ({ first }: ClusterMembers) => ({
  proxyAndCa,
  /** @deprecated Use `proxyAndCa`. */
  wayOut: proxyAndCa,
  packageRepos: (host: ClusterHost) => ({
    ...resolveMirror(host.vars).packageMirror,
    ...(servesBundle(host) ? bundledArchives : directOption(host.vars, resolveMirror(host.vars).packageMirror.rocky)),
    ...host.vars.packages,
    extra: [...getRequirements(host, first).packages, ...host.vars.packages.extra],
  }),
  selinux: ({ vars }: ClusterHost) => ({ mode: vars.selinux }),
  sysctl: (host: ClusterHost) => ({
    ...buildKernelConfig(host, first),
    ...takeOverVars(host.vars),
    ...undoDroppedVars(host.vars),
    networkManager: host.vars.networkManager,
    ...omitUndefined({ interfaces: getPluginNeeds((first ?? host).vars).interfaces?.slice() }),
    ...(isNode(host) && { keepForeignRoutes: true }),
    ...(usesDualStack(host) && isNode(host) && { keepRouterAdvertisements: true }),
  }),
  chrony: ({ vars }: ClusterHost) => ({ ...vars.chrony, ...takeOverVars(vars), timezone: vars.timezone }),
});

/** Packages that the roles replace or refuse. */
const managedPackages =
  /^(?:containerd(?:\.io)?|runc|docker(?:\.io|-ce)|kubelet|kubeadm|kubectl|ntp|ntpsec|systemd-timesyncd)$/;

const packageName: Rule = (value) =>
  managedPackages.test(toText(value))
    ? note(`${toText(value)} conflicts with what konverge installs on a node`, 'remove it')
    : matching(/^[A-Za-z0-9][\w+.-]*$/, 'a package name', 'write one name per item, without a version')(value);

export const hostFeature: Feature = {
  effects: {
    ...each('proxy trustedCAs packages takeOver timezone chrony kernelModules sysctl networkManager selinux', anywhere),
    authorities: {
      scope: allHosts,
      unused: unless(({ trustedCAs }) => trustedCAs === undefined, 'when trustedCAs is set', 'move it to trustedCAs'),
    },
  },
  rules: { ...each('chrony.servers chrony.pools', resolvableName), 'packages.extra': packageName },
  checks: [checkSysctls],
  generalChecks: [onEachHost(checkSysctlValues)],
};
