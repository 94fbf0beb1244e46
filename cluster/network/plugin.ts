import type { z } from 'zod';
import type { Port } from '../../kube/ports.ts';
import type { Step } from '../../lib/index.ts';
import type { AddonVars } from '../addons/preset.ts';
import type { SourceVars } from '../artifacts/sources.ts';
import type { cluster } from '../schema/cluster.ts';
import type { PluginAddonSettings } from '../schema/plugin-addons.ts';
import type { Calico, manifest } from '../schema/plugins.ts';
import type { KubeProxyVars } from './kube-proxy.ts';
import type { PluginNeeds } from './needs.ts';

/** The cluster vars that a network plugin may read. They exclude `network.plugin`. */
export interface NetworkVars extends SourceVars {
  readonly cluster: z.output<typeof cluster>;
  readonly calico: Calico;
  readonly network: PluginAddonSettings & {
    readonly kubeProxy?: boolean | undefined;
    readonly manifest?: z.output<typeof manifest> | undefined;
  };
  readonly addons?: AddonVars['addons'];
  readonly cniPlugins?: { readonly plugins?: readonly string[] | undefined };
  readonly kubeadm?: NonNullable<KubeProxyVars['kubeadm']> & {
    readonly apiServerExtraArgs?: Readonly<Record<string, string>>;
  };
}

/**
 * The interface between a network plugin and the rest of konverge. Annotate a plugin with it: the type of the cluster's
 * vars depends on the plugins, and a project that registers these vars would make an inferred type circular.
 */
export interface NetworkPlugin<Name extends string = string> {
  /** The value of `network.plugin`. */
  readonly name: Name;
  /** The step that runs on each control-plane node. Unset if konverge does not install the plugin. */
  readonly install?: Step<NetworkVars>;
  /** Refuses vars that would break the running plugin. Runs on any node, before anything changes. */
  readonly preflight?: Step<NetworkVars>;
  /** Pull the plugin's images before an upgrade: `download` on the control-plane nodes, then `pull` on all nodes. */
  readonly images?: { readonly download?: Step<NetworkVars>; readonly pull: Step<NetworkVars> };
  /** Returns the ports that the plugin listens on at every node. */
  readonly ports: (vars: NetworkVars) => readonly Port[];
  /** Returns the workloads to wait for, and the timeout in seconds. */
  readonly ready: (vars: NetworkVars) => {
    readonly workloads?: string[];
    readonly namespace?: string;
    readonly timeout?: number;
  };
  readonly needs?: (vars: NetworkVars) => PluginNeeds;
}
