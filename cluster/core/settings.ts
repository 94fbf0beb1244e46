// Reads the settings on which several features depend.

import { networkOfFamily, nthAddress, omitUndefined, sysctlKey } from '../../lib/internal.ts';
import { type Flags, parseBoolean, parsePortRange, runsController } from './values.ts';

/** The var that overrides the check of admission. */
export interface AdmissionVars {
  readonly drain?: { readonly ignoreAdmissionErrors?: boolean | undefined };
}

/** Builds that var for a role that recreates pods. */
export const buildAdmissionVars = ({ drain }: AdmissionVars) =>
  omitUndefined({ ignoreAdmissionErrors: drain?.ignoreAdmissionErrors });

/** The var of every role that drains. */
export const buildWorkloadVars = ({ drain }: { readonly drain: { readonly workloadSeconds: number } }) => ({
  workloadSeconds: drain.workloadSeconds,
});

/** The vars that select kube-proxy and its mode. */
export interface KubeProxyVars {
  readonly network: { readonly kubeProxy?: boolean | undefined };
  readonly kubeadm?: { readonly kubeProxy: Readonly<Record<string, unknown>> };
}

export const usesKubeProxy = ({ network }: KubeProxyVars): boolean => network.kubeProxy !== false;

/** Returns `iptables`, `ipvs` or `nftables`, or undefined without kube-proxy. */
export function kubeProxyMode(vars: KubeProxyVars): string | undefined {
  if (!usesKubeProxy(vars)) return undefined;
  const mode = vars.kubeadm?.kubeProxy['mode'];
  return typeof mode === 'string' && mode !== '' ? mode : 'iptables';
}

/** Whether kube-controller-manager with these flags gives each Node a range of the pod subnet. */
export const allocatesNodeRanges = (flags: Flags): boolean =>
  parseBoolean(flags['allocate-node-cidrs'] ?? true) !== false &&
  runsController(flags['controllers'] ?? '*', 'nodeipam');

/** Returns the NodePort range in the flags of the API server as `FIRST-LAST`, or as written if it is no range. */
export function findNodePortRange(flags: Flags = {}): string | undefined {
  const text = flags['service-node-port-range'];
  return text !== undefined && /[-+]/.test(text) ? (parsePortRange(text)?.join('-') ?? text) : text;
}

export interface PluginChoice {
  readonly network: { readonly plugin: string };
}

type Networked = { readonly vars: PluginChoice };

/** Whether konverge installs a network plugin. */
export const hasNetworkPlugin = ({ vars }: Networked): boolean => vars.network.plugin !== 'none';

interface KernelSetting {
  /** The name as it is spelled in the vars. */
  readonly name: string;
  readonly value: string;
}

/** Finds a kernel parameter in the `sysctl` var, whether it is spelled with dots or slashes. */
export function findSysctl(
  { sysctl }: { readonly sysctl: Readonly<Record<string, unknown>> },
  key: string,
): KernelSetting | undefined {
  const entry = Object.entries(sysctl).find(([name]) => sysctlKey(name) === key);
  return entry === undefined ? undefined : { name: entry[0], value: String(entry[1]) };
}

export const conntrackMax = 'net.netfilter.nf_conntrack_max';

/** Returns the address of the DNS Service, which is the tenth of the Service network. */
export const getDnsAddress = ({ serviceSubnet }: { readonly serviceSubnet: string }): string | undefined =>
  nthAddress(networkOfFamily(serviceSubnet, 'IPv4') ?? '', 10);

/** The var `takeOver`, for the roles that replace programs and configuration. */
export const takeOverVars = (vars: { readonly takeOver?: boolean | undefined }): { takeOver?: boolean } =>
  vars.takeOver === true ? { takeOver: true } : {};

/** What was removed from the vars before konverge recorded it stays only with `kubeadm.repairDrift: false`. */
export const undoDroppedVars = (vars: {
  readonly kubeadm: { readonly repairDrift?: boolean | undefined };
}): { undoDropped?: 'recorded' | 'all' } => ({ undoDropped: vars.kubeadm.repairDrift === false ? 'recorded' : 'all' });
