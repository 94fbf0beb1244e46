// Reads the operator's values of Cilium's chart.

import type { z } from 'zod';
import { getAtPath, getOwn } from '../../../../lib/internal.ts';
import { usesKubeProxy } from '../../../core/settings.ts';
import { parseArgs, parseBoolean, toList } from '../../../core/values.ts';
import { ciliumVersions } from '../../../core/versions.ts';
import { presetVersion } from '../../addons/preset.ts';
import { chartFields } from '../../addons/settings.ts';
import { type PluginVars, presetSettings } from '../plugin.ts';

export const ciliumSettings = presetSettings.extend({ values: chartFields.values, adopt: chartFields.adopt });

export type CiliumVars = PluginVars<{ readonly cilium?: z.output<typeof ciliumSettings> | undefined }>;

/** The options of the agent that the chart's values set. */
const agentOptions: Readonly<Record<string, string>> = {
  annotateK8sNode: 'annotate-k8s-node',
  autoDirectNodeRoutes: 'auto-direct-node-routes',
  'bgpControlPlane.enabled': 'enable-bgp-control-plane',
  'bpf.masquerade': 'enable-bpf-masquerade',
  'cni.exclusive': 'cni-exclusive',
  directRoutingSkipUnreachable: 'direct-routing-skip-unreachable',
  enableIPv4Masquerade: 'enable-ipv4-masquerade',
  enableIPv6Masquerade: 'enable-ipv6-masquerade',
  'hubble.enabled': 'enable-hubble',
  'ipMasqAgent.enabled': 'enable-ip-masq-agent',
  'ipv4.enabled': 'enable-ipv4',
  ipv4NativeRoutingCIDR: 'ipv4-native-routing-cidr',
  'ipv6.enabled': 'enable-ipv6',
  ipv6NativeRoutingCIDR: 'ipv6-native-routing-cidr',
  kubeProxyReplacement: 'kube-proxy-replacement',
  'l2announcements.enabled': 'enable-l2-announcements',
  l7Proxy: 'enable-l7-proxy',
  'nodePort.enabled': 'enable-node-port',
  routingMode: 'routing-mode',
  tunnelPort: 'tunnel-port',
  tunnelProtocol: 'tunnel-protocol',
};

/** Returns an option of the agent that the operator set directly, in the agent's order of precedence. */
export function getAgentOption({ network }: CiliumVars, option: string): unknown {
  const values = network.cilium?.values;
  const variable = `CILIUM_${option.toUpperCase().replaceAll('-', '_')}`;
  const env = toList(values?.['extraEnv']).findLast((entry) => getAtPath(entry, ['name']) === variable);
  return (
    parseArgs(values?.['extraArgs'])[option] ?? getAtPath(env, ['value']) ?? getAtPath(values, ['extraConfig', option])
  );
}

/** Returns a value of the chart, or what overrides it in `extraArgs`, `extraEnv` or `extraConfig`. */
export function getValue(vars: CiliumVars, path: string): unknown {
  const option = getOwn(agentOptions, path);
  return (option && getAgentOption(vars, option)) ?? getAtPath(vars.network.cilium?.values, path.split('.'));
}

/** Returns undefined if a boolean is not set. The chart passes some on as text, so they may be quoted. */
export const getSwitch = (vars: CiliumVars, path: string): boolean | undefined => parseBoolean(getValue(vars, path));

export const isOn = (vars: CiliumVars, path: string): boolean => getSwitch(vars, path) === true;

export const replacesKubeProxy = (vars: CiliumVars): boolean =>
  getSwitch(vars, 'kubeProxyReplacement') ?? !usesKubeProxy(vars);

/** Returns undefined with native routing. */
export function getTunnel(vars: CiliumVars): 'vxlan' | 'geneve' | undefined {
  if (getValue(vars, 'routingMode') === 'native') return undefined;
  return getValue(vars, 'tunnelProtocol') === 'geneve' ? 'geneve' : 'vxlan';
}

/** An empty value selects the default of the chart instead of konverge's. */
export function getIpamMode(vars: CiliumVars): string {
  const mode = getValue(vars, 'ipam.mode');
  if (mode === undefined) return 'kubernetes';
  return typeof mode === 'string' && mode !== '' ? mode : 'cluster-pool';
}

/** Returns the version that the operator set, or else the default. */
export const getCiliumVersion = ({ network, versions }: CiliumVars): string =>
  presetVersion({ versions: ciliumVersions }, { version: network.cilium?.version }, versions.kubernetes);
