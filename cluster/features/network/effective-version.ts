import { addonRecordsProbe } from '../../../kube/addons/record.ts';
import { shareReads } from '../../../kube/api/shared-reads.ts';
import { actingNode } from '../../../kube/control-plane/nodes.ts';
import { pluginAddonPrefix } from '../../../kube/network/running-plugin.ts';
import type { Context } from '../../../lib/index.ts';
import { type PluginChoice } from '../../core/settings.ts';
import type { SourceVars } from '../../core/sources.ts';
import { addonVersions } from '../addons/effective-version.ts';
import { ciliumPreset } from './plugins/cilium.ts';
import { flannelPreset } from './plugins/flannel.ts';
import { kubeRouterPreset } from './plugins/kube-router.ts';
import type { NetworkVars } from './schema.ts';

/** The plugins that are installed from a preset, with their sections of the var `network`. */
export const pluginPresets = [
  { plugin: 'cilium', section: 'cilium', preset: ciliumPreset },
  { plugin: 'flannel', section: 'flannel', preset: flannelPreset },
  { plugin: 'kube-router', section: 'kubeRouter', preset: kubeRouterPreset },
] as const;

const hasNetwork = (vars: SourceVars): vars is NetworkVars & PluginChoice => 'network' in vars;

/** Returns the vars with the version that the step of such a plugin installs in an upgrade. */
export async function resolvePluginVersion<V extends SourceVars>(context: Context, vars: V): Promise<V> {
  if (!hasNetwork(vars)) return vars;
  const entry = pluginPresets.find(({ plugin }) => plugin === vars.network.plugin);
  const settings = entry && vars.network[entry.section];
  if (entry === undefined || settings?.version !== undefined) return vars;
  const via = await actingNode(context, 'controlPlane', { healthyOn: vars.cluster.apiPort, assumeHealthy: true });
  if (via === undefined) return vars;
  const name = `${pluginAddonPrefix}${entry.plugin}`;
  const records = await shareReads(context, via, { purpose: `version of ${name}` }).read(addonRecordsProbe);
  const definition = { preset: entry.preset, settings: { sha256: settings?.sha256 } };
  const { choose } = addonVersions<NetworkVars>(name, definition, vars, false);
  const version = (await choose(context, records.get(name)?.preset)).preset?.version;
  return { ...vars, network: { ...vars.network, [entry.section]: { ...settings, version } } };
}
