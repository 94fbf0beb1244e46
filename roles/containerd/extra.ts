import type { Diagnostic } from '../../lib/index.ts';
import { getAtPath, problemIf } from '../../lib/internal.ts';
import {
  type ConfigVersion,
  configVersion,
  containerdRoot,
  dataRoot,
  fileVersion,
  findMovedSettings,
  plugins,
  registryFolder,
} from './config.ts';
import { isTable, type Table, tryParseToml } from './toml.ts';
import type { ContainerdVars } from './vars.ts';

type ExtraVars = Pick<ContainerdVars, 'extra' | 'root' | 'sandboxImage' | 'version'>;

/** A setting on which the kubelet, kubeadm or another role depends. `extra` may only repeat its `value`. */
interface Reserved {
  readonly path: readonly string[];
  readonly value?: unknown;
  readonly reason: string;
}

function reservedSettings(extra: Table, { version: containerd, sandboxImage }: ExtraVars): readonly Reserved[] {
  const [version, written] = [configVersion(containerd) ?? 2, fileVersion(containerd, extra)];
  const moved = findMovedSettings(extra);
  const cause = written === 3 && moved.length > 0 ? ` with ${moved.join(', ')}` : '';
  const images = ['plugins', plugins[version].images];
  const runtime = ['plugins', plugins[version].runtime];
  const sandbox = version === 2 ? ['sandbox_image'] : ['pinned_images', 'sandbox'];
  const logins = 'would keep passwords in a var that is not secret; use containerd.logins and containerd.registries';
  const installed = 'must stay /opt/cni/bin, where the plugins are installed';
  const runtimes = [[...runtime, 'containerd', 'runtimes', 'runc'], readDefaultRuntime(extra, version).path];
  return [
    { path: ['version'], value: BigInt(written), reason: `must be ${written} for this version of containerd${cause}` },
    { path: [...images, ...sandbox], value: sandboxImage, reason: 'follows from mirror and versions.pause' },
    { path: [...images, 'registry', 'config_path'], value: registryFolder, reason: `must stay ${registryFolder}` },
    // With config_path set, this makes containerd disable its CRI plugin at start.
    { path: [...images, 'registry', 'mirrors'], reason: 'conflicts with containerd.registries' },
    { path: [...images, 'registry', 'configs'], reason: logins },
    { path: [...images, 'registry', 'auths'], reason: logins },
    { path: [...runtime, 'cni', 'bin_dir'], value: '/opt/cni/bin', reason: installed },
    { path: [...runtime, 'cni', 'bin_dirs'], value: '/opt/cni/bin', reason: installed },
    {
      path: [...runtime, 'cni', 'conf_dir'],
      value: '/etc/cni/net.d',
      reason: 'must stay /etc/cni/net.d, where the network plugin writes its configuration',
    },
    ...[['grpc'], ['plugins', 'io.containerd.server.v1.grpc']].map((table) => ({
      path: [...table, 'address'],
      value: '/run/containerd/containerd.sock',
      reason: 'must stay /run/containerd/containerd.sock, which the kubelet, crictl and nerdctl use',
    })),
    ...[...new Map(runtimes.map((path) => [path.at(-1), path])).values()].map((path) => ({
      path: [...path, 'options', 'SystemdCgroup'],
      value: true,
      reason: 'must be true, because the kubelet uses the systemd cgroup driver',
    })),
  ];
}

/** Returns the name of the default runtime and the path of its table. */
export function readDefaultRuntime(
  extra: Table,
  version: ConfigVersion,
): { readonly name: string; readonly path: readonly string[] } {
  const table = ['plugins', plugins[version].runtime, 'containerd'];
  const value = getAtPath(extra, [...table, 'default_runtime_name']);
  const name = typeof value === 'string' ? value : 'runc';
  return { name, path: [...table, 'runtimes', name] };
}

/** Validates the TOML that is merged into config.toml. */
export function validateExtraToml(vars: ExtraVars, version: ConfigVersion): readonly Diagnostic[] {
  if (vars.extra === '') return [];
  const extra = tryParseToml(vars.extra);
  if (typeof extra === 'string') return [{ message: `extra is not valid TOML: ${extra}`, fix: 'correct that line' }];
  const runtime = readDefaultRuntime(extra, version);
  const isDefined = runtime.name === 'runc' || getAtPath(extra, [...runtime.path, 'runtime_type']) !== undefined;
  return [
    ...reservedSettings(extra, vars)
      .filter((setting) => isOverridden(extra, setting))
      .map(({ path, reason }) => ({
        message: `extra: ${path.slice(-2).join('.')} ${reason}`,
        fix: 'remove this setting',
      })),
    ...problemIf(!isDefined && extra['imports'] === undefined, {
      message: `extra: the default runtime ${runtime.name} is not defined`,
      fix: `add the table [plugins."${plugins[version].runtime}".containerd.runtimes.${runtime.name}] with a runtime_type, or name the file that has it in imports`,
    }),
    ...validateTopLevel(extra),
    ...validateDirectories(extra, vars),
  ];
}

/** A list that starts with the required value, as `bin_dirs` may, keeps it. A scalar in place of a parent table does not. */
function isOverridden(extra: Table, { path, value }: Reserved): boolean {
  const actual = getAtPath(extra, path);
  if (actual !== undefined) return value === undefined || [actual].flat()[0] !== value;
  const parents = path.slice(1).map((_, i) => getAtPath(extra, path.slice(0, i + 1)));
  return value !== undefined && parents.some((parent) => parent !== undefined && !isTable(parent));
}

/** From `Config` in containerd's cmd/containerd/server/config/config.go. containerd ignores any other key. */
const topLevelKeys = 'version root state temp plugin_dir disabled_plugins required_plugins oom_score imports'.split(
  ' ',
);

const validateTopLevel = (extra: Table): readonly Diagnostic[] => [
  ...Object.entries(extra)
    .filter(([key, value]) => !isTable(value) && !topLevelKeys.includes(key))
    .map(([key]) => ({
      message: `extra: ${key} is not a top-level key of config.toml, so it would have no effect`,
      fix: 'write it below the [table] that it belongs to',
    })),
  ...problemIf(
    [extra['disabled_plugins']].flat().some((id) => typeof id === 'string' && /(?:^|\.)cri(?:\.|$)/.test(id)),
    {
      message: 'extra sets disabled_plugins, but the kubelet needs the CRI plugin',
      fix: 'remove the CRI plugin from disabled_plugins',
    },
  ),
];

function validateDirectories({ root, state }: Table, vars: ExtraVars): readonly Diagnostic[] {
  const issue = dataRoot.optional().safeParse(root).error?.issues[0];
  if (issue !== undefined)
    return [{ message: `extra: root: ${issue.message}`, fix: 'use a dedicated directory, such as /data/containerd' }];
  return [
    ...problemIf(root !== undefined && containerdRoot({ extra: vars.extra }) !== containerdRoot(vars), {
      message: 'extra sets a root that differs from containerd.root',
      fix: 'remove root from extra',
    }),
    ...problemIf(state !== undefined && !(typeof state === 'string' && /^\/[\w./-]+$/.test(state)), {
      message: 'extra: state is not a valid absolute path',
      fix: 'use a directory that is cleared at boot, such as /run/containerd',
    }),
  ];
}
