// Reads the operator's values of Cilium's chart.

import type { z } from 'zod';
import { getAtPath } from '../../../../lib/internal.ts';
import { usesKubeProxy } from '../../../core/settings.ts';
import { ciliumVersions } from '../../../core/versions.ts';
import { presetVersion } from '../../addons/preset.ts';
import { chartFields } from '../../addons/settings.ts';
import { type PluginVars, presetSettings } from '../plugin.ts';

export const ciliumSettings = presetSettings.extend({ values: chartFields.values, adopt: chartFields.adopt });

export type CiliumVars = PluginVars<{ readonly cilium?: z.output<typeof ciliumSettings> | undefined }>;

export const getValue = ({ network }: CiliumVars, path: string): unknown =>
  getAtPath(network.cilium?.values, path.split('.'));

/** Returns undefined if a boolean is not set. The chart passes some on as text, so they may be quoted. */
export function getSwitch(vars: CiliumVars, path: string): boolean | undefined {
  const value = getValue(vars, path);
  if (value === true || value === 'true') return true;
  return value === false || value === 'false' ? false : undefined;
}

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
