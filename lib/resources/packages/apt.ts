import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import type { Writer } from '../contract.ts';
import { nonEmptyLines } from '../parse.ts';
import { expandDebArchitectures, hasDebArchitecture } from './architecture.ts';
import { ambiguousPackage, packageMissing } from './package-errors.ts';
import type { PackageOptions } from './package-manager.ts';
import { printAptPreferences } from './package-plan.ts';
import { queryRows } from './package-probe.ts';
import { runTools } from './package-tools.ts';
import { meetsPin, parseVersions } from './package-version.ts';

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
shim_dir=/var/lib/konverge/no-start
mkdir -p "$shim_dir" && printf '%s\n' ${wrapperProgram().text} >"$shim_dir/systemctl" || exit 1
chmod 755 "$shim_dir/systemctl" || exit 1
export PATH="$shim_dir:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
apt() {
  apt-get -q -y -o DPkg::Path="$PATH" -o Acquire::Retries=3 \
    -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold --no-install-recommends "$@"
}
finish() { /usr/bin/dpkg --configure -a --force-confdef --force-confold >&2; }`;

/** Defines `refresh OPTION…`, which runs `apt-get update` and fails if any repository cannot be read. */
export const defineRefresh: Script = sh`
update() { apt-get -q -o Acquire::Retries=3 -o APT::Update::Error-Mode=any "$@" update >&2; }
refresh() { tool 'apt-get update' update "$@"; }`;

const finishInterruptedRun: Script = sh`tool 'dpkg --configure -a' finish || fail`;

/** Prints the versions in the repositories, and the rows of the installed packages. */
function listVersions(names: readonly string[]): Script {
  const plain = names.filter((name) => !hasDebArchitecture(name));
  const madison = (list: readonly string[]): Script => sh`tool 'apt-cache madison' apt-cache madison -- ${list}`;
  return lines(
    ...(plain.length === 0 ? [] : [sh`${madison(plain)} || fail`]),
    // apt leaves out the native architecture.
    ...names.filter(hasDebArchitecture).map((name) => sh`${madison([name])} | sed ${`s/^[^|]*|/${name} |/`}`),
    sh`manager=apt`,
    queryRows(names),
    sh`printf '%s\n' "$rows"`,
  );
}

/** Returns the versions of a package that are completely installed, from the output of `listVersions`. */
const parseInstalledVersions = (out: string, name: string): readonly string[] =>
  out.split('\n').flatMap((row) => {
    const [rowName, version, status] = row.split('\t');
    return rowName === name && status === 'installed' ? (version ?? []) : [];
  });

const listProviders = (names: readonly string[]): Script => sh`apt-cache showpkg -- ${names} 2>/dev/null || :`;

/**
 * Returns the install argument for each name, `name=version` if pinned. `out` has the `name | version | source` rows of
 * `apt-cache madison`, which lists the newest version first. apt itself chooses the only provider of a virtual package.
 * @throws PackageMissing with the available versions
 */
function buildSpecs(names: readonly string[], pin: string | undefined, out: string, stderr = ''): readonly string[] {
  return names.map((name) => {
    const versions = parseVersions(out, name);
    // A package that the repair has just completed need not come from a repository.
    const candidates = [...versions, ...parseInstalledVersions(out, name)];
    const providers = candidates.length === 0 && pin === undefined ? parseProviders(out, name) : [];
    if (providers.length > 1) throw ambiguousPackage(name, providers);
    if (providers.length === 1) return name;
    const version = pin === undefined ? candidates[0] : candidates.find((candidate) => meetsPin(candidate, pin));
    if (version === undefined) throw packageMissing(name, pin, versions, stderr);
    return pin === undefined ? name : `${name}=${version}`;
  });
}

/** Returns the packages under `Reverse Provides:` in the output of `apt-cache showpkg`. */
function parseProviders(out: string, name: string): readonly string[] {
  const section = out.split(/^Package: /m).find((part) => part.startsWith(`${name}\n`)) ?? '';
  const [, rows = ''] = section.split(/^Reverse Provides: *\n/m);
  return [...new Set(nonEmptyLines(rows).map((row) => row.replace(/ .*/, '')))];
}

/** Installs all packages in one transaction. @throws PackageMissing, CommandFailed */
export async function aptInstall(host: Writer, names: readonly string[], desired: PackageOptions): Promise<void> {
  const specs = await resolveSpecs(host, names, desired);
  const what = `apt-get install ${specs.join(' ')}`;
  await runTools(host, lines(aptEnvironment(), installScript(what, specs, desired)), { what });
}

const installOptions = ({ allowDowngrade, recommends }: PackageOptions): readonly string[] => [
  '--allow-change-held-packages',
  ...(allowDowngrade === true ? ['--allow-downgrades'] : []),
  ...(recommends === true ? ['--install-recommends'] : []),
];

const refreshOrFail: Script = lines(defineRefresh, sh`refresh || fail`);

/** Updates the package lists, then upgrades the named packages, or all packages if `names` is empty. */
export async function aptUpgrade(host: Writer, names: readonly string[], desired: PackageOptions = {}): Promise<void> {
  const isAll = names.length === 0;
  const args = isAll ? ['upgrade', '--with-new-pkgs'] : ['install', ...installOptions(desired), '--', ...names];
  const what = isAll ? 'apt-get upgrade' : `apt-get install ${names.join(' ')}`;
  const upgrade = sh`tool ${what} apt ${args} || fail`;
  await runTools(host, lines(aptEnvironment(), finishInterruptedRun, refreshOrFail, upgrade), { what });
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
tool ${what} apt_except upgrade --with-new-pkgs --download-only || fail`;
  await runTools(host, lines(aptEnvironment(), defineAptExcept(exclude), refreshOrFail, download), { what });
}

/** Exits 0 if dpkg has a journal to replay, or a package is partly installed. */
export const hasUnfinishedDpkgRun: Script = sh`{ ls /var/lib/dpkg/updates | grep -qx '[0-9]*' ||
  dpkg-query -W -f ${'${db:Status-Status}\\n'} | grep -qvx -e installed -e config-files -e not-installed; }`;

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
if ${hasUnfinishedDpkgRun}; then tool 'apt-get install --fix-broken' apt_except install --fix-broken --no-remove || fail; fi
tool ${what} apt_except upgrade --with-new-pkgs || fail
${resumeStoppedUnits}`;
  await runTools(host, lines(aptEnvironment(), defineAptExcept(exclude), upgrade), { what });
}

/** Installs a .deb file, and its dependencies from the repositories. Missing or outdated lists are updated first. */
export async function aptInstallFile(host: Writer, path: string, desired: PackageOptions): Promise<void> {
  const what = `apt-get install ${path}`;
  await runTools(host, lines(aptEnvironment(), finishInterruptedRun, installScript(what, [path], desired)), { what });
}

const installScript = (what: string, specs: readonly string[], desired: PackageOptions): Script => sh`
${defineRefresh}
tool ${what} apt install ${installOptions(desired)} --download-only -- ${specs} || refresh
tool ${what} apt install ${installOptions(desired)} -- ${specs} || fail`;

async function resolveSpecs(
  host: Writer,
  names: readonly string[],
  { version: pin, latest }: PackageOptions,
): Promise<readonly string[]> {
  const refreshFirst = latest === true ? [refreshOrFail] : [];
  const repairAndList = lines(aptEnvironment(), finishInterruptedRun, ...refreshFirst, listVersions(names));
  const cached = await runTools(host, repairAndList, { what: 'apt-cache madison' });
  try {
    return buildSpecs(names, pin, cached.stdout.toString());
  } catch {
    // The package lists may be outdated or missing, so update them and retry.
    const refreshAndList = lines(defineRefresh, sh`refresh`, listVersions(names), listProviders(names));
    const updated = await runTools(host, refreshAndList, { what: 'apt-get update' });
    return buildSpecs(names, pin, updated.stdout.toString(), updated.stderr.toString());
  }
}

export async function aptRemove(host: Writer, names: readonly string[]): Promise<void> {
  const what = `apt-get remove ${names.join(' ')}`;
  const remove = sh`set -- ${names}
${expandDebArchitectures}
tool ${what} apt remove --allow-change-held-packages -- "$@" || fail`;
  await runTools(host, lines(aptEnvironment(), finishInterruptedRun, remove), { what });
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
  await runTools(host, sh`tool ${what} apt-mark ${verb} -- ${names} || fail`, { what });
}
