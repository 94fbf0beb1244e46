import {
  type ConfigVersion,
  configVersion,
  fileVersion,
  plugins,
  registryFolder,
} from '../../kube/containerd/config.ts';
import { containerdRoot, defaultContainerdRoot } from '../../kube/containerd/data-root.ts';
import { formatToml, mergeTables, readToml, type Table, tableWith, tryParseToml } from '../../kube/containerd/toml.ts';
import { type Context, reveal, type Secret } from '../../lib/index.ts';
import { composedSecret, getAtPath, isAtLeast } from '../../lib/internal.ts';
import { runcPath } from '../runc/index.ts';
import { readDefaultRuntime } from './extra.ts';
import { listAddressLogins, type Registry } from './registries.ts';
import type { ContainerdVars } from './vars.ts';

/** Before 2.1, containerd takes the login for a token service only from config.toml. That table ends with 2.3. */
export const needsLoginsInConfig = (containerd: string): boolean => !isAtLeast(containerd, '2.1.0');

/** Returns the content of config.toml: the role's settings, merged with `extra`, the data root and the logins. */
export function renderConfig(
  { template }: Context,
  vars: ContainerdVars,
  registries: readonly Registry[],
): { readonly content: string | Secret<string>; readonly mode?: number } {
  const version = configVersion(vars.version) ?? 2;
  const { sandboxImage, restrictOomScoreAdj } = vars;
  const extra = readToml(vars.extra);
  const values = { sandboxImage, restrictOomScoreAdj, registryFolder, runcPath };
  const base = template(`config-v${version}.toml.ejs`, { ...values, version: fileVersion(vars.version, extra) });
  const logins = needsLoginsInConfig(vars.version) ? loginTables(registries, version) : [];
  const root = containerdRoot(vars);
  const derived = [
    ...(root === defaultContainerdRoot ? [] : [{ root }]),
    ...cgroupDriverTables(extra, version),
    ...logins,
  ];
  const appended = derived.length === 0 ? tryAppend(base, vars.extra.trimEnd()) : undefined;
  if (appended !== undefined) return { content: appended };
  const [header] = base.split('\n');
  const merged = `${header}\n${formatToml([extra, ...derived].reduce(mergeTables, readToml(base)))}`;
  return logins.length === 0 ? { content: merged } : { content: composedSecret(merged), mode: 0o600 };
}

/** Appends `extra` as it is written, with its comments, if that has the same result as merging it. */
function tryAppend(base: string, extra: string): string | undefined {
  if (extra === '') return base;
  const firstLine = extra.split('\n').find((line) => /^\s*[^\s#]/.test(line));
  // A key before the first header would join the last table of `base`.
  if (firstLine !== undefined && !/^\s*\[/.test(firstLine)) return undefined;
  const text = `${base}\n${extra}\n`;
  return typeof tryParseToml(text) === 'string' ? undefined : text;
}

const loginTables = (registries: readonly Registry[], version: ConfigVersion): readonly Table[] =>
  listAddressLogins(registries).map(([address, { user, password }]) =>
    tableWith(['plugins', plugins[version].images, 'registry', 'configs', address, 'auth'], {
      username: user,
      password: reveal(password),
    }),
  );

/** A default runtime that wraps runc, as NVIDIA's does, must use the kubelet's cgroup driver too. */
function cgroupDriverTables(extra: Table, version: ConfigVersion): readonly Table[] {
  const { path } = readDefaultRuntime(extra, version);
  const isRuncShim = getAtPath(extra, [...path, 'runtime_type']) === 'io.containerd.runc.v2';
  return isRuncShim ? [tableWith([...path, 'options', 'SystemdCgroup'], true)] : [];
}
