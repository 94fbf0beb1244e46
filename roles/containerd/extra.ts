import { parse, TomlError } from 'smol-toml';
import type { Diagnostic } from '../../lib/index.ts';
import { type ConfigVersion, managedTableHeaders, plugins } from './config.ts';

/** Settings that the kubelet, kubeadm and other roles know the value of, by their way through the tables. */
const relied = (version: ConfigVersion): readonly (readonly [way: readonly string[], why: string])[] => {
  const [images, runtime] = [
    ['plugins', plugins[version].images],
    ['plugins', plugins[version].runtime],
  ];
  const registries = 'contradicts the registries of these vars';
  return [
    // With config_path set, these make containerd disable its CRI plugin at start.
    [[...images, 'registry', 'mirrors'], registries],
    [[...images, 'registry', 'configs'], registries],
    [[...images, 'registry', 'auths'], registries],
    [[...runtime, 'cni', 'bin_dir'], 'is /opt/cni/bin: plugins are installed there'],
    [[...runtime, 'cni', 'bin_dirs'], 'is /opt/cni/bin: plugins are installed there'],
    [[...runtime, 'cni', 'conf_dir'], 'is /etc/cni/net.d: the network plugin writes there'],
    [['grpc', 'address'], 'is /run/containerd/containerd.sock: the kubelet, crictl and nerdctl ask there'],
  ];
};

/**
 * What is wrong with TOML that is to stand at the end of config.toml. There a key without a table of its own would belong to
 * the table before it, where containerd ignores it without a word, and a table that occurs twice keeps it from starting.
 */
export function validateExtraToml(extra: string, version: ConfigVersion): readonly Diagnostic[] {
  const alone = parsed(extra);
  if (typeof alone === 'string') return [{ message: `extra is no TOML: ${alone}`, fix: 'correct that line' }];
  const first = extra.split('\n').find((row) => /^\s*[^\s#]/.test(row));
  if (first !== undefined && !/^\s*\[/.test(first)) {
    return Object.hasOwn(alone, 'disabled_plugins')
      ? [
          {
            message: 'extra turns plugins off, and the kubelet needs the CRI plugin',
            fix: 'leave disabled_plugins out: the others do no harm',
          },
        ]
      : [
          {
            message: `extra: '${first.trim()}' would belong to the table before it, and have no effect`,
            fix: 'begin with the [table] that it belongs to',
          },
        ];
  }
  const wrong = relied(version).filter(([way]) => has(alone, way));
  if (wrong.length > 0)
    return wrong.map(([way, why]) => ({ message: `extra: ${way.slice(-2).join('.')} ${why}`, fix: 'leave it out' }));
  // As it will stand there: behind the tables of the role, however theirs and these are spelt.
  const whole = parsed(`${managedTableHeaders(version)}\n${extra}`);
  if (typeof whole !== 'string') return [];
  return [
    {
      message: `extra and config.toml have a table in common: ${whole}`,
      fix: 'leave out what is there already: TOML allows each table once',
    },
  ];
}

/** The tables, or what is wrong with the text. */
function parsed(text: string): object | string {
  try {
    return parse(text);
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const [what = ''] = error.message.replace(/^Invalid TOML document: /, '').split('\n');
    const line = text.split('\n')[error.line - 1]?.trim() ?? '';
    return `${what}: ${line}`;
  }
}

function has(tree: unknown, [key, ...rest]: readonly string[]): boolean {
  if (key === undefined) return true;
  if (typeof tree !== 'object' || tree === null) return false;
  return Object.entries(tree).some(([name, below]) => name === key && has(below, rest));
}
