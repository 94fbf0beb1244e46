// Chooses the version of a preset that the operator has not set, as `chooseVersion` does for programs.

import type { Addon, PresetVersion } from '../../../kube/addons/types.ts';
import { readBundleIndex } from '../../../kube/downloads/bundle-index.ts';
import { type HostHandle, KonvergeError } from '../../../lib/index.ts';
import { compareVersions, getPins } from '../../../lib/internal.ts';
import { getBundleUrl } from '../../core/mirrors.ts';
import type { SourceVars } from '../../core/sources.ts';
import { type AddonDefinition, resolveAddon } from './resolve.ts';

export interface AddonVersions {
  /** The add-on as the vars describe it. */
  readonly addon: Addon;
  /** Returns the add-on to install, given the version in the cluster's record. */
  readonly choose: (host: HostHandle, installed: PresetVersion | undefined) => Promise<Addon>;
}

/**
 * No default downgrades an add-on, and with `keepsOlder` none upgrades it. A bundle that lacks the default supplies the version that it has.
 * @throws BadInput like `resolveAddon`
 */
export function addonVersions<V extends SourceVars>(
  name: string,
  definition: AddonDefinition<V>,
  vars: V,
  keepsOlder: boolean,
): AddonVersions {
  const { settings, preset, folder = '.' } = definition;
  const inVersion = (version?: PresetVersion): Addon => resolveAddon(name, definition, vars, folder, version);
  const isUnset = preset !== undefined && settings.version === undefined;
  // Call it only when it is needed: `lock` and `bundle` download all that is resolved.
  const listPinned = (versions: readonly string[]): readonly Addon[] =>
    (isUnset && getBundleUrl(vars) !== undefined ? versions : [])
      .toSorted((a, b) => compareVersions(b, a))
      .flatMap((version) => ifPinned(() => inVersion({ version, checksums: [] })) ?? []);
  const former = preset?.formerVersions ?? [];
  // The lock file of an old bundle lacks a new default. If it has no earlier one either, the last call throws.
  const addon = ifPinned(inVersion) ?? listPinned(former)[0] ?? inVersion();

  async function findAvailable(host: HostHandle): Promise<Addon> {
    const bundled = new Set((await readBundleIndex(host, vars)).map(({ sha256 }) => sha256));
    const isBundled = (one: Addon): boolean => one.preset?.checksums.every((sum) => bundled.has(sum)) === true;
    if (bundled.size === 0 || isBundled(addon)) return addon;
    const known = [...former, ...Object.values(preset?.versions ?? {}), ...listLockedVersions(vars)];
    return listPinned([...new Set(known)]).find(isBundled) ?? addon;
  }

  return {
    addon,
    async choose(host, installed) {
      if (!isUnset || addon.preset === undefined) return addon;
      if (installed === undefined) return findAvailable(host);
      const order = compareVersions(installed.version, addon.preset.version);
      if (order === 0) return addon;
      if (order > 0 || keepsOlder) return inVersion(installed);
      const available = await findAvailable(host);
      return compareVersions(available.preset?.version ?? '', installed.version) > 0 ? available : inVersion(installed);
    },
  };
}

/** Lists the versions in the names of all pinned charts and manifests. */
const listLockedVersions = (vars: SourceVars): readonly string[] =>
  (['charts', 'files'] as const)
    .flatMap((kind) => getPins(vars).list(kind))
    .flatMap(([name]) => name.match(/\d+\.\d+\.\d+/g) ?? []);

function ifPinned(resolve: () => Addon): Addon | undefined {
  try {
    return resolve();
  } catch (error) {
    if (error instanceof KonvergeError && error.code === 'BadInput') return undefined;
    throw error;
  }
}
