import { posix } from 'node:path';
import { checkMirrorPaths } from '../../kube/containerd/registries.ts';
import { listReleasePlugins } from '../../kube/network/cni-plugins.ts';
import type { Problem } from '../../lib/index.ts';
import { getAtPath, hasUrlCredentials } from '../../lib/internal.ts';
import {
  configVersion,
  containerdRoot,
  listEndpoints,
  needsLoginsInConfig,
  plugins,
  type Registry,
  readToml,
  resolveRegistries,
  sliceCgroup,
  urlAddress,
} from '../../roles/containerd/internal.ts';
import {
  type Condition,
  type Feature,
  nodes,
  onEachHost,
  perControlPlane,
  perNode,
  unless,
  versionEffect,
} from '../core/feature.ts';
import { getKubeletSettings } from '../core/kubelet-settings.ts';
import { bundledRegistries } from '../core/mirrors.ts';
import { at, note } from '../core/problems.ts';
import { asNote, each, imageTag, matching, oneOf, type Rule } from '../core/rules.ts';
import { takeOverVars, undoDroppedVars } from '../core/settings.ts';
import { artifactSources, buildHelmVars, pauseImage } from '../core/sources.ts';
import type { ClusterHost } from '../core/topology.ts';
import { toList, toText } from '../core/values.ts';
import type { ClusterVars } from '../vars.ts';
import { hashCertificates } from './host/index.ts';
import { buildProxyVars } from './proxy.ts';

/** Builds the vars of the role containerd, except for its download. */
export const buildContainerdSettings = (vars: ClusterVars) => ({
  ...vars.containerd,
  registries: { ...bundledRegistries(vars), ...vars.containerd.registries },
  proxy: buildProxyVars(vars),
  trustedCAsChecksum: hashCertificates(vars.trustedCAs),
  version: vars.versions.containerd,
  sandboxImage: pauseImage(vars),
});

/** By default, an installed BuildKit is not restarted only to give it containerd's settings. */
function buildBuildkitSettings(vars: ClusterVars) {
  const { useContainerdSettings, enabled = false, ...settings } = vars.buildkit;
  const { proxy, registries } = buildContainerdSettings(vars);
  const hasAny = proxy !== undefined || Object.keys(registries).length > 0;
  const isUsed = enabled && hasAny && useContainerdSettings !== false;
  return {
    enabled,
    ...settings,
    // Without the var, a project's own play may have installed it.
    ...(vars.buildkit.enabled === false && { stop: true }),
    // A BuildKit that was installed earlier may still use the proxy.
    ...(!enabled && proxy !== undefined && { proxy }),
    ...(isUsed && { proxy, registries, keepDirectPulls: useContainerdSettings === undefined }),
  };
}

/** The vars builders of the roles that install binaries and images. */
export const runtimeRoleVars = {
  runc: ({ vars }: ClusterHost) => ({ ...takeOverVars(vars), source: artifactSources('runc', vars) }),
  containerd: ({ vars }: ClusterHost) => ({
    ...buildContainerdSettings(vars),
    ...undoDroppedVars(vars),
    ...takeOverVars(vars),
    source: artifactSources('containerd', vars),
  }),
  crictl: ({ vars }: ClusterHost) => ({
    ...vars.crictl,
    ...takeOverVars(vars),
    source: artifactSources('crictl', vars),
  }),
  nerdctl: ({ vars }: ClusterHost) => ({
    ...vars.nerdctl,
    ...takeOverVars(vars),
    source: vars.nerdctl.enabled ? artifactSources('nerdctl', vars) : {},
  }),
  buildkit: ({ vars }: ClusterHost) => ({
    ...buildBuildkitSettings(vars),
    ...undoDroppedVars(vars),
    version: vars.versions.buildkit,
    ...takeOverVars(vars),
    source: vars.buildkit.enabled === true ? artifactSources('buildkit', vars) : {},
  }),
  helm: ({ vars }: ClusterHost) => buildHelmVars(vars),
  cniPlugins: ({ vars }: ClusterHost) => ({
    ...vars.cniPlugins,
    version: vars.versions.cniPlugins,
    ...takeOverVars(vars),
    source: artifactSources('cniPlugins', vars),
  }),
};

/** Whether the vars ask for the program `helm` on the control-plane nodes. */
export const usesHelm = ({ vars }: { readonly vars: Pick<ClusterVars, 'helm'> }): boolean => vars.helm.enabled;

/** Checks containerd's data root, plugin tables and mirror paths, and where the passwords of registries and mirrors are sent. */
function checkContainerd(vars: ClusterVars): readonly Problem[] {
  const registries = resolveRegistries(vars.containerd);
  const notes = [
    ...registries.flatMap((registry) => checkSharedLogin(registry, vars.versions.containerd)),
    ...registries.flatMap(checkPlainHttp),
    ...Object.entries(vars.containerd.registries).flatMap(([name, registry]) =>
      checkMirrorPaths(registry).map((problem) => ({
        ...problem,
        path: ['containerd', 'registries', name, 'mirrors'],
      })),
    ),
    ...findPlainHttpUrls(vars.mirror, ['mirror']),
    ...findPlainHttpUrls(vars.kubernetesKeyUrl, ['kubernetesKeyUrl']),
    ...findPlainHttpUrls(vars.network.manifest?.url, ['network', 'manifest', 'url']),
    ...findPlainHttpUrls(vars.proxy, ['proxy']),
    ...checkPluginTables(vars),
  ];
  const unique = new Map(notes.map((problem) => [JSON.stringify(problem), problem]));
  return [...checkRoot(vars), ...[...unique.values()].map((problem): Problem => ({ ...problem, severity: 'note' }))];
}

/** A reset empties etcd's directory, and containerd's would receive its owner and mode. */
function checkRoot({ containerd, etcd }: ClusterVars): readonly Problem[] {
  const root = containerdRoot(containerd);
  if (!`${root}/`.startsWith(`${posix.resolve(etcd.dataDir)}/`)) return [];
  const path = ['containerd', containerd.root === undefined ? 'extra' : 'root'];
  return [{ path, message: `${root} is in etcd.dataDir, which a reset empties`, fix: 'use separate directories' }];
}

function checkSharedLogin(registry: Registry, containerd: string): readonly Problem[] {
  const endpoints = listEndpoints(registry).filter(({ login }) => login?.isShared === true);
  const addresses = [...new Set(endpoints.map(({ url }) => urlAddress(url)))];
  const effects = [
    ...(addresses.length > 1 ? [`is sent to each of ${addresses.join(', ')}`] : []),
    ...(needsLoginsInConfig(containerd)
      ? [`does not work on containerd ${containerd} with registries that issue tokens, such as Docker Hub and Harbor`]
      : []),
  ];
  const login = endpoints[0]?.login;
  if (login === undefined || effects.length === 0) return [];
  const fix = 'move user and password to containerd.logins.HOST, where HOST is the address that they belong to';
  return [{ path: ['containerd', ...login.path], message: effects.join(', and '), fix }];
}

const plainHttp = (path: readonly string[], url: string): Problem => ({
  path,
  message: `the password is sent unencrypted to http://${urlAddress(url)}`,
  fix: 'use https:// if the server supports it, and add its CA certificate to trustedCAs',
});

const isPlainHttp = (url: string): boolean => /^http:/i.test(url);

const checkPlainHttp = (registry: Registry): readonly Problem[] =>
  listEndpoints(registry).flatMap(({ url, login }) =>
    login !== undefined && isPlainHttp(url) ? [plainHttp(['containerd', ...login.path], url)] : [],
  );

function findPlainHttpUrls(value: unknown, path: readonly string[]): readonly Problem[] {
  if (typeof value === 'string') return isPlainHttp(value) && hasUrlCredentials(value) ? [plainHttp(path, value)] : [];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, child]) => findPlainHttpUrls(child, [...path, key]));
}

/** containerd 2 split the CRI plugin, and each version silently ignores the tables of the other. */
function checkPluginTables({ containerd, versions }: ClusterVars): readonly Problem[] {
  const version = configVersion(versions.containerd) ?? 2;
  const ignored =
    version === 2
      ? Object.values(plugins[3]).map((id) => [id])
      : ['containerd', 'cni', 'registry', 'sandbox_image'].map((key) => [plugins[2].runtime, key]);
  const extra = readToml(containerd.extra);
  const current = [...new Set(Object.values(plugins[version]))].map((id) => `[plugins."${id}"]`).join(' or ');
  return ignored
    .filter((path) => getAtPath(extra, ['plugins', ...path]) !== undefined)
    .map(([id, ...keys]) => ({
      path: ['containerd', 'extra'],
      message: `containerd ${versions.containerd} ignores ${[`plugins."${id}"`, ...keys].join('.')}`,
      fix: `move these settings to ${current}`,
    }));
}

// The grammar of references in github.com/distribution/reference. A first part with a dot or a port is the registry.
const imagePath = /^(?:[^/.:]*[.:][^/]*\/)?[a-z0-9]+(?:(?:[._/]|__|-+)[a-z0-9]+)*$/;

const image: Rule = (value) => {
  const [, name = '', rest = ''] = /^([^@]*):([^:@]*(?:@.*)?)$/.exec(toText(value)) ?? [];
  return (
    matching(imagePath, 'an image name', 'use lower-case letters and digits, separated by . _ - or /')(name) ??
    imageTag(rest)
  );
};

/** An archive with its own checksum may be a different build, with other plugins. */
function checkCniPluginNames({ cniPlugins, versions, checksums }: ClusterVars): readonly Problem[] {
  const rule = oneOf(
    listReleasePlugins(versions.cniPlugins).join(' '),
    `in release ${versions.cniPlugins} of the CNI plugins`,
  );
  const isCustom = `cni-plugins-${versions.cniPlugins}` in checksums;
  return (cniPlugins.plugins ?? []).flatMap((name, index) =>
    at(['cniPlugins', 'plugins', index], (isCustom ? asNote(rule) : rule)(name)),
  );
}

const withTool = (name: 'nerdctl' | 'buildkit'): Condition =>
  unless((vars) => vars[name].enabled === true, `while ${name} is disabled`, `remove it, or set ${name}.enabled: true`);

const checkInsecureRegistries = ({ containerd }: ClusterVars): readonly Problem[] =>
  Object.entries(containerd.registries).flatMap(([registry, { skipVerify }]) => {
    const message = 'without TLS verification, a man in the middle can replace images';
    const fix = 'remove it and add the CA certificate of the registry to trustedCAs';
    return at(['containerd', 'registries', registry, 'skipVerify'], skipVerify && note(message, fix));
  });

function checkOpenFiles({ containerd: { openFiles } }: ClusterVars): readonly Problem[] {
  const message = `a limit of ${openFiles} open files is too low for databases and proxies`;
  return at(
    ['containerd', 'openFiles'],
    openFiles < 65_536 && note(message, 'remove it to use the default of 1048576'),
  );
}

/** The kubelet does not create the cgroups whose limits it enforces, and exits if one is missing. */
function checkReservedCgroups({ kubeadm, containerd: { slice = 'system.slice' } }: ClusterVars): readonly Problem[] {
  const { get, pathOf } = getKubeletSettings(kubeadm);
  const enforced = toList(get('enforceNodeAllocatable') ?? []).map(toText);
  return ['kube', 'system'].flatMap((owner) => {
    const field = `${owner}ReservedCgroup`;
    const name = posix.basename(toText(get(field) ?? '')).replace(/(?:\.slice)?$/, '.slice');
    const exists = ['.slice', 'system.slice', ...sliceCgroup(slice).split('/')].includes(name);
    const problem = note(
      `the kubelet does not start unless ${name} exists, also after a boot and on a new node`,
      `set containerd.slice: ${name}, unless a unit of your own creates it`,
    );
    return at(pathOf(field), !exists && enforced.some((entry) => entry.startsWith(`${owner}-reserved`)) && problem);
  });
}

export const runtimeFeature: Feature = {
  effects: {
    ...each('versions.pause containerd crictl cniPlugins images nerdctl buildkit', perNode),
    ...each('versions.helm helm', perControlPlane),
    ...versionEffect('containerd', perNode),
    ...versionEffect('runc', perNode),
    ...versionEffect('cniPlugins', perNode),
    ...versionEffect('crictl', perNode),
    ...versionEffect('nerdctl', { scope: nodes, unused: withTool('nerdctl') }),
    ...versionEffect('buildkit', { scope: nodes, unused: withTool('buildkit') }),
    'nerdctl.namespace': { scope: nodes, unused: withTool('nerdctl') },
    'buildkit.useContainerdSettings': { scope: nodes, unused: withTool('buildkit') },
    'buildkit.namespace': { scope: nodes, unused: withTool('buildkit') },
  },
  rules: { 'images.extra': image },
  checks: [
    onEachHost(checkContainerd),
    onEachHost(checkInsecureRegistries),
    onEachHost(checkOpenFiles),
    onEachHost(checkReservedCgroups, nodes),
  ],
  generalChecks: [onEachHost(checkCniPluginNames)],
};
