import { parse, TomlError } from 'smol-toml';
import type { Diagnostic } from '../../lib/index.ts';
import { type ConfigVersion, managedTableHeaders, plugins } from './config.ts';

/** Settings that `extra` must not override, because the kubelet, kubeadm or other roles depend on their values. */
function reservedSettings(version: ConfigVersion): readonly (readonly [keyPath: readonly string[], reason: string])[] {
  const images = ['plugins', plugins[version].images];
  const runtime = ['plugins', plugins[version].runtime];
  const registries = 'conflicts with containerd.registries';
  return [
    // With config_path set, these make containerd disable its CRI plugin at start.
    [[...images, 'registry', 'mirrors'], registries],
    [[...images, 'registry', 'configs'], registries],
    [[...images, 'registry', 'auths'], registries],
    [[...runtime, 'cni', 'bin_dir'], 'must stay /opt/cni/bin, where the plugins are installed'],
    [[...runtime, 'cni', 'bin_dirs'], 'must stay /opt/cni/bin, where the plugins are installed'],
    [[...runtime, 'cni', 'conf_dir'], 'must stay /etc/cni/net.d, where the network plugin writes its configuration'],
    [['grpc', 'address'], 'must stay /run/containerd/containerd.sock, which the kubelet, crictl and nerdctl use'],
  ];
}

/**
 * Validates TOML that is appended to config.toml. A key without its own table header would join the preceding table,
 * where containerd silently ignores it. A duplicate table prevents containerd from starting.
 */
export function validateExtraToml(extra: string, version: ConfigVersion): readonly Diagnostic[] {
  const tables = tryParse(extra);
  if (typeof tables === 'string') return [{ message: `extra is not valid TOML: ${tables}`, fix: 'correct that line' }];
  const first = extra.split('\n').find((line) => /^\s*[^\s#]/.test(line));
  if (first !== undefined && !/^\s*\[/.test(first)) {
    if (Object.hasOwn(tables, 'disabled_plugins')) {
      const message = 'extra sets disabled_plugins, but the kubelet needs the CRI plugin';
      return [{ message, fix: 'remove disabled_plugins; unused plugins are harmless' }];
    }
    const message = `extra: '${first.trim()}' has no table header, so it would have no effect`;
    return [{ message, fix: 'start extra with the [table] that the key belongs to' }];
  }
  const overridden = reservedSettings(version).filter(([keyPath]) => hasKeyPath(tables, keyPath));
  if (overridden.length > 0)
    return overridden.map(([keyPath, reason]) => ({
      message: `extra: ${keyPath.slice(-2).join('.')} ${reason}`,
      fix: 'remove this setting',
    }));
  // Parse it after the role's own tables, so that duplicates are found however they are quoted.
  const combined = tryParse(`${managedTableHeaders(version)}\n${extra}`);
  if (typeof combined !== 'string') return [];
  const message = `extra repeats a table that config.toml already defines: ${combined}`;
  return [{ message, fix: 'remove that table from extra: TOML allows each table only once' }];
}

/** Returns the parsed tables, or the error message if the text is not valid TOML. */
function tryParse(text: string): object | string {
  try {
    return parse(text);
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const [summary = ''] = error.message.replace(/^Invalid TOML document: /, '').split('\n');
    const line = text.split('\n')[error.line - 1]?.trim() ?? '';
    return `${summary}: ${line}`;
  }
}

function hasKeyPath(tree: unknown, [key, ...rest]: readonly string[]): boolean {
  if (key === undefined) return true;
  if (typeof tree !== 'object' || tree === null) return false;
  return Object.entries(tree).some(([name, child]) => name === key && hasKeyPath(child, rest));
}
