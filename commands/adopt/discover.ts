// `konverge init --from`: turns a running cluster into hosts, groups and vars files.

import { adminConf } from '../../kube/paths.ts';
import { refused } from '../../lib/index.ts';
import { abbreviateNames, groupBy, isDualStack, omitUndefined } from '../../lib/internal.ts';
import { controlPlaneTaint } from '../../roles/node-metadata/internal.ts';
import type { DiscoveredCluster, Discovery } from '../init/cluster-files.ts';
import { hasOwnAddress, nestVars, placeVars } from '../init/place-vars.ts';
import { compareWithDiscovery } from './compare/index.ts';
import { type Found, listSettings, type Setting } from './findings.ts';
import { type ApiState, clusterObjectsProbe, findInternalIp } from './read/api.ts';
import { listExternalEtcd, runsApiServer, type SurveyedHost } from './read/cluster.ts';
import { createHostReader, type Inspection, type ReadHost } from './read/index.ts';
import { type Survey, surveyProbe } from './read/survey.ts';

/** Reads the Nodes and the members of an external etcd. */
async function surveyHosts(api: ApiState, from: Survey, read: ReadHost): Promise<readonly SurveyedHost[]> {
  const names = new Map(api.nodes.map((node) => [findInternalIp(node) ?? node.metadata.name, node.metadata.name]));
  const addresses = new Set([...names.keys(), ...listExternalEtcd(from)]);
  return Promise.all(
    [...addresses].map(async (address) => {
      const survey = await read(address, surveyProbe);
      return { name: names.get(address) ?? survey.text('hostname'), address, survey };
    }),
  );
}

type Groups = Readonly<Record<'controlPlane' | 'workers' | 'etcd', readonly string[]>>;

/** Returns the hosts that must agree on a var for it to be shared. A new Node should not inherit labels and taints. */
function listAffected(name: string, { controlPlane, workers, etcd }: Groups): readonly string[] {
  if (name === 'etcd.certificateDays') return [...controlPlane, ...etcd];
  // The host '' stands for a future one and agrees with none, so that a control-plane node's pod is never in all.yaml.
  if (name.startsWith('staticPods.')) return [...controlPlane, ...workers, ''];
  if (name.startsWith('etcd.')) return etcd.length > 0 ? etcd : controlPlane;
  if (/^(?:kubeadm\.kubelet|containerd\.|crictl\.|versions\.(?:containerd|runc))/.test(name))
    return [...controlPlane, ...workers];
  if (/^(?:kubeadm|componentFiles|security|certificates)\./.test(name)) return controlPlane;
  return name.startsWith('node.') ? [] : [...controlPlane, ...workers, ...etcd];
}

type ListAddresses = (host: string) => readonly string[];

/** Not every setting of the cluster becomes a var, and `site` would take the others for manual edits. */
const keepsEdits: Setting = { kind: 'setting', path: ['kubeadm', 'repairDrift'], value: false, isRequired: false };

/** Returns the vars files, and a note about each var that a new node does not inherit because of an address. */
function buildVarsFiles(
  found: ReadonlyMap<string, readonly Found[]>,
  groups: Groups,
  listAddresses: ListAddresses,
): Pick<DiscoveredCluster, 'vars' | 'notes'> {
  const settings = new Map([...found].map(([name, list]) => [name, listSettings(list)]));
  const { controlPlane, workers } = groups;
  const shared = new Map([...settings].map(([name, list]) => [name, list.filter(({ isLocal }) => isLocal !== true)]));
  const placed = placeVars(
    shared,
    { 'control-plane': controlPlane, workers },
    (name) => listAffected(name, groups),
    listAddresses,
  );
  const byGroup = new Map(placed.groups).set('all', [...(placed.groups.get('all') ?? []), keepsEdits]);
  const files = [
    ...[...byGroup].map(([name, list]) => [`group_vars/${name}.yaml`, list] as const),
    ...[...settings].map(
      ([name, list]) =>
        [
          `host_vars/${name}.yaml`,
          [...(placed.hosts.get(name) ?? []), ...list.filter(({ path, isLocal }) => isLocal ?? path[0] === 'node')],
        ] as const,
    ),
  ];
  const withAddress = [...placed.hosts].flatMap(([host, list]) =>
    list.filter((setting) => hasOwnAddress(setting, listAddresses(host))),
  );
  const hostPods = files
    .flatMap(([path, list]) => (path.startsWith('host_vars/') ? list : []))
    .filter(({ path }) => path[0] === 'staticPods');
  return {
    vars: new Map(files.flatMap(([path, list]) => (list.length === 0 ? [] : [[path, nestVars(list)]]))),
    notes: [
      ...listNames(withAddress).map(
        (name) => `  ${name} is in host_vars, because it has the host's address; set it for each new node too`,
      ),
      ...listNames(hostPods).map(
        (name) => `  ${name} is in host_vars, because it is specific to its host; set it for each new node too`,
      ),
    ],
  };
}

const listNames = (settings: readonly Setting[]): readonly string[] => [
  ...new Set(settings.map(({ path }) => path.join('.'))),
];

function describePins(found: ReadonlyMap<string, readonly Found[]>): readonly string[] {
  const pins = listNames(listSettings([...found.values()].flat())).filter((name) =>
    /^(?:versions\.(?!kubernetes$)|kubeadm\.etcdImage$)/.test(name),
  );
  if (pins.length === 0) return [];
  return [
    `  these vars pin what runs now, so upgrade does not update it: ${pins.join(', ')}; after the adoption, remove each that is older than its default, which site notes`,
  ];
}

/** Formats each finding once, with its hosts. */
function formatFound(found: ReadonlyMap<string, readonly Found[]>, kind: 'obstacle' | 'unmanaged'): readonly string[] {
  const all = [...found].flatMap(([host, list]) =>
    list.flatMap((item) => (item.kind === kind && !('appliesTo' in item) ? { host, ...item } : [])),
  );
  return [...groupBy(all, ({ message }) => message)].map(([message, list]) => {
    const hosts = abbreviateNames([...new Set(list.map(({ host }) => host))]);
    return `  ${message} (${hosts})${list[0].kind === 'obstacle' ? `\n      fix: ${list[0].fix}` : ''}`;
  });
}

export async function discoverCluster({ from, read, podSubnet }: Discovery): Promise<DiscoveredCluster> {
  const [survey, api] = [await read(from, surveyProbe), await read(from, clusterObjectsProbe)];
  if (api === undefined || !runsApiServer({ survey }))
    throw refused(`${from} is not a control-plane node of kubeadm or Kubespray`, {
      fix: `pass a host that has ${adminConf}`,
    });
  const hosts = await surveyHosts(api, survey, read);
  const nodes = new Map(api.nodes.map((node) => [node.metadata.name, node]));
  const addresses = new Map(hosts.map(({ name, address }) => [name, address]));
  const inspection: Inspection = {
    api,
    hosts,
    podSubnet,
    read: (name, probe) => read(addresses.get(name) ?? name, probe),
  };
  const readHost = createHostReader(inspection);
  async function inspect(host: SurveyedHost): Promise<readonly [string, readonly Found[]]> {
    const own = await readHost(host);
    return [host.name, [...own, ...(await compareWithDiscovery(inspection, host, own))]];
  }
  const found = new Map(await Promise.all(hosts.map(inspect)));
  const select = (test: (host: SurveyedHost) => boolean): readonly string[] =>
    hosts.filter(test).map(({ name }) => name);
  const groups = {
    controlPlane: select(runsApiServer),
    workers: select(
      (host) =>
        nodes.get(host.name)?.spec.taints.some(({ key }) => key === controlPlaneTaint.key && runsApiServer(host)) ===
        false,
    ),
    etcd: select(({ address }) => listExternalEtcd(survey).includes(address)),
  };
  const { etcd, ...nodeGroups } = groups;
  const files = buildVarsFiles(found, groups, (name) => {
    const node = nodes.get(name);
    return [addresses.get(name), node && findInternalIp(node, 'IPv6')].flatMap((address) => address ?? []);
  });
  return {
    hosts: hosts.map(({ name, address }) => {
      const node = isDualStack(api.stored.networking.serviceSubnet) ? nodes.get(name) : undefined;
      return { name, address, ...omitUndefined({ ipv6Address: node && findInternalIp(node, 'IPv6') }) };
    }),
    groups: etcd.length > 0 ? groups : nodeGroups,
    vars: files.vars,
    obstacles: formatFound(found, 'obstacle'),
    notes: [
      "  the network plugin, the add-ons, the Corefile and kube-proxy's other settings stay as they are, outside the vars",
      ...formatFound(found, 'unmanaged'),
      ...files.notes,
      ...describePins(found),
    ],
  };
}
