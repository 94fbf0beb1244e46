import { type KonvergeError, refused } from '../../core/errors.ts';
import type { Change, Resource, Writer } from '../contract.ts';
import { aptHold, aptInstall, aptRemove } from './apt.ts';
import { dnfHold, dnfInstall, dnfRemove } from './dnf.ts';
import { packageNames } from './package-manager.ts';
import { findPackage, type InstalledPackage, listInstalled, type PackageState, packageProbe } from './package-probe.ts';
import { checkPin, meetsPin } from './package-version.ts';
import type { PackageOptions } from './package-wish.ts';

export type { PackageOptions } from './package-wish.ts';

/**
 * The packages are installed (at this version, held); the host's own apt or dnf does it, in one transaction, without
 * recommended extras. Services that did not run before are not started by it. Without a version any installed one will
 * do, and on RHEL (unless held) a package that provides the name (`iptables-nft` for `iptables`) too.
 * @throws PackageMissing when no repository has it; Refused when it would be a downgrade and `allowDowngrade` is not set
 */
export function pkg(names: string | readonly string[], wish: PackageOptions = {}): Resource<PackageState> {
  const all = packageNames(names);
  if (wish.version !== undefined) checkPin(wish.version);
  return {
    kind: 'pkg',
    id: all.join(' '),
    probe: packageProbe(all, wish.version),
    diff: (state) => [
      ...all.flatMap((name) => versionChange(name, find(state, name, wish), wish)),
      ...all.flatMap((name) => holdChange(name, find(state, name, wish), wish)),
    ],
    refuse: (state) => downgrade(all, wish, state),
    apply: (host, state) => install(host, all, wish, state),
    needs: { packages: all.map((name) => ({ name, version: wish.version })) },
  };
}

/** None of these packages is installed. Their configuration files and what they depend on stay. */
export function pkgAbsent(packages: string | readonly string[]): Resource<PackageState> {
  const all = packageNames(packages);
  return {
    kind: 'pkgAbsent',
    id: all.join(' '),
    probe: packageProbe(all),
    diff: (state) => listInstalled(all, state).map(({ name, version }) => ({ path: name, from: version })),
    apply: async (host, state) => {
      const names = listInstalled(all, state).map(({ name }) => name);
      await (state.manager === 'apt' ? aptRemove : dnfRemove)(host, names);
    },
  };
}

/** The version that is wholly installed where `version` is wished. What a killed run left half done may be finished at any time. */
export function findMismatchedVersion(name: string, version: string, state: PackageState): string | undefined {
  const found = findPackage(state, name, false);
  return found?.status !== 'installed' || meetsPin(found.version, version) ? undefined : found.version;
}

const find = (state: PackageState, name: string, wish: PackageOptions): InstalledPackage | undefined =>
  findPackage(state, name, wish.version === undefined && wish.hold === undefined);

function versionChange(
  name: string,
  found: InstalledPackage | undefined,
  { version }: PackageOptions,
): readonly Change[] {
  const to = version ?? 'installed';
  if (found === undefined) return [{ path: name, to }];
  if (found.status !== 'installed') return [{ path: name, from: `${found.version} ${found.status}`, to }];
  if (version === undefined || meetsPin(found.version, version)) return [];
  return [{ path: name, from: found.version, to: found.newer ? `${to} (older)` : to }];
}

function holdChange(name: string, found: InstalledPackage | undefined, { hold }: PackageOptions): readonly Change[] {
  const held = found?.held ?? false;
  if (hold === undefined || held === hold) return [];
  return [{ path: `${name} held`, from: held ? 'yes' : 'no', to: hold ? 'yes' : 'no' }];
}

async function install(
  host: Writer,
  names: readonly string[],
  wish: PackageOptions,
  state: PackageState,
): Promise<void> {
  const { manager } = state;
  const differing = names.filter((name) => versionChange(name, find(state, name, wish), wish).length > 0);
  // All of them, so that packages which require each other's versions move together.
  const together = wish.version === undefined ? differing : names;
  if (differing.length > 0) {
    await (manager === 'apt' ? aptInstall(host, together, wish) : dnfInstall(host, together, wish));
  }
  if (wish.hold !== undefined) await (manager === 'apt' ? aptHold : dnfHold)(host, names, wish.hold);
}

function downgrade(names: readonly string[], wish: PackageOptions, state: PackageState): KonvergeError | undefined {
  const { version } = wish;
  if (version === undefined || wish.allowDowngrade === true) return undefined;
  for (const name of names) {
    const installed = findPackage(state, name, false);
    if (installed === undefined || !installed.newer || meetsPin(installed.version, version)) continue;
    return refused(`${name} ${installed.version} is installed, which is newer than the wished ${version}`, {
      fix: `wish for ${installed.version}, or set allowDowngrade where this package is wished for`,
    });
  }
  return undefined;
}
