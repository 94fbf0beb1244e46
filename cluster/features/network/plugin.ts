import { existsSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { z } from 'zod';
import { readManifestFile } from '../../../kube/addons/manifest-file.ts';
import { type DesiredPlugin, pluginAddonPrefix } from '../../../kube/network/running-plugin.ts';
import type { Port } from '../../../kube/ports.ts';
import { badInput, fields, type HostView, image, type Problem, type Step, tasks } from '../../../lib/index.ts';
import { familyOf, getInventoryFolder, networkContains, splitNetworks } from '../../../lib/internal.ts';
import { pluginPreflight } from '../../../roles/plugin-preflight/index.ts';
import type { KubeProxyVars } from '../../core/settings.ts';
import type { SourceVars } from '../../core/sources.ts';
import type { AddonVars } from '../addons/preset.ts';
import type { AddonDefinition } from '../addons/resolve.ts';
import { chartFields } from '../addons/settings.ts';
import { addonStep } from '../addons/step.ts';
import type { cluster } from '../topology/schema.ts';

/** What a network plugin needs from the nodes and from the other vars. */
export interface PluginNeeds {
  /** `required`: the plugin cannot implement Services. `replaceable`: it does so without kube-proxy. Unset: unknown. */
  readonly kubeProxy?: 'required' | 'replaceable';
  /** It takes pod addresses from the range that the controller manager gives each Node. */
  readonly nodeRanges?: boolean;
  /** It implements Services with IPVS. */
  readonly ipvs?: boolean;
  /** The oldest Linux version. */
  readonly kernel?: string;
  readonly modules?: readonly string[];
  /** The kernel loads it on demand, so it only has to exist. */
  readonly tunnelModule?: string | undefined;
  readonly packages?: readonly string[];
  /** The programs in /opt/cni/bin that it does not bring itself. */
  readonly cniPlugins?: readonly string[];
  /** Its file in /etc/cni/net.d, if an earlier file would take precedence. */
  readonly cniConfig?: string;
  /** Patterns of the interfaces that NetworkManager must leave alone, besides Calico's. */
  readonly interfaces?: readonly string[];
}

/** The cluster vars that a network plugin may read. `Settings` is its own section of `network`. */
export interface PluginVars<Settings = unknown> extends SourceVars {
  readonly cluster: z.output<typeof cluster>;
  readonly network: Settings & { readonly kubeProxy?: boolean | undefined };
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
export interface NetworkPlugin<Name extends string, V> {
  /** The value of `network.plugin`. */
  readonly name: Name;
  /** The namespace of its privileged pods, if that is fixed and is not kube-system. Pod Security exempts it. */
  readonly namespace?: string;
  /** The step that runs on each control-plane node. Unset if konverge does not install the plugin. */
  readonly install?: Step<V>;
  /** Refuses vars that would break the running plugin. Runs on any node, before anything changes. */
  readonly preflight?: Step<V>;
  /** Pull the plugin's images before an upgrade: `download` on the control-plane nodes, then `pull` on all nodes. */
  readonly images?: { readonly download?: Step<V>; readonly pull: Step<V> };
  /** Returns the ports that the plugin listens on at every node. */
  readonly ports: (vars: V) => readonly Port[];
  /** Returns the workloads to wait for, and the timeout in seconds. */
  readonly ready: (vars: V) => {
    readonly workloads?: string[];
    readonly namespace?: string;
    readonly timeout?: number;
  };
  readonly needs?: (vars: V) => PluginNeeds;
  /** Returns the problems of its settings that can be found without connecting. */
  readonly check?: (vars: V, nodes: readonly Addressed[]) => readonly Problem[];
}

/** Installs a plugin as an add-on. It does not wait: the other nodes have yet to join. Role network-ready waits later. */
export const installAsAddon = <V extends PluginVars>(
  plugin: string,
  define: (vars: V) => AddonDefinition<V>,
): Step<V> =>
  addonStep(`${pluginAddonPrefix}${plugin}`, (vars: V) => {
    const { settings, ...definition } = define(vars);
    return { ...definition, settings: { ...settings, wait: false } };
  }).tagged('network');

/** Pulls images on each node before an upgrade, because a DaemonSet stops a node's old pod before it pulls. */
export const pullImages = <V extends PluginVars>(list: (vars: V) => readonly string[]): Step<V> =>
  tasks<V>('network-images', ({ ensure }, vars) => ensure(...list(vars).map((ref) => image(ref)))).tagged('network');

/** Refuses to replace the plugin of a running cluster. */
export const refuseOtherPlugins = <V extends PluginVars>(describe: (vars: V) => DesiredPlugin): Step<V> =>
  pluginPreflight
    .for(({ vars }: HostView<V>) => ({ ...describe(vars), apiPort: vars.cluster.apiPort }))
    .tagged('network');

/** Ports whose process is not known by name, so preflight checks them only on a new host. */
export const portsFor = (askedBy: Port['askedBy'], ports: readonly string[]): readonly Port[] =>
  ports.map((what) => ({ what, askedBy }));

/** Whether the nodes have the CNI plugin that implements `hostPort`. No pod could start with a missing plugin in the chain. */
export const hasPortmap = ({ cniPlugins }: PluginVars): boolean => cniPlugins?.plugins?.includes('portmap') ?? true;

type LoadedVars = Parameters<typeof getInventoryFolder>[0];

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/**
 * Returns the directory in which the path of a plugin's chart or manifest starts: that of the inventory file, as for
 * add-ons. A file or chart that exists in the working directory takes precedence (docs/network-plugins.md).
 */
export const findBaseFolder = (vars: LoadedVars, path: string): string =>
  isFile(path) || isFile(join(path, 'Chart.yaml')) ? '.' : getInventoryFolder(vars);

/** Reads `network.manifest.file`. @throws BadInput */
export function readNetworkManifest(vars: LoadedVars, file: string): string {
  const path = resolve(findBaseFolder(vars, file), file);
  if (existsSync(path)) return readManifestFile(path);
  throw badInput(`network.manifest.file: ${file} cannot be read`, {
    fix: 'give an absolute path, or a path relative to the inventory file',
  });
}

export const pluginTimeout = fields.seconds
  .optional()
  .describe('seconds to wait for the plugin without any progress; default: 600');

/** The settings of a plugin that is installed from a preset. */
export const presetSettings = z.strictObject({
  version: chartFields.version.describe('version of the plugin; default: selected by the Kubernetes version'),
  sha256: chartFields.sha256,
  imageRegistry: fields.imagePrefix.optional().describe("image prefix to use instead of upstream's"),
  timeout: pluginTimeout,
});

export const pluginFlags = z
  .array(fields.pattern(/^--?[a-z][\w-]*(?:=.*)?$/, 'is not a flag', '--v=2'))
  .optional()
  .describe('flags of the plugin; they replace the flags of the same name that konverge sets');

export type Addressed = Pick<HostView, 'name' | 'address'>;

/** Lists the IPv4 networks of `cluster.nodeNetwork` that contain a node. */
export function listUsedNetworks({ cluster }: PluginVars, nodes: readonly Addressed[]): readonly string[] {
  const networks = splitNetworks(cluster.nodeNetwork).filter((network) => familyOf(network) === 'IPv4');
  return [
    ...new Set(nodes.flatMap(({ address }) => networks.find((network) => networkContains(network, address)) ?? [])),
  ];
}
