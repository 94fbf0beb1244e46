import { createHash } from 'node:crypto';
import { omitUndefined } from '../../../lib/internal.ts';
import { anywhere, type Feature, onEachHost } from '../../core/feature.ts';
import { resolveMirror } from '../../core/mirrors.ts';
import { note } from '../../core/problems.ts';
import { each, matching, type Rule, resolvableName } from '../../core/rules.ts';
import { takeOverVars, undoDroppedVars } from '../../core/settings.ts';
import {
  bundledArchives,
  type ClusterHost,
  type ClusterMembers,
  isNode,
  servesBundle,
  usesDualStack,
} from '../../core/topology.ts';
import { toText } from '../../core/values.ts';
import { getPluginNeeds } from '../network/schema.ts';
import { buildPackageProxy, directOption } from '../proxy.ts';
import { checkSysctls, checkSysctlValues } from './checks.ts';
import { buildKernelConfig, getRequirements } from './requirements.ts';

/** Hashes the trusted CA certificates, so that containerd can detect a change. */
export const hashCertificates = (pem: string | undefined): string | undefined =>
  pem === undefined ? undefined : createHash('sha256').update(pem).digest('hex');

/** Returns the vars builders of the roles that configure the operating system. */
export const hostRoleVars = ({ first }: ClusterMembers) => ({
  proxyAndCa: ({ vars }: ClusterHost) => ({ proxy: buildPackageProxy(vars), trustedCAs: vars.trustedCAs }),
  packageRepos: (host: ClusterHost) => ({
    ...resolveMirror(host.vars).packageMirror,
    ...(servesBundle(host) ? bundledArchives : directOption(host.vars, resolveMirror(host.vars).packageMirror.rocky)),
    ...host.vars.packages,
    ...takeOverVars(host.vars),
    extra: [...getRequirements(host, first).packages, ...host.vars.packages.extra],
  }),
  selinux: ({ vars }: ClusterHost) => ({ mode: vars.selinux ?? ('unmanaged' as const) }),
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
  effects: each(
    'proxy trustedCAs packages takeOver timezone chrony kernelModules sysctl networkManager selinux',
    anywhere,
  ),
  rules: { ...each('chrony.servers chrony.pools', resolvableName), 'packages.extra': packageName },
  checks: [checkSysctls],
  generalChecks: [onEachHost(checkSysctlValues)],
};
