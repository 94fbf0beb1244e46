import { type Diagnostic, type HostHandle, type Probe, sh } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import { addonRecordsProbe } from '../addons/record.ts';
import { type ApiServer, apiProbe } from '../api/kubectl.ts';
import { calicoManifestPath } from '../calico/network.ts';
import { networkManifestPath } from '../paths.ts';
import { awaitBoth } from '../query-hosts.ts';

/** The plugin that the vars select. */
export interface DesiredPlugin {
  readonly plugin: string;
  /** `NAMESPACE/NAME` of its Helm release. */
  readonly release?: string | undefined;
  /** The operator has declared that the running plugin is this one. */
  readonly adopt?: boolean | undefined;
  readonly backend?: string | undefined;
  /** Set if the plugin cannot skip a minor version. */
  readonly version?: string | undefined;
  /** `version` is only a default, and the run keeps the version in the plugin's record. */
  readonly keepsVersion?: boolean | undefined;
  /** Cilium's IPAM mode. */
  readonly ipam?: string | undefined;
  readonly manifest?: { readonly text?: string | undefined; readonly url?: string | undefined } | undefined;
}

interface DaemonSet {
  readonly name: string;
  readonly namespace: string;
  readonly release: string;
  readonly backend: string;
  readonly image: string;
}

export interface RunningPlugin {
  /** The plugins that konverge has installed as add-ons. */
  readonly recorded: readonly Pick<DesiredPlugin, 'plugin' | 'release' | 'version'>[];
  readonly daemonSets: readonly DaemonSet[];
  /** The manifests that konverge has stored on the control-plane node. */
  readonly files: readonly string[];
}

/** A network plugin is the add-on of this name, followed by the value of `network.plugin`. */
export const pluginAddonPrefix = 'network-';
const addonPlugins = ['cilium', 'flannel', 'kube-router', 'chart'];

export const ciliumRelease = 'kube-system/cilium';
export const flannelNamespace = 'kube-flannel';

/** Set on the pod template of a plugin whose encapsulation cannot change. */
export const backendAnnotation = 'konverge/backend';

/** Common plugins by the name of their DaemonSet. */
const knownPlugins: ReadonlyMap<string, string> = new Map([
  ['calico-node', 'calico'],
  ['cilium', 'cilium'],
  ['kube-flannel-ds', 'flannel'],
  ['kube-flannel', 'flannel'],
  ['kube-router', 'kube-router'],
  ['canal', 'canal'],
  ['weave-net', 'weave'],
  ['antrea-agent', 'antrea'],
  ['kube-ovn-cni', 'kube-ovn'],
  ['kindnet', 'kindnet'],
]);

export const isPluginDaemonSet = (name: string): boolean => knownPlugins.has(name);

const columns = [
  '{.metadata.name}',
  '{.metadata.namespace}',
  '{.metadata.annotations.meta\\.helm\\.sh/release-namespace}/{.metadata.annotations.meta\\.helm\\.sh/release-name}',
  `{.spec.template.metadata.annotations.${backendAnnotation}}`,
  '{.spec.template.spec.containers[0].image}',
];

const listWorkloads = sh`for file in ${[calicoManifestPath, networkManifestPath]}; do [ ! -e "$file" ] || echo "$file"; done
k get daemonsets --all-namespaces -o ${`jsonpath={range .items[*]}${columns.join('|')}{"\\n"}{end}`}`;

function parseDaemonSet(row: string): DaemonSet {
  const [name = '', namespace = '', release = '', backend = '', image = ''] = row.split('|');
  return { name, namespace, release, backend, image };
}

export const workloadsProbe = (api: ApiServer): Probe<Omit<RunningPlugin, 'recorded'>> =>
  apiProbe('plugin-workloads', api, listWorkloads, (text) => ({
    files: text.match(/^\/.*/gm) ?? [],
    daemonSets: (text.match(/^.*\|.*/gm) ?? []).map(parseDaemonSet),
  }));

const printIpam = sh`k -n kube-system get configmap cilium-config --ignore-not-found -o 'jsonpath={.data.ipam}'`;

/** Reads the IPAM mode of the running Cilium. It is empty without Cilium. */
export const ciliumIpamProbe = (api: ApiServer): Probe<string> =>
  apiProbe('cilium-ipam', api, printIpam, (text) => text.trim());

/** Compares the vars with the cluster of a control-plane node. */
export async function checkPluginChange(
  via: HostHandle,
  api: ApiServer,
  desired: DesiredPlugin,
): Promise<readonly Diagnostic[]> {
  const [[workloads, records], ipam] = await awaitBoth(
    awaitBoth(via.read(workloadsProbe(api)), via.read(addonRecordsProbe)),
    desired.ipam === undefined ? Promise.resolve('') : via.read(ciliumIpamProbe(api)),
  );
  const recorded = addonPlugins.flatMap((plugin) => {
    const record = records.get(`${pluginAddonPrefix}${plugin}`);
    if (record === undefined) return [];
    const release = record.release && `${record.namespace}/${record.release}`;
    return [{ plugin, release, version: record.preset?.version }];
  });
  return [...findPluginChange({ ...workloads, recorded }, desired), ...checkIpam(ipam, desired)];
}

const describe = ({ plugin, release }: Pick<DesiredPlugin, 'plugin' | 'release'>): string =>
  plugin === 'chart' ? `the chart of the release ${release}` : plugin;

function findPluginChange(running: RunningPlugin, desired: DesiredPlugin): readonly Diagnostic[] {
  const other = findOtherPlugin(running, desired);
  if (other !== undefined) {
    return [
      {
        message: `the network plugin of a running cluster cannot change: it has ${other}, but the vars select ${describe(desired)}`,
        fix: 'restore the network vars; another plugin needs a new cluster, to which you move the applications and their data',
      },
    ];
  }
  const own = running.daemonSets.find(({ name }) => knownPlugins.get(name) === desired.plugin);
  return own === undefined
    ? []
    : [...checkNamespace(own, running, desired), ...checkBackend(own, desired), ...checkVersion(own, running, desired)];
}

function findOtherPlugin({ recorded, daemonSets, files }: RunningPlugin, desired: DesiredPlugin): string | undefined {
  const { plugin, release, manifest } = desired;
  // A preset and `chart` are the same plugin if they name the same release.
  const other = recorded.find((entry) => (release === undefined ? entry.plugin !== plugin : entry.release !== release));
  if (other !== undefined) return describe(other);
  if (recorded.length > 0 || daemonSets.some((entry) => entry.release === release)) return undefined;
  if (plugin === 'chart' && desired.adopt === true) return undefined;
  const names = daemonSets.flatMap(({ name }) => knownPlugins.get(name) ?? []);
  const [first] = names;
  if (first === undefined) {
    return manifest === undefined && files.includes(networkManifestPath) ? 'the plugin of network.manifest' : undefined;
  }
  if (manifest === undefined) return names.includes(plugin) ? undefined : first;
  const mentions = (name: string): boolean => (manifest.text ?? manifest.url ?? '').toLowerCase().includes(name);
  if (names.some(mentions)) return undefined;
  // The content at a URL is not known yet, so without other evidence it is taken to be the running plugin.
  const isOwnCalico = first === 'calico' && files.includes(calicoManifestPath) && !files.includes(networkManifestPath);
  return manifest.text !== undefined || isOwnCalico || [...knownPlugins.values()].some(mentions) ? first : undefined;
}

/** In another namespace, as an operator runs it, the plugin would be installed a second time. */
const checkNamespace = (
  { namespace }: DaemonSet,
  { recorded }: RunningPlugin,
  { plugin }: DesiredPlugin,
): readonly Diagnostic[] =>
  problemIf(recorded.length === 0 && namespace !== (plugin === 'flannel' ? flannelNamespace : 'kube-system'), {
    message: `another installer runs ${plugin} in the namespace ${namespace}, and konverge would install a second copy`,
    fix: 'set network.plugin: none, which leaves the plugin to that installer',
  });

const checkBackend = ({ backend: from }: DaemonSet, { plugin, backend: to }: DesiredPlugin): readonly Diagnostic[] =>
  problemIf(from !== '' && to !== undefined && from !== to, {
    message: `the backend of ${plugin} cannot change from ${from} to ${to} in a running cluster`,
    fix: `set network.${plugin}.backend: ${from}`,
  });

/** Pods lose their connectivity if the mode changes: "IP Address Management" in Cilium's manual. */
function checkIpam(from: string, { ipam: to }: DesiredPlugin): readonly Diagnostic[] {
  const pools = from === 'cluster-pool' ? ', and copy ipam.operator from the values of the release' : '';
  return problemIf(from !== '' && from !== to, {
    message: `the IPAM mode of cilium cannot change from ${from} to ${to} in a running cluster`,
    fix: `set network.cilium.values.ipam.mode: ${from}${pools}`,
  });
}

/** Compares the running version with the one that the run would install. */
function checkVersion(
  { image }: DaemonSet,
  { recorded }: RunningPlugin,
  desired: DesiredPlugin,
): readonly Diagnostic[] {
  const { plugin, version, keepsVersion } = desired;
  const running = /:v?(\d+\.\d+\.\d+)[^/]*$/.exec(image)?.[1];
  if (running === undefined) return [];
  if (keepsVersion !== true) return checkVersionStep(plugin, running, version);
  const kept = recorded.find((entry) => entry.plugin === plugin)?.version;
  if (kept !== undefined || running === version) return checkVersionStep(plugin, running, kept);
  return [
    {
      message: `the cluster has ${plugin} ${running} from another installer, and the default version, ${version}, would replace it`,
      fix: `set network.${plugin}.version: ${running}`,
    },
  ];
}

function checkVersionStep(plugin: string, running: string, version: string | undefined): readonly Diagnostic[] {
  const [major, minor] = running.split('.');
  const step = Number(version?.split('.')[1]) - Number(minor);
  return problemIf(Math.abs(step) > 1, {
    message: `${plugin} ${major}.${minor} cannot move to ${version}: it supports only steps of one minor version`,
    fix: `set network.${plugin}.version to a ${major}.${Number(minor) + Math.sign(step)} release first`,
  });
}
