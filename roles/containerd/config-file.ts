import { configPath, defaultContainerdRoot } from '../../kube/containerd/directories.ts';
import { listAddressLogins, type Registry, resolveRegistries } from '../../kube/containerd/registries.ts';
import { isFromArchive } from '../../kube/downloads/release.ts';
import { runcPath } from '../../kube/paths.ts';
import {
  type AnyResource,
  type Context,
  type Facts,
  file,
  precondition,
  type Resource,
  refused,
  reveal,
  type Script,
  type Secret,
  sh,
  sourceFor,
} from '../../lib/index.ts';
import { composedSecret, getAtPath, isAtLeast, memoize, rootFile, startedAfter } from '../../lib/internal.ts';
import {
  type ConfigVersion,
  configVersion,
  containerdRoot,
  fileVersion,
  parseDump,
  plugins,
  registryFolder,
  requiredSettings,
  type Setting,
} from './config.ts';
import { readDefaultRuntime } from './extra.ts';
import { formatToml, mergeTables, readToml, type Table, tableWith, tryParseToml } from './toml.ts';
import { findRootMount, unitName } from './unit.ts';
import type { ContainerdVars } from './vars.ts';

const containerdPath = '/usr/local/bin/containerd';

/** Returns config.toml, which containerd validates before it is written. */
export const configFile = (context: Context, vars: ContainerdVars): AnyResource =>
  file(configPath, {
    ...rootFile,
    ...renderConfig(context, vars, resolveRegistries(vars)),
    validate: (candidate) => sh`${containerdPath} --config ${candidate} config dump >/dev/null`,
    backup: true,
  });

/** Before 2.1, containerd takes the login for a token service only from config.toml. That table ends with 2.3. */
export const needsLoginsInConfig = (containerd: string): boolean => !isAtLeast(containerd, '2.1.0');

/** Returns the content of config.toml: the role's settings, merged with `extra`, the data root and the logins. */
export function renderConfig(
  { template }: Pick<Context, 'template'>,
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

/** Refuses a configuration that, with its imports, lacks a setting that Kubernetes needs. */
export function checkKubernetesSettings(facts: Facts, vars: ContainerdVars, config: AnyResource): AnyResource {
  const mount = findRootMount(vars);
  const required = [
    ...requiredSettings(configVersion(vars.version) ?? 2, vars.sandboxImage),
    ...(mount === undefined ? [] : [{ table: '', key: 'root', value: mount }]),
  ];
  return effectiveConfig(containerdPath, config, required, {
    isVerified: alreadyVerified(vars),
    isDesiredBinary: isFromArchive('containerd', sourceFor(facts, 'containerd', vars.source).sha256, containerdPath),
  });
}

/**
 * `containerd config dump` is the slowest probe on a host. It ran before containerd was last started, and its result
 * holds while the binary and config.toml are unchanged and no other file contributes: `extra` can import files, and
 * containerd 2 reads conf.d by default.
 */
const alreadyVerified = ({ extra }: ContainerdVars): Script =>
  extra.trim() === ''
    ? sh`[ ! -e /etc/containerd/conf.d ] && ${startedAfter(unitName, [containerdPath, configPath])}`
    : sh`false`;

const parseDumpCached = memoize(parseDump);

/** containerd's effective settings with imports and defaults, its error, or undefined if the check was skipped. */
type EffectiveSettings = ReadonlyMap<string, string> | string | undefined;

const failedHeader = '# failed';

function parseEffective(out: Buffer): EffectiveSettings {
  const text = out.toString('utf8');
  if (text.startsWith(failedHeader)) return text.slice(failedHeader.length).trim();
  return text === '' ? undefined : parseDumpCached(text);
}

/**
 * Requires `containerd config dump` to show these settings and an enabled CRI plugin. An imported file or `extra` can
 * override them, which only the operator can resolve. The check is skipped until `config` has been written, and if
 * `isVerified` exits 0. A failure of the program counts only if `isDesiredBinary` exits 0, so that it can be replaced.
 */
export function effectiveConfig(
  binary: string,
  config: Pick<AnyResource, 'id' | 'evidence'>,
  required: readonly Setting[],
  {
    isVerified = sh`false`,
    isDesiredBinary = sh`true`,
  }: { readonly isVerified?: Script; readonly isDesiredBinary?: Script } = {},
): Resource<EffectiveSettings> {
  return precondition('effective', 'containerd config', {
    probe: {
      script: sh`
if ${isVerified}; then exit 0; fi
checksum=$(sha256sum 2>/dev/null <${config.id})
[ -x ${binary} ] && [ "\${checksum%% *}" = ${config.evidence?.digest ?? ''} ] || exit 0
if dump=$(${binary} config dump 2>/dev/null) && [ "$dump" ]; then
  printf '%s\n' '# effective configuration' "$dump"
elif ${isDesiredBinary}; then
  echo ${failedHeader}
  ${binary} config dump 2>&1
fi
exit 0`,
      parse: parseEffective,
    },
    refuse(state) {
      if (typeof state === 'string') {
        return refused('containerd cannot print its configuration', {
          ran: `${binary} config dump`,
          said: state,
          fix: 'correct the file that the error names, or set a version of containerd that runs on this host',
        });
      }
      const mismatches = state === undefined ? [] : findMismatches(state, required);
      if (mismatches.length === 0) return undefined;
      return refused(
        `containerd's effective configuration does not meet the requirements of Kubernetes: ${mismatches.join('; ')}`,
        { ran: `${binary} config dump`, fix: `check containerd.extra and the files that ${config.id} imports` },
      );
    },
  });
}

function findMismatches(state: ReadonlyMap<string, string>, required: readonly Setting[]): readonly string[] {
  const mismatches = required.flatMap(({ table, key, value }) => {
    const actual = state.get(`${table}|${key}`);
    return actual === value ? [] : [`${key} is ${actual ?? 'not set'}, must be ${value}`];
  });
  mismatches.push(...findUndefinedRuntime(state));
  const disabled = state.get('|disabled_plugins') ?? '[]';
  return /cri/.test(disabled) ? [...mismatches, `disabled_plugins is ${disabled}, must not include cri`] : mismatches;
}

/** The CRI plugin does not start if its default runtime is not defined, for example because an import is missing. */
function findUndefinedRuntime(state: ReadonlyMap<string, string>): readonly string[] {
  return [...state].flatMap(([setting, name]) => {
    const [table, key] = setting.split('|');
    if (key !== 'default_runtime_name') return [];
    const isDefined = [name, `"${name}"`].some((part) => state.has(`${table}.runtimes.${part}|runtime_type`));
    return isDefined ? [] : [`the default runtime ${name} is not defined`];
  });
}
