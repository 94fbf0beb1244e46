import { asKonvergeError } from '../../core/errors.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import type { Writer } from '../contract.ts';
import { recordTransaction } from '../system/new-kernels.ts';
import { aptOptions, installArguments, upgradeArguments } from './apt-arguments.ts';
import { checkAptSourcesAtEnd } from './apt-sources.ts';
import { buildSpecs, listProviders, listVersions } from './apt-versions.ts';
import { expandDebArchitectures } from './architecture.ts';
import type { PackageOptions } from './package-manager.ts';
import { heldDir, printAptPreferences } from './package-plan.ts';
import { runTools } from './package-tools.ts';

/** Has a file for each running unit that a maintainer script has stopped. */
const stoppedUnits = '/run/konverge/stopped-units';

const defineWrapper = shellFile(new URL('./systemctl-wrapper.sh', import.meta.url));

const wrapperProgram = (): Script => sh`#!/bin/sh
# Used by konverge while it installs packages: what did not run before is not started.
${defineWrapper()}
wrap_systemctl ${stoppedUnits} "$@"`;

/**
 * Makes apt and dpkg non-interactive, keeps the operator's configuration files, and prevents packages from starting
 * stopped services. Maintainer scripts (deb-systemd-invoke, invoke-rc.d) find systemctl on PATH, so a wrapper
 * intercepts `start`, unless a script has stopped that unit for its upgrade. Unlike a policy-rc.d, the wrapper is only on the PATH
 * of this transaction and cannot outlive the run.
 */
const aptEnvironment = (): Script => sh`
export DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none NEEDRESTART_SUSPEND=1 UCF_FORCE_CONFFOLD=1
${recordTransaction}
shim_dir=/var/lib/konverge/no-start
mkdir -p "$shim_dir" && printf '%s\n' ${wrapperProgram().text} >"$shim_dir/systemctl" || exit 1
chmod 755 "$shim_dir/systemctl" || exit 1
export PATH="$shim_dir:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
apt() {
  apt_attempt ${aptOptions} -o DPkg::Path="$PATH" \
    -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@"
}
finish() { /usr/bin/dpkg --configure -a --force-confdef --force-confold >&2; }`;

/** Defines `refresh OPTION…`, which runs `apt-get update` and fails if any repository cannot be read. */
export const defineRefresh: Script = sh`refresh() { tool 'apt-get update' update_attempt "$@"; }`;

/** Exits 0 if dpkg has a journal to replay, or a package is partly installed. */
export const hasUnfinishedDpkgRun: Script = sh`{ ls /var/lib/dpkg/updates | grep -qx '[0-9]*' ||
  dpkg-query -W -f ${'${db:Status-Status}\\n'} | grep -qvx -e installed -e config-files -e not-installed; }`;

/** With `APT::Get::AutomaticRemove`, apt would reject `--no-remove`. */
const fixBrokenArguments = ['install', '--fix-broken', '--no-remove', '-o', 'APT::Get::AutomaticRemove=false'];

/**
 * Finishes an interrupted transaction, even if some of its packages were never unpacked. A failure is left to the next
 * command, which may replace the package that cannot be configured.
 */
const finishInterruptedRun: Script = sh`tool 'dpkg --configure -a' finish || case $stderr in
  *'dependency problems'*) tool 'apt-get install --fix-broken' apt ${fixBrokenArguments} >&2 ;;
esac`;

/** Is called before apt removes a package to install `specs`. @throws to keep it from doing so */
export type RemovalCheck = (specs: readonly string[]) => Promise<unknown>;

/** With `APT::Get::AutomaticRemove`, apt rejects `--no-remove` with the second message, even if it has nothing to remove. */
const mayNeedRemoval = /remove is disabled|Handler silently failed/;

/**
 * Runs an installation with `--no-remove` first. A simulation before the apply cannot predict every removal, because
 * the apply may refresh the lists or finish an interrupted transaction.
 */
async function runInstall(
  host: Writer,
  what: string,
  script: (options: readonly string[]) => Script,
  check: () => Promise<unknown>,
): Promise<void> {
  try {
    await runTools(host, lines(aptEnvironment(), script(['--no-remove'])), { what });
  } catch (error) {
    if (!mayNeedRemoval.test(asKonvergeError(error).details.said ?? '')) throw error;
    await check();
    await runTools(host, lines(aptEnvironment(), script([])), { what });
  }
  checkAptSourcesAtEnd(host.host);
}

/** Installs all packages in one transaction. @throws PackageMissing, CommandFailed */
export async function aptInstall(
  host: Writer,
  names: readonly string[],
  desired: PackageOptions,
  isIncomplete: boolean,
  check: RemovalCheck,
): Promise<void> {
  const specs = await resolveSpecs(host, names, desired);
  if (specs.length === 0) return;
  const what = `apt-get install ${specs.join(' ')}`;
  await runInstall(host, what, installScript(what, specs, desired, isIncomplete), () => check(specs));
}

/** Fills apt's cache, so that `aptInstall` needs no repository. @throws PackageMissing, CommandFailed */
export async function aptDownload(host: Writer, names: readonly string[], desired: PackageOptions): Promise<void> {
  const specs = await resolveSpecs(host, names, desired);
  const what = `apt-get install --download-only ${specs.join(' ')}`;
  const download = sh`tool ${what} apt ${installArguments(desired)} --download-only -- ${specs}`;
  const script = sh`${download} || { refresh; ${download}; } || fail`;
  await runTools(host, lines(aptEnvironment(), defineRefresh, script), { what });
}

const refreshOrFail: Script = lines(defineRefresh, sh`refresh || fail`);

/** Updates the package lists, then upgrades the named packages, or all packages if `names` is empty. */
export async function aptUpgrade(
  host: Writer,
  names: readonly string[],
  desired: PackageOptions = {},
  check?: RemovalCheck,
): Promise<void> {
  const isAll = names.length === 0;
  const args = isAll ? upgradeArguments : [...installArguments(desired), '--', ...names];
  const what = isAll ? 'apt-get upgrade' : `apt-get install ${names.join(' ')}`;
  const upgrade = (options: readonly string[]): Script =>
    lines(finishInterruptedRun, refreshOrFail, sh`tool ${what} apt ${[...options, ...args]} || fail`);
  await runInstall(host, what, upgrade, async () => check?.(names));
}

/** Defines `apt_except ARGUMENT…`, which runs `apt` without the excluded packages. */
function defineAptExcept(exclude: readonly string[]): Script {
  const preferences = '/var/lib/konverge/apt-preferences';
  return sh`${printAptPreferences(exclude)} >${preferences} || exit 1
apt_except() { apt -o ${`Dir::Etc::Preferences=${preferences}`} "$@"; }`;
}

/** Updates the package lists, and downloads the packages that `aptUpgradeExcept` would install. */
export async function aptDownloadUpgrades(host: Writer, exclude: readonly string[]): Promise<void> {
  const what = 'apt-get upgrade --download-only';
  // apt plans nothing until an interrupted transaction is finished, which changes the host.
  const download = sh`if ${hasUnfinishedDpkgRun}; then exit 0; fi
tool ${what} apt_except ${upgradeArguments} --download-only || fail`;
  await runTools(host, lines(aptEnvironment(), defineAptExcept(exclude), refreshOrFail, download), { what });
}

/** A maintainer script does not start a disabled unit again. One that its package no longer has cannot start. */
const resumeStoppedUnits: Script = sh`for marker in ${stoppedUnits}/*; do
  [ ! -e "$marker" ] || { systemctl start "\${marker##*/}" >&2; rm -f "$marker"; }
done`;

/**
 * Finishes an interrupted transaction, even if some of its packages were never unpacked, and upgrades all packages but
 * the excluded ones. It uses the current package lists, and removes no package.
 */
export async function aptUpgradeExcept(host: Writer, exclude: readonly string[]): Promise<void> {
  const what = 'apt-get upgrade';
  const upgrade = sh`tool 'dpkg --configure -a' finish
if ${hasUnfinishedDpkgRun}; then tool 'apt-get install --fix-broken' apt_except ${fixBrokenArguments} || fail; fi
tool ${what} apt_except ${upgradeArguments} || fail
${resumeStoppedUnits}`;
  await runTools(host, lines(aptEnvironment(), defineAptExcept(exclude), upgrade), { what });
  checkAptSourcesAtEnd(host.host);
}

/** Installs a .deb file, and its dependencies from the repositories. Missing or outdated lists are updated first. */
export async function aptInstallFile(
  host: Writer,
  path: string,
  isIncomplete: boolean,
  check: RemovalCheck,
): Promise<void> {
  const what = `apt-get install ${path}`;
  const install = installScript(what, [path], {}, isIncomplete);
  await runInstall(
    host,
    what,
    (options) => lines(finishInterruptedRun, install(options)),
    () => check([path]),
  );
}

/** apt takes a package that was interrupted while it was unpacked for installed, unless it must reinstall it. */
const installScript =
  (what: string, specs: readonly string[], desired: PackageOptions, isIncomplete: boolean) =>
  (options: readonly string[]): Script =>
    sh`
${defineRefresh}
set -- ${installArguments(desired)} ${isIncomplete ? ['--reinstall'] : []}
tool ${what} apt "$@" --download-only -- ${specs} || refresh
tool ${what} apt "$@" ${options} -- ${specs} || fail`;

async function resolveSpecs(
  host: Writer,
  names: readonly string[],
  { version: pin, latest }: PackageOptions,
): Promise<readonly string[]> {
  const list = lines(sh`conf=/dev/null`, listVersions(names, pin));
  const refreshFirst = latest === true ? [refreshOrFail] : [];
  const repairAndList = lines(aptEnvironment(), finishInterruptedRun, ...refreshFirst, list);
  const cached = await runTools(host, repairAndList, { what: 'apt-cache madison' });
  try {
    return buildSpecs(names, pin, cached.stdout.toString());
  } catch {
    // The package lists may be outdated or missing, so update them and retry.
    const refreshAndList = lines(defineRefresh, sh`refresh`, list, listProviders(names));
    const updated = await runTools(host, refreshAndList, { what: 'apt-get update' });
    return buildSpecs(names, pin, updated.stdout.toString(), updated.stderr.toString());
  }
}

export async function aptRemove(host: Writer, names: readonly string[]): Promise<void> {
  const what = `apt-get remove ${names.join(' ')}`;
  const remove = sh`set -- ${names}
${expandDebArchitectures}
tool 'dpkg --configure -a' finish
tool ${what} apt remove --allow-change-held-packages -o Dpkg::Options::=--force-remove-reinstreq -- "$@" || fail`;
  await runTools(host, lines(aptEnvironment(), remove), { what });
}

/** Deletes the configuration files of removed packages. `apt-get purge` would also delete those of their dependents. */
export async function aptPurge(host: Writer, names: readonly string[]): Promise<void> {
  const what = `dpkg --purge ${names.join(' ')}`;
  const purge = sh`set -- ${names}
${expandDebArchitectures}
[ $# -eq 0 ] || tool ${what} /usr/bin/dpkg --force-hold --purge -- "$@" || fail`;
  await runTools(host, lines(aptEnvironment(), purge), { what });
}

export async function aptHold(host: Writer, names: readonly string[], held: boolean): Promise<void> {
  const verb = held ? 'hold' : 'unhold';
  const what = `apt-mark ${verb} ${names.join(' ')}`;
  await runTools(
    host,
    sh`tool ${what} apt-mark ${verb} -- ${names} || fail
rm -f ${names.map(heldMarker)}`,
    { what },
  );
}

/** Keeps `apt-get autoremove` from deleting the packages. */
export async function aptMarkManual(host: Writer, names: readonly string[]): Promise<void> {
  const what = `apt-mark manual ${names.join(' ')}`;
  await runTools(host, sh`tool ${what} apt-mark manual -- ${names} || fail`, { what });
}

const heldMarker = (name: string): string => `${heldDir}/${name}`;

/** apt releases the hold of a package that it changes. This sets it again, even if `change` fails or the run is killed. */
export async function keepingAptHolds(
  host: Writer,
  names: readonly string[],
  change: () => Promise<void>,
): Promise<void> {
  if (names.length === 0) return change();
  await host.run(sh`mkdir -p ${heldDir} && touch ${names.map(heldMarker)}`, { what: 'record the holds' });
  try {
    await change();
  } catch (error) {
    // If this fails too, the markers remain for the next run.
    await aptHold(host, names, true).catch(() => undefined);
    throw error;
  }
  await aptHold(host, names, true);
}
