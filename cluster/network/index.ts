import { type PluginChoice, pluginName } from '../../lib/compat/calico-enabled.ts';
import type { Step } from '../../lib/index.ts';
import { calico } from './calico.ts';
import { manifest } from './manifest.ts';
import type { NetworkPlugin, NetworkVars } from './plugin.ts';

const none = { name: 'none', ports: () => [], ready: () => ({}) } as const satisfies NetworkPlugin;

/** The possible values of `network.plugin`. */
export const plugins = [calico, manifest, none] as const;

export const networkPlugin = (vars: PluginChoice): NetworkPlugin =>
  plugins.find(({ name }) => name === pluginName(vars)) ?? none;

/** The steps that install the configured network plugin. */
export const networkSteps: readonly Step<NetworkVars & PluginChoice>[] = plugins.flatMap((plugin: NetworkPlugin) =>
  plugin.install === undefined ? [] : [plugin.install.when(({ vars }) => networkPlugin(vars) === plugin)],
);
