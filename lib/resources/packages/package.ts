import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { lines } from '../../script/sh.ts';
import type { Change, Probe, Resource, Writer } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { onlyRootCan } from '../needs-root.ts';
import { aptHold, aptInstall, aptUpgrade } from './apt.ts';
import { dnfHold, dnfInstall, dnfUpgrade } from './dnf.ts';
import { type PackageOptions, packageNames, packageSettings } from './package-manager.ts';
import { installPlan, listRemovals, plannedChange, refreshChange, upgradePlan } from './package-plan.ts';
import { findPackage, type InstalledPackage, type PackageState, packageProbe } from './package-probe.ts';
import { checkPin, meetsPin } from './package-version.ts';

/**
 * Installs packages with apt or dnf in one transaction, by default without recommended packages, and optionally pins and holds
 * them. Stopped services are not started. Without `version`, any installed version is accepted. A package that provides
 * the name (`mawk` for `awk`) is also accepted, unless `version` or `hold` is set.
 * @throws PackageMissing if no repository provides a package; Refused for a downgrade without `allowDowngrade`,
 * or for the upgrade of a held package without `hold`
 * @example
 * ```ts
 * await ensure(pkg(['curl', 'git']), pkg('nginx', { version: '1.22.1', hold: true }));
 * ```
 */
export function pkg(names: string | readonly string[], desired: PackageOptions = {}): Resource<PackageState> {
  const packageList = packageNames(names);
  const id = packageList.join(' ');
  checkOptions(id, desired);
  return {
    kind: 'pkg',
    id,
    needsRoot: onlyRootCan('manage packages'),
    probe: buildProbe(packageList, desired),
    diff: (state) => [
      ...packageList.flatMap((name) => versionChange(name, findCurrent(state, name, desired), desired)),
      ...(desired.latest === true
        ? upgradeChanges(state)
        : listRemovals(state.plan).map((item) => plannedChange(item))),
      ...packageList.flatMap((name) => holdChange(name, findCurrent(state, name, desired), desired)),
    ],
    refuse: (state) => downgradeError(packageList, desired, state) ?? heldError(desired, state),
    apply: (host, state) => install(host, packageList, desired, state),
    manages: packageSettings(packageList, 'installed'),
    evidence: evidenceOf(['pkg', packageList, desired.version]),
    needs: { packages: packageList.map((name) => ({ name, version: desired.version })) },
  };
}

/**
 * Upgrades all installed packages that are not held, like `apt-get upgrade --with-new-pkgs` or `dnf upgrade`. The host
 * is not rebooted.
 * @example
 * ```ts
 * await ensure(pkgUpgrade(), reboot());
 * ```
 */
export function pkgUpgrade(): Resource<PackageState> {
  return {
    kind: 'pkgUpgrade',
    id: 'all packages',
    needsRoot: onlyRootCan('manage packages'),
    probe: packageProbe({ names: [], plan: { name: 'upgrade', script: upgradePlan('all') }, alone: true }),
    diff: upgradeChanges,
    apply: (host, { manager }) => (manager === 'apt' ? aptUpgrade : dnfUpgrade)(host, []),
    evidence: evidenceOf(['pkgUpgrade']),
  };
}

function checkOptions(id: string, { version, latest }: PackageOptions): void {
  if (version === undefined) return;
  if (version === 'latest' || latest === true) {
    throw badInput(`pkg ${id}: the latest version cannot be pinned`, {
      fix: 'set either latest: true or a version such as 1.29.6',
    });
  }
  checkPin(version);
}

const acceptsProvider = ({ version, hold }: PackageOptions): boolean => version === undefined && hold === undefined;

function buildProbe(names: readonly string[], desired: PackageOptions): Probe<PackageState> {
  if (desired.version !== undefined) return packageProbe({ names, pin: desired.version });
  const alone = desired.latest === true;
  const script = alone ? lines(installPlan(names), upgradePlan('queried')) : installPlan(names);
  return packageProbe({
    names,
    virtual: acceptsProvider(desired),
    plan: { name: `install ${names.join(' ')}`, script },
    alone,
  });
}

export function upgradeChanges(state: PackageState): readonly Change[] {
  if (state.plan?.failed === true) return [refreshChange];
  return (state.plan?.packages ?? []).map((item) => {
    if (state.manager === 'apt') return plannedChange(item);
    // dnf lists only upgrades, and without the installed version.
    const from = findPackage(state, item.name, true)?.version;
    return from === undefined ? { path: `upgrade ${item.name}`, to: item.to } : plannedChange({ ...item, from });
  });
}

function heldError({ latest, hold }: PackageOptions, state: PackageState): KonvergeError | undefined {
  if (latest !== true || hold !== undefined) return undefined;
  const held = state.plan?.packages.find(({ name }) => findPackage(state, name, true)?.held);
  if (held === undefined) return undefined;
  return refused(`${held.name} is held, so it cannot be upgraded to ${held.to}`, {
    fix: 'set hold: false to release it, or hold: true to upgrade it and keep the hold',
  });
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
  findPinned(state, name, desired.version) ?? findPackage(state, name, acceptsProvider(desired));

/** RPM can have several versions of one package, such as a kernel, installed at once. */
const findPinned = (state: PackageState, name: string, pin: string | undefined): InstalledPackage | undefined =>
  state.packages.find(({ provides, version }) => pin !== undefined && provides[0] === name && meetsPin(version, pin));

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
  if (desired.latest === true && upgradeChanges(state).length > 0) {
    const installed = names.flatMap((name) => findCurrent(state, name, desired)?.provides[0] ?? []);
    if (installed.length > 0) await (manager === 'apt' ? aptUpgrade : dnfUpgrade)(host, installed, desired);
  }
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
    const installed = findCurrent(state, name, desired);
    if (installed === undefined || !installed.newer || meetsPin(installed.version, version)) continue;
    return refused(`cannot downgrade ${name} from ${installed.version} to ${version}`, {
      fix: `set the version to ${installed.version}, or set allowDowngrade for this package`,
    });
  }
  return undefined;
}
