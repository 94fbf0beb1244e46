import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { fault } from '../../core/faults.ts';
import { lines, sh } from '../../script/sh.ts';
import { withBatchedWrite } from '../batched-write.ts';
import type { Change, ExplainContext, Probe, Reader, Resource, Writer } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { onlyRootCan } from '../needs-root.ts';
import { notesFrom, type Remark, withId } from '../note-ids.ts';
import { silentChange } from '../notifying-changes.ts';
import { kindWithTraits } from '../traits.ts';
import { aptHold, aptInstall, aptMarkManual, aptUpgrade, keepingAptHolds } from './apt.ts';
import { installArguments } from './apt-arguments.ts';
import { aptRemovalCheck, simulateAptInstall, simulateAptUpgrade } from './apt-simulation.ts';
import { withoutRpmArchitecture } from './architecture.ts';
import {
  dnfHold,
  dnfInstall,
  dnfMarkManual,
  dnfUpgrade,
  installCommand,
  upgradeCommand,
  upgradeExceptCommand,
} from './dnf.ts';
import { simulateDnf } from './dnf-simulation.ts';
import { detectManager, type PackageOptions, packageNames, packageSettings, parseManager } from './package-manager.ts';
import {
  describeRemovals,
  listInterruptedHolds,
  listVersionLocks,
  plannedChange,
  refreshChange,
  upgradePlan,
} from './package-plan.ts';
import {
  findPackage,
  type InstalledPackage,
  isHeld,
  isIncomplete,
  nameInPlans,
  type PackageState,
  packageProbe,
  readProbe,
} from './package-probe.ts';
import { checkPin, meetsPin } from './package-version.ts';
import { checkRemovals, installing } from './removals.ts';
import { explainTransaction, type Simulation } from './simulation.ts';

/**
 * Installs packages with apt or dnf in one transaction, by default without recommended packages, and optionally pins and holds
 * them. Stopped services are not started. Without `version`, any installed version is accepted. A package that provides
 * the name (`mawk` for `awk`) is also accepted, unless `version` or `hold` is set. Without `hold`, a held package stays held.
 * Unless `markManual` is false, the packages are marked as manually installed, so that `autoremove` keeps them.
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

  const listChanges = (state: PackageState): readonly Change[] => [
    ...packageList.flatMap((name) => versionChange(name, findCurrent(state, name, desired), desired)),
    ...(desired.latest === true ? upgradeChanges(state) : []),
    ...packageList.flatMap((name) => holdChange(name, state, desired)),
  ];

  const resource: Resource<PackageState> = {
    ...kindWithTraits('pkg', { installsPackages: true }),
    id,
    needsRoot: onlyRootCan('manage packages'),
    probe: {
      ...buildProbe(packageList, desired),
      ...notesFrom(listNotes),
      // A mark changes nothing that a service has loaded.
      notifies: (state) => listChanges(state).length > 0 || listAutomatic(packageList, desired, state).length === 0,
    },
    diff: (state, prior) => [
      ...listChanges(state),
      // Without root, a package that is installed is enough.
      ...(prior.unprivilegedUid === undefined ? listAutomatic(packageList, desired, state).map(markChange) : []),
    ],
    async explain(host, changes, run) {
      if (changes.every(({ isDetail }) => isDetail === true)) return changes;
      const explained = await explainInstall(host, markRepeated(changes, run), run, packageList, desired);
      return checkRemovals(host, installing(packageList), explained);
    },
    refuse: (state) => downgradeError(packageList, desired, state) ?? heldError(desired, state),
    async apply(host, state) {
      if (listChanges(state).length > 0) await install(host, packageList, desired, state);
      if (desired.markManual !== false) await markManual(host, packageList, desired, state);
    },
    manages: packageSettings(packageList, 'installed'),
    evidence: evidenceOf(['pkg', packageList, desired.version]),
    needs: { packages: packageList.map((name) => ({ name, version: desired.version })) },
  };

  // These have a probe of their own, which is too slow to repeat for a batch.
  if (desired.version !== undefined || desired.latest === true) return resource;
  return withBatchedWrite(resource, {
    family: 'package marks',
    describe: (state) => ({
      isAsProbed: sh`:`,
      isAlone: listChanges(state).length > 0,
      keys: listAutomatic(packageList, desired, state).map(withoutRpmArchitecture),
    }),
  });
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
    ...kindWithTraits('pkgUpgrade', { installsPackages: true }),
    id: 'all packages',
    needsRoot: onlyRootCan('manage packages'),
    probe: {
      ...packageProbe({ names: [], plan: { name: 'upgrade', script: upgradePlan('all') }, alone: true }),
      ...notesFrom(listNotes),
    },
    diff: upgradeChanges,
    async explain(host, changes, run) {
      if (!changes.includes(refreshChange)) await checkObsoleted(host);
      return explainUpgrade(host, changes, run, []);
    },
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
  const alone = desired.latest === true;
  const releases = desired.hold === false;
  const script = lines(
    listInterruptedHolds(sh`${names}`),
    ...(releases ? [listVersionLocks(names.map(withoutRpmArchitecture))] : []),
    ...(alone ? [upgradePlan(installArguments(desired))] : []),
  );
  const plan = { name: `${releases ? 'release' : 'install'} ${names.join(' ')}`, script };
  return packageProbe({ names, pin: desired.version, virtual: acceptsProvider(desired), marks: true, plan, alone });
}

function listNotes({ manager, plan }: PackageState): readonly Remark[] {
  const { keptBack = [], locked = [] } = plan ?? {};
  const command = manager === 'apt' ? 'apt-get --simulate install' : 'dnf --assumeno --best upgrade';
  const kept = `${manager} leaves out the upgrade of ${keptBack.join(', ')}`;
  const reasons = manager === 'apt' ? 'a removal or phasing' : 'a dependency or a versionlock';
  return [
    ...withId(
      'package-kept-back',
      keptBack.length === 0 ? [] : [`${kept}, because of ${reasons}; see \`${command} NAME\``],
    ),
    ...locked.map((name) =>
      fault('package-locked', {
        message: `${name} is still locked by dnf's versionlock, although hold is false`,
        fix: `release it with \`dnf versionlock delete ${name}\`, or omit hold`,
      }),
    ),
  ];
}

/** Under `--check`, a package still looks missing after an earlier resource would have installed it. */
function markRepeated(changes: readonly Change[], run: ExplainContext | undefined): readonly Change[] {
  if (run?.check !== true) return changes;
  return changes.map((change) => {
    const cause = run.earlier.find(
      ({ kind, id }) => kind === 'pkg' && id.split(' ').some((name) => change.path === `install ${name}`),
    );
    return cause === undefined ? change : { ...change, dependsOn: `pkg ${cause.id}, which installs it first` };
  });
}

/** Simulates the commands of `install`. It reads the state again, because a wrapper may give the resource another. */
async function explainInstall(
  host: Reader,
  changes: readonly Change[],
  run: ExplainContext | undefined,
  names: readonly string[],
  desired: PackageOptions,
): Promise<readonly Change[]> {
  const state = await readProbe(host, packageProbe({ names, virtual: acceptsProvider(desired) }));
  const toInstall = listToInstall(names, desired, state);
  const toUpgrade = desired.latest === true ? listCurrentNames(names, desired, state) : [];
  const all = [...new Set([...toUpgrade, ...toInstall])];
  if (all.length === 0) return changes;

  const withDnf: Simulation = async (isFresh) => [
    ...(toUpgrade.length === 0 ? [] : await simulateDnf(host, upgradeCommand(toUpgrade, desired), all, isFresh)),
    ...(toInstall.length === 0
      ? []
      : await simulateDnf(host, await installCommand(host, toInstall, desired), all, isFresh)),
  ];

  // The probe has simulated the upgrade with new lists. If that failed, the same lists give the reason.
  const hasFailed = run?.check === true && changes.includes(refreshChange);
  const withApt: Simulation = async (isFresh) =>
    hasFailed || toInstall.length > 0 ? simulateAptInstall(host, all, desired)(isFresh || hasFailed) : [];

  const simulate = state.manager === 'apt' ? withApt : withDnf;
  return explainTransaction(changes, run, simulate, (packages) =>
    describeRemovals(packages).filter((removal) => !changes.some(({ path }) => path === removal.path)),
  );
}

/** The probe has simulated the upgrade, so this only finds out why that failed. */
export async function explainUpgrade(
  host: Reader,
  changes: readonly Change[],
  run: ExplainContext | undefined,
  exclude: readonly string[],
): Promise<readonly Change[]> {
  if (run?.check !== true || !changes.includes(refreshChange)) return changes;
  const manager = await readManager(host);
  const withDnf: Simulation = (isFresh) => simulateDnf(host, upgradeExceptCommand(exclude), [], isFresh);
  return explainTransaction(changes, run, manager === 'apt' ? simulateAptUpgrade(host, exclude) : withDnf);
}

/** `dnf upgrade` removes the packages that others obsolete, whereas `apt-get upgrade` removes none. */
async function checkObsoleted(host: Reader): Promise<void> {
  if ((await readManager(host)) === 'apt') return;
  const simulate: Simulation = (isFresh) => simulateDnf(host, upgradeExceptCommand([]), [], isFresh);
  await checkRemovals(host, 'the upgrade', await explainTransaction([], undefined, simulate, describeRemovals));
}

const readManager = async (host: Reader): Promise<PackageState['manager']> =>
  parseManager((await host.run(detectManager)).stdout.toString().trim());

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

function holdChange(name: string, state: PackageState, desired: PackageOptions): readonly Change[] {
  const current = findCurrent(state, name, desired);
  const isHeldNow = current?.held ?? state.blocked?.includes(name) ?? false;
  const hold = desired.hold ?? (isHeld(state, name) || isHeldNow);
  if (hold !== isHeldNow) return [{ path: `${hold ? 'hold' : 'unhold'} ${name}` }];
  const isUnexpected = hold && desired.hold === undefined && versionChange(name, current, desired).length > 0;
  return isUnexpected ? [{ path: `keep the hold of ${name}` }] : [];
}

/** With a pinned version, all packages are installed, so that those with exact dependencies on each other move together. */
function listToInstall(names: readonly string[], desired: PackageOptions, state: PackageState): readonly string[] {
  const differing = names.filter((name) => versionChange(name, findCurrent(state, name, desired), desired).length > 0);
  return desired.version === undefined || differing.length === 0 ? differing : names;
}

/** Returns the names of the installed packages, or of their providers. */
const listCurrentNames = (names: readonly string[], desired: PackageOptions, state: PackageState): readonly string[] =>
  names.flatMap((name) => findCurrent(state, name, desired)?.provides[0] ?? []);

/** Returns the installed packages, or their providers, that need the mark against `autoremove`. */
function listAutomatic(names: readonly string[], desired: PackageOptions, state: PackageState): readonly string[] {
  if (desired.markManual === false) return [];
  const installed = names.flatMap((name) => findCurrent(state, name, desired) ?? []);
  const specs = installed.map((item) => (state.manager === 'apt' ? nameInPlans(item) : (item.provides[0] ?? '')));
  return [...new Set(specs)].filter((spec) => state.automatic?.includes(spec));
}

const markChange = (name: string): Change =>
  silentChange({ path: `mark ${name} as manually installed`, isDetail: true });

async function markManual(
  host: Writer,
  names: readonly string[],
  desired: PackageOptions,
  state: PackageState,
): Promise<void> {
  const isApt = state.manager === 'apt';
  // apt marks a package as automatic if an upgrade turns it into a transitional one.
  const upgraded = isApt ? listToUpgrade(names, desired, state) : [];
  const toMark = [...new Set([...listAutomatic(names, desired, state), ...upgraded])];
  if (toMark.length > 0) await (isApt ? aptMarkManual : dnfMarkManual)(host, toMark);
}

const listToUpgrade = (names: readonly string[], desired: PackageOptions, state: PackageState): readonly string[] =>
  desired.latest === true && upgradeChanges(state).length > 0 ? listCurrentNames(names, desired, state) : [];

async function install(
  host: Writer,
  names: readonly string[],
  desired: PackageOptions,
  state: PackageState,
): Promise<void> {
  const isApt = state.manager === 'apt';
  const toUpgrade = listToUpgrade(names, desired, state);
  const toInstall = listToInstall(names, desired, state);
  const held = isApt && desired.hold !== false ? names.filter((name) => isHeld(state, name)) : [];
  const check = aptRemovalCheck(host, installing(names), desired);
  await keepingAptHolds(host, held, async () => {
    if (toUpgrade.length > 0) await (isApt ? aptUpgrade : dnfUpgrade)(host, toUpgrade, desired, check);
    if (toInstall.length > 0)
      await (isApt ? aptInstall : dnfInstall)(host, toInstall, desired, isIncomplete(state, toInstall), check);
  });
  if (desired.hold !== undefined && held.length < names.length)
    await (isApt ? aptHold : dnfHold)(host, names, desired.hold);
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
