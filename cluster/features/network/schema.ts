import { z } from 'zod';
import type { HostView, Step } from '../../../lib/index.ts';
import { type PluginChoice } from '../../core/settings.ts';
import type { NetworkPlugin, PluginNeeds, PluginVars } from './plugin.ts';
import { type Calico, calico } from './plugins/calico.ts';
import { chart, chartSettings } from './plugins/chart.ts';
import { cilium } from './plugins/cilium.ts';
import { ciliumSettings } from './plugins/cilium-values.ts';
import { flannel, flannelSettings } from './plugins/flannel.ts';
import { kubeRouter, kubeRouterSettings } from './plugins/kube-router.ts';
import { manifest, manifestSettings } from './plugins/manifest.ts';

const none: NetworkPlugin<'none', unknown> = { name: 'none', ports: () => [], ready: () => ({}) };

/** The sections of the var `network`, each named after its plugin in camel case. */
export const pluginFields = {
  manifest: manifestSettings.optional().describe('the manifest for plugin: manifest, configured for podSubnet'),
  cilium: ciliumSettings.optional().describe('settings of plugin: cilium'),
  flannel: flannelSettings.optional().describe('settings of plugin: flannel'),
  kubeRouter: kubeRouterSettings.optional().describe('settings of plugin: kube-router'),
  chart: chartSettings.optional().describe('the Helm chart for plugin: chart'),
};

export interface NetworkVars extends PluginVars<z.output<z.ZodObject<typeof pluginFields>>> {
  readonly calico: Calico;
}

type AnyPlugin = NetworkPlugin<string, NetworkVars>;

/** The possible values of `network.plugin`. */
const plugins = [calico, manifest, none, cilium, flannel, kubeRouter, chart] as const;

export const networkPlugin = (vars: PluginChoice): AnyPlugin =>
  plugins.find(({ name }) => name === vars.network.plugin) ?? none;

export const getPluginNeeds = (vars: NetworkVars & PluginChoice): PluginNeeds =>
  networkPlugin(vars).needs?.(vars) ?? {};

type PluginStep = Step<NetworkVars & PluginChoice>;

const stepsOfPlugins = (select: (plugin: AnyPlugin) => Step<NetworkVars> | undefined): readonly PluginStep[] =>
  plugins.flatMap(
    (plugin: AnyPlugin) =>
      select(plugin)?.when(({ vars }: HostView<NetworkVars & PluginChoice>) => networkPlugin(vars) === plugin) ?? [],
  );

export const installSteps = stepsOfPlugins(({ install }) => install);

export const networkPreflightSteps = stepsOfPlugins(({ preflight }) => preflight);

/** The steps that pull the plugin's images: `download` on the control-plane nodes, and in a later play `pull` on all nodes. */
export const networkImageSteps = {
  download: stepsOfPlugins(({ images }) => images?.download),
  pull: stepsOfPlugins(({ images }) => images?.pull),
};

export const network = z
  .strictObject({
    plugin: z
      .enum(plugins.map(({ name }) => name))
      .default('calico')
      .describe(
        'calico, cilium, flannel, kube-router: install that plugin; chart: install network.chart; manifest: apply network.manifest; none: install no plugin, so Nodes are NotReady until you do',
      ),
    kubeProxy: z
      .boolean()
      .optional()
      .describe('false: run no kube-proxy, because the network plugin implements Services; default: true'),
    ...pluginFields,
  })
  .refine((settings) => settings.plugin !== 'manifest' || settings.manifest !== undefined, {
    error: 'plugin is manifest, but network.manifest is not set',
    params: { fix: 'set network.manifest.file or network.manifest.url' },
  })
  .refine((settings) => settings.plugin !== 'chart' || settings.chart !== undefined, {
    error: 'plugin is chart, but network.chart is not set',
    params: { fix: 'set network.chart.chart, and for a chart in a repository also repository and version' },
  })
  .prefault({});
