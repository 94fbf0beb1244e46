import { type DesiredPlugin, pluginAddonPrefix } from '../../kube/network/running-plugin.ts';
import type { Port } from '../../kube/ports.ts';
import { type HostView, image, type Step, tasks } from '../../lib/index.ts';
import { pluginPreflight } from '../../roles/plugin-preflight/index.ts';
import type { AddonDefinition } from '../addons/resolve.ts';
import { addonStep } from '../addons/step.ts';
import type { NetworkVars } from './plugin.ts';

/** Installs a plugin as an add-on. It does not wait: the other nodes have yet to join. Role network-ready waits later. */
export const installAsAddon = (
  plugin: string,
  define: (vars: NetworkVars) => AddonDefinition<NetworkVars>,
): Step<NetworkVars> =>
  addonStep(`${pluginAddonPrefix}${plugin}`, (vars: NetworkVars) => {
    const { settings, ...definition } = define(vars);
    return { ...definition, settings: { ...settings, wait: false } };
  }).tagged('network');

/** Pulls images on each node before an upgrade, because a DaemonSet stops a node's old pod before it pulls. */
export const pullImages = (list: (vars: NetworkVars) => readonly string[]): Step<NetworkVars> =>
  tasks<NetworkVars>('network-images', ({ ensure }, vars) => ensure(...list(vars).map((ref) => image(ref)))).tagged(
    'network',
  );

/** Refuses to replace the plugin of a running cluster. */
export const refuseOtherPlugins = (describe: (vars: NetworkVars) => DesiredPlugin): Step<NetworkVars> =>
  pluginPreflight
    .for(({ vars }: HostView<NetworkVars>) => ({ ...describe(vars), apiPort: vars.cluster.apiPort }))
    .tagged('network');

/** Ports whose process is not known by name, so preflight checks them only on a new host. */
export const portsFor = (askedBy: Port['askedBy'], ports: readonly string[]): readonly Port[] =>
  ports.map((what) => ({ what, askedBy }));
