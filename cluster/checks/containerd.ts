import type { HostView, Problem } from '../../lib/index.ts';
import { getAtPath, hasUrlCredentials } from '../../lib/internal.ts';
import { configVersion, containerdRoot, plugins } from '../../roles/containerd/config.ts';
import { needsLoginsInConfig } from '../../roles/containerd/config-file.ts';
import { listEndpoints, type Registry, resolveRegistries, urlAddress } from '../../roles/containerd/registries.ts';
import { readToml } from '../../roles/containerd/toml.ts';
import type { ClusterVars } from '../schema/index.ts';

type Finding = Omit<Problem, 'host'>;

/** Checks containerd's data root and plugin tables, and where the passwords of registries and mirrors are sent. */
export function checkContainerd(hosts: readonly HostView<ClusterVars>[]): readonly Problem[] {
  // Hosts with identical vars share one object.
  const findings = new Map([...new Set(hosts.map(({ vars }) => vars))].map((vars) => [vars, checkVars(vars)]));
  return hosts.flatMap(({ name, vars }) => (findings.get(vars) ?? []).map((finding) => ({ ...finding, host: name })));
}

function checkVars(vars: ClusterVars): readonly Finding[] {
  const registries = resolveRegistries(vars.containerd);
  const notes = [
    ...registries.flatMap((registry) => checkSharedLogin(registry, vars.versions.containerd)),
    ...registries.flatMap(checkPlainHttp),
    ...findPlainHttpUrls(vars.mirror, ['mirror']),
    ...findPlainHttpUrls(vars.kubernetesKeyUrl, ['kubernetesKeyUrl']),
    ...findPlainHttpUrls(vars.network.manifest?.url, ['network', 'manifest', 'url']),
    ...findPlainHttpUrls(vars.proxy, ['proxy']),
    ...checkPluginTables(vars),
  ];
  const unique = new Map(notes.map((note) => [JSON.stringify(note), note]));
  return [...checkRoot(vars), ...[...unique.values()].map((note): Finding => ({ ...note, severity: 'note' }))];
}

/** A reset empties etcd's directory, and containerd's would receive its owner and mode. */
function checkRoot({ containerd, etcd }: ClusterVars): readonly Finding[] {
  const root = containerdRoot(containerd);
  if (!`${root}/`.startsWith(`${etcd.dataDir.replace(/\/+$/, '')}/`)) return [];
  const path = ['containerd', containerd.root === undefined ? 'extra' : 'root'];
  return [{ path, message: `${root} is in etcd.dataDir, which a reset empties`, fix: 'use separate directories' }];
}

function checkSharedLogin(registry: Registry, containerd: string): readonly Finding[] {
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

const plainHttp = (path: readonly string[], url: string): Finding => ({
  path,
  message: `the password is sent unencrypted to http://${urlAddress(url)}`,
  fix: 'use https:// if the server supports it, and add its CA certificate to trustedCAs',
});

const isPlainHttp = (url: string): boolean => /^http:/i.test(url);

const checkPlainHttp = (registry: Registry): readonly Finding[] =>
  listEndpoints(registry).flatMap(({ url, login }) =>
    login !== undefined && isPlainHttp(url) ? [plainHttp(['containerd', ...login.path], url)] : [],
  );

function findPlainHttpUrls(value: unknown, path: readonly string[]): readonly Finding[] {
  if (typeof value === 'string') return isPlainHttp(value) && hasUrlCredentials(value) ? [plainHttp(path, value)] : [];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, child]) => findPlainHttpUrls(child, [...path, key]));
}

/** containerd 2 split the CRI plugin, and each version silently ignores the tables of the other. */
function checkPluginTables({ containerd, versions }: ClusterVars): readonly Finding[] {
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
