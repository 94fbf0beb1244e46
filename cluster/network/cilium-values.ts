// Reads the operator's values of Cilium's chart.

import { getAtPath } from '../../lib/internal.ts';
import { usesKubeProxy } from './kube-proxy.ts';
import type { NetworkVars } from './plugin.ts';

export const getValue = ({ network }: NetworkVars, path: string): unknown =>
  getAtPath(network.cilium?.values, path.split('.'));

/** Returns undefined if a boolean is not set. The chart passes some on as text, so they may be quoted. */
export function getSwitch(vars: NetworkVars, path: string): boolean | undefined {
  const value = getValue(vars, path);
  if (value === true || value === 'true') return true;
  return value === false || value === 'false' ? false : undefined;
}

export const isOn = (vars: NetworkVars, path: string): boolean => getSwitch(vars, path) === true;

export const replacesKubeProxy = (vars: NetworkVars): boolean =>
  getSwitch(vars, 'kubeProxyReplacement') ?? !usesKubeProxy(vars);

/** Returns undefined with native routing. */
export function getTunnel(vars: NetworkVars): 'vxlan' | 'geneve' | undefined {
  if (getValue(vars, 'routingMode') === 'native') return undefined;
  return getValue(vars, 'tunnelProtocol') === 'geneve' ? 'geneve' : 'vxlan';
}

/** An empty value selects the default of the chart instead of konverge's. */
export function getIpamMode(vars: NetworkVars): string {
  const mode = getValue(vars, 'ipam.mode');
  if (mode === undefined) return 'kubernetes';
  return typeof mode === 'string' && mode !== '' ? mode : 'cluster-pool';
}
