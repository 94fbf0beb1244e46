import { parseKubeObjects } from '../../kube/manifests/kube-object.ts';
import { isAbsent, listAddons } from '../addons/entries.ts';
import type { AddonVars } from '../addons/preset.ts';
import { readNetworkManifest } from '../network/local-path.ts';

/** Lists the namespaces in which konverge itself installs privileged pods. */
export const listPrivilegedNamespaces = (vars: AddonVars): readonly string[] => [
  'kube-system',
  ...listPluginNamespaces(vars),
  ...listAddons(vars).flatMap((addon) =>
    addon.preset?.privileged === true && !isAbsent(addon)
      ? (addon.settings.namespace ?? addon.preset.namespace ?? [])
      : [],
  ),
];

/** The other plugins run in kube-system. */
function listPluginNamespaces(vars: AddonVars): readonly string[] {
  const { plugin, chart, manifest } = vars.network;
  if (plugin === 'flannel') return ['kube-flannel'];
  if (plugin === 'chart' && chart?.namespace !== undefined) return [chart.namespace];
  return plugin === 'manifest' && manifest?.file !== undefined ? listWorkloadNamespaces(vars, manifest.file) : [];
}

/** Hosts with different vars name the same manifest, which is slow to parse. */
const namespacesByText = new Map<string, readonly string[]>();

/** An unreadable or invalid manifest has none: the step that installs it reports the reason. */
function listWorkloadNamespaces(vars: AddonVars, file: string): readonly string[] {
  try {
    const text = readNetworkManifest(vars, file);
    const namespaces =
      namespacesByText.get(text) ??
      parseKubeObjects(text)
        .filter(({ kind }) => ['DaemonSet', 'Deployment', 'StatefulSet', 'Job', 'Pod'].includes(kind))
        .flatMap(({ metadata }) => metadata.namespace ?? []);
    namespacesByText.set(text, namespaces);
    return namespaces;
  } catch {
    return [];
  }
}
