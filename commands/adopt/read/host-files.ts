// Finds the settings that need a file or program which konverge does not install. A new node must not inherit them.

import { type Found, unmanaged } from '../findings.ts';

/** Keeps the settings out of the group vars. */
export const onlyOnThisHost = (found: readonly Found[]): readonly Found[] =>
  found.map((item) => (item.kind === 'setting' ? { ...item, isLocal: true } : item));

export const noteHostFiles = (name: string, needed: readonly string[]): readonly Found[] =>
  unmanaged(
    `${name} is in host_vars, because it needs ${[...new Set(needed)].join(', ')}; to give it to a new node, install that there first`,
  );

const listPaths = (value: unknown): readonly string[] =>
  [value].flat().filter((item): item is string => typeof item === 'string' && item.startsWith('/'));

/** These name a cgroup, or a path that the kubelet creates. */
const createdByKubelet = /cgroup|^(?:root-dir|lock-file|volume-?plugin-?dir|podLogsDir)$/i;

const standardResolvers = ['/etc/resolv.conf', '/run/systemd/resolve/resolv.conf', '/dev/null'];

/** Lists the files that a field or flag of the kubelet needs. */
export const listKubeletFiles = (key: string, value: unknown): readonly string[] =>
  createdByKubelet.test(key) ? [] : listPaths(value).filter((path) => !standardResolvers.includes(path));

/** These name a path that containerd creates, or may find empty. */
const createdByRuntime =
  /^(?:state|temp|cgroup\.path|(?:grpc|ttrpc|debug)\.address)$|\.(?:root_path|Root|bin_dirs?|conf_dir|cdi_spec_dirs|socket_path|plugin_path|plugin_config_path)$/;

/** Lists the files and programs that a setting in containerd's config.toml needs. */
export function listRuntimeFiles(path: readonly string[], value: unknown): readonly string[] {
  const runtime = path.at(-1) === 'default_runtime_name' ? value : /\.runtimes\.([^.]+)\./.exec(path.join('.'))?.[1];
  if (typeof runtime === 'string' && runtime !== 'runc') return [`the runtime ${runtime}`];
  if (path[0] === 'proxy_plugins') return [`the plugin ${path[1]}`];
  if (path.at(-1) === 'snapshotter' && !['overlayfs', 'native', ''].includes(String(value)))
    return [`the plugin ${String(value)}`];
  return createdByRuntime.test(path.join('.')) ? [] : listPaths(value);
}
