import { type KonvergeError, refused } from '../../core/errors.ts';
import type { Change, Resource, Writer } from '../contract.ts';
import { aptHold, aptInstall, aptRemove } from './apt.ts';
import { dnfHold, dnfInstall, dnfRemove } from './dnf.ts';
import { type PackageOptions, packageNames } from './package-manager.ts';
import { findPackage, type InstalledPackage, listInstalled, type PackageState, packageProbe } from './package-probe.ts';
import { checkPin, meetsPin } from './package-version.ts';

/**
 * Installs packages with apt or dnf in one transaction, without recommended packages, and optionally pins and holds
 * them. Stopped services are not started. Without `version`, any installed version is accepted. On RHEL, a package that
 * provides the name (`iptables-nft` for `iptables`) is also accepted, unless `version` or `hold` is set.
 * @throws PackageMissing if no repository provides a package; Refused for a downgrade without `allowDowngrade`
 */
export function pkg(names: string | readonly string[], desired: PackageOptions = {}): Resource<PackageState> {
  const packageList = packageNames(names);
  if (desired.version !== undefined) checkPin(desired.version);
  return {
    kind: 'pkg',
    id: packageList.join(' '),
    probe: packageProbe(packageList, desired.version),
    diff: (state) => [
      ...packageList.flatMap((name) => versionChange(name, findCurrent(state, name, desired), desired)),
      ...packageList.flatMap((name) => holdChange(name, findCurrent(state, name, desired), desired)),
    ],
    refuse: (state) => downgradeError(packageList, desired, state),
    apply: (host, state) => install(host, packageList, desired, state),
    needs: { packages: packageList.map((name) => ({ name, version: desired.version })) },
  };
}

/** Removes packages but keeps their configuration files and dependencies. */
export function pkgAbsent(packages: string | readonly string[]): Resource<PackageState> {
  const packageList = packageNames(packages);
  return {
    kind: 'pkgAbsent',
    id: packageList.join(' '),
    probe: packageProbe(packageList),
    diff: (state) => listInstalled(packageList, state).map(({ name, version }) => ({ path: name, from: version })),
    apply: async (host, state) => {
      const names = listInstalled(packageList, state).map(({ name }) => name);
      await (state.manager === 'apt' ? aptRemove : dnfRemove)(host, names);
    },
  };
}

/**
 * Returns the installed version if it does not match `version`. A partially installed package is not a mismatch,
 * because an interrupted installation can always be completed.
 */
export function findMismatchedVersion(name: string, version: string, state: PackageState): string | undefined {
  const current = findPackage(state, name, false);
  return current?.status !== 'installed' || meetsPin(current.version, version) ? undefined : current.version;
}

const findCurrent = (state: PackageState, name: string, desired: PackageOptions): InstalledPackage | undefined =>
  findPackage(state, name, desired.version === undefined && desired.hold === undefined);

function versionChange(
  name: string,
  current: InstalledPackage | undefined,
  { version }: PackageOptions,
): readonly Change[] {
  const to = version ?? 'installed';
  if (current === undefined) return [{ path: `install ${name}`, ...(version === undefined ? {} : { to }) }];
  if (current.status !== 'installed') return [{ path: name, from: `${current.version} ${current.status}`, to }];
  if (version === undefined || meetsPin(current.version, version)) return [];
  return [{ path: name, from: current.version, to: current.newer ? `${to} (downgrade)` : to }];
}

function holdChange(name: string, current: InstalledPackage | undefined, { hold }: PackageOptions): readonly Change[] {
  if (hold === undefined || hold === (current?.held ?? false)) return [];
  return [{ path: `${hold ? 'hold' : 'unhold'} ${name}` }];
}

async function install(
  host: Writer,
  names: readonly string[],
  desired: PackageOptions,
  state: PackageState,
): Promise<void> {
  const { manager } = state;
  const differing = names.filter((name) => versionChange(name, findCurrent(state, name, desired), desired).length > 0);
  // With a pinned version, install all packages so that those with exact dependencies on each other move together.
  const toInstall = desired.version === undefined ? differing : names;
  if (differing.length > 0) await (manager === 'apt' ? aptInstall : dnfInstall)(host, toInstall, desired);
  if (desired.hold !== undefined) await (manager === 'apt' ? aptHold : dnfHold)(host, names, desired.hold);
}

function downgradeError(
  names: readonly string[],
  desired: PackageOptions,
  state: PackageState,
): KonvergeError | undefined {
  const { version } = desired;
  if (version === undefined || desired.allowDowngrade === true) return undefined;
  for (const name of names) {
    const installed = findPackage(state, name, false);
    if (installed === undefined || !installed.newer || meetsPin(installed.version, version)) continue;
    return refused(`cannot downgrade ${name} from ${installed.version} to ${version}`, {
      fix: `set the version to ${installed.version}, or set allowDowngrade for this package`,
    });
  }
  return undefined;
}
