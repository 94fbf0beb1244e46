import type { HostView, Step } from '../../lib/index.ts';
import { type PluginChoice, pluginName } from '../schema/plugin-name.ts';
import { calico } from './calico.ts';
import { chart } from './chart.ts';
import { cilium } from './cilium.ts';
import { flannel } from './flannel.ts';
import { kubeRouter } from './kube-router.ts';
import { manifest } from './manifest.ts';
import type { PluginNeeds } from './needs.ts';
import type { NetworkPlugin, NetworkVars } from './plugin.ts';

const none: NetworkPlugin<'none'> = { name: 'none', ports: () => [], ready: () => ({}) };

/** The possible values of `network.plugin`. */
export const plugins = [calico, manifest, none, cilium, flannel, kubeRouter, chart] as const;

export const networkPlugin = (vars: PluginChoice): NetworkPlugin =>
  plugins.find(({ name }) => name === pluginName(vars)) ?? none;

export const getPluginNeeds = (vars: NetworkVars & PluginChoice): PluginNeeds =>
  networkPlugin(vars).needs?.(vars) ?? {};

type PluginStep = Step<NetworkVars & PluginChoice>;

const stepsOfPlugins = (select: (plugin: NetworkPlugin) => Step<NetworkVars> | undefined): readonly PluginStep[] =>
  plugins.flatMap(
    (plugin: NetworkPlugin) =>
      select(plugin)?.when(({ vars }: HostView<NetworkVars & PluginChoice>) => networkPlugin(vars) === plugin) ?? [],
  );

/** The steps that install the configured network plugin. */
export const networkSteps = stepsOfPlugins(({ install }) => install);

export const networkPreflightSteps = stepsOfPlugins(({ preflight }) => preflight);

/** The steps that pull the plugin's images: `download` on the control-plane nodes, and in a later play `pull` on all nodes. */
export const networkImageSteps = {
  download: stepsOfPlugins(({ images }) => images?.download),
  pull: stepsOfPlugins(({ images }) => images?.pull),
};
