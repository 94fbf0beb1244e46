import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import type { LocalPath } from '../../local/role-files.ts';
import { type LocalFile, localFile } from '../../local/sources.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Change, ExplainContext, Probe, Reader, Resource, Writer } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { absolutePath, baseName } from '../files/paths.ts';
import { onlyRootCan } from '../needs-root.ts';
import { kindWithTraits } from '../traits.ts';
import { aptInstallFile, keepingAptHolds } from './apt.ts';
import { aptRemovalCheck, simulateAptSpecs } from './apt-simulation.ts';
import { dnfInstallFile, installFileCommand } from './dnf.ts';
import { simulateDnf } from './dnf-simulation.ts';
import { detectManager, type PackageManager } from './package-manager.ts';
import { describeRemovals, plannedChange, printInterruptedHold } from './package-plan.ts';
import {
  defineArchitectureRows,
  dnfConf,
  findPackage,
  isHeld,
  isIncomplete,
  type PackageState,
  parsePackageState,
  planHeader,
  readProbe,
} from './package-probe.ts';
import { defineNewer } from './package-version.ts';
import { checkRemovals, installing } from './removals.ts';
import { explainTransaction, type Simulation } from './simulation.ts';

export interface PackageFileOptions {
  /** Allows replacing a newer installed version. By default, a downgrade is refused. */
  readonly allowDowngrade?: boolean;
}

export interface PackageFileState extends PackageState {
  /** The package in the file. Undefined if the file is missing or is not a package. */
  readonly file: { readonly name: string; readonly version: string } | undefined;
}

const extensions: Readonly<Record<PackageManager, string>> = { apt: '.deb', dnf: '.rpm' };

/**
 * Installs a .deb or .rpm file with its dependencies, unless that version is installed. `source` is a path on the host,
 * or `{ from }` for a file on the controller.
 * @throws Refused if the file is not a package for this host, or for a downgrade without `allowDowngrade`
 * @example
 * ```ts
 * await ensure(pkgFile({ from: 'shop_1.4.2_amd64.deb' }));
 * ```
 */
export function pkgFile(
  source: string | { readonly from: LocalPath },
  options: PackageFileOptions = {},
): Resource<PackageFileState> {
  if (typeof source !== 'string') return localPackage(localFile('pkgFile', source.from), options);
  const path = absolutePath('pkgFile', source);
  requireExtension(path);
  // rpm expands patterns in a file name.
  if (/[*?[\]{}]/.test(path))
    throw badInput(`pkgFile ${path}: the path contains a wildcard`, { fix: 'name one file, without *?[]{}' });
  return {
    ...kindWithTraits('pkgFile', { installsPackages: true }),
    id: source,
    needsRoot: onlyRootCan('manage packages'),
    probe: packageFileProbe(path),
    diff: (state) => listChanges(path, state),
    explain: (host, changes, run) => explainFile(host, changes, run, path),
    refuse: (state) => findRefusal(path, state, options),
    apply: (host, state) => install(host, path, state),
    evidence: evidenceOf(['pkgFile', path]),
  };
}

/** apt and dnf recognize a package file by its extension. @throws BadInput for any other file */
function requireExtension(path: string): string {
  const extension = Object.values(extensions).find((candidate) => path.endsWith(candidate));
  if (extension !== undefined) return extension;
  throw badInput(`pkgFile ${path}: not a .deb or .rpm file`, { fix: 'use a name that ends in .deb or .rpm' });
}

/** Only the host can read a package's name and version, so it keeps a copy here, named after the checksum. */
const copiesDir = '/var/lib/konverge/packages';

function localPackage(local: LocalFile, options: PackageFileOptions): Resource<PackageFileState> {
  const path = `${copiesDir}/${local.sha256}${requireExtension(local.path)}`;
  const probe = packageFileProbe(path);

  return {
    ...kindWithTraits('pkgFile', { installsPackages: true }),
    id: baseName(local.path),
    needsRoot: onlyRootCan('manage packages'),
    probe,
    diff: (state) => listChanges(local.path, state),
    explain: (host, changes, run) => explainFile(host, changes, run, path),
    refuse: (state) => findRefusal(local.path, state, options),
    async apply(host, before) {
      if (before.file === undefined) {
        await host.run(sh`mkdir -p ${copiesDir}`, { what: `create ${copiesDir}` });
        await host.upload(local.path, `${path}.part`);
        await host.run(sh`sync -d ${`${path}.part`} && mv -f ${`${path}.part`} ${path}`, { what: 'store the package' });
      }

      const state = await readProbe(host, probe);
      const refusal = state.file === undefined ? invalidFile(local.path, state) : findRefusal(path, state, options);
      if (refusal !== undefined) {
        await host.run(sh`rm -f ${path}`, { what: 'remove the package file' });
        throw refusal;
      }

      await host.run(removeOtherCopies(path), { what: 'remove earlier package files' });
      if (listChanges(path, state).length === 0) return;

      // Only the simulation protects other held packages from dnf, and it had no file so far.
      if (state.manager === 'dnf' && before.file === undefined)
        await explainFile(host, [], { check: false, earlier: [] }, path);
      await install(host, path, state);
    },
    evidence: evidenceOf(['pkgFile', local.sha256]),
  };
}

/** Removes the copies of other versions of the same package. */
const removeOtherCopies = (path: string): Script => sh`${detectManager}
${defineIdentify}
current=$(identify ${path})
for copy in ${copiesDir}/*; do
  [ "$copy" != ${path} ] || continue
  case $(identify "$copy") in "\${current%% *} "*) rm -f "$copy" ;; esac
done`;

/**
 * Defines `identify FILE`, which prints the name and version of a package file. The name includes a foreign
 * architecture. Requires $manager, and sets $native.
 */
const defineIdentify: Script = sh`
case $manager in apt) native=$(dpkg --print-architecture) ;; dnf) native=$(/usr/bin/rpm --eval '%{_arch}') ;; esac
identify() {
  case $manager in
    apt) identity=$(dpkg-deb -W --showformat '\${Package}:\${Architecture} \${Version}' "$1") ;;
    dnf) identity=$(/usr/bin/rpm -qp --nomanifest --nosignature --qf '%{NAME}.%{ARCH} %{EVR}' "$1") ;;
    *) false ;;
  esac 2>/dev/null && printf '%s\n' "$identity" | sed -E "s/(:all|[.]noarch|[:.]$native) / /"
}`;

/** Sets $rows to the installed package that the file of $name would replace. */
const queryReplaced: Script = sh`${defineArchitectureRows}
case $manager:$name in
  apt:*:*) rows=$(architecture_rows "$name" "$name") ;;
  apt:*) rows=$(architecture_rows "$name" "$name:native") ;;
  *) if [ "$(/usr/bin/rpm -qp --nomanifest --nosignature --qf '%{ARCH}' "$path")" = "$native" ]
    then rows=$(architecture_rows "$name" "$name.$native" "$name.noarch" | sed '/ is not installed$/d')
    else rows=$(architecture_rows "$name" "$name"); fi ;;
esac || exit`;

function packageFileProbe(path: string): Probe<PackageFileState> {
  // The version reaches rpm's Lua interpreter in `newer`, so other characters than those of a version are rejected.
  const inspect = sh`
path=${path}
package=$(identify "$path") || package=
case $package in '' | *[!A-Za-z0-9.+~^_:\ -]*) ;; *)
  name=\${package%% *} version=\${package#* }
  ${queryReplaced}
  printf '%s\nfile %s\n' "$rows" "$package"
  tab=${'\t'}
  current=\${rows#"$name$tab"}; current=\${current%%"$tab"*}
  case $rows in "$name$tab"?*) if [ "$current" ] && newer "$current" "$version"; then echo "newer $name"; fi ;; esac
  ${planHeader('install')}
  ${printInterruptedHold}
esac`;
  return {
    script: lines(detectManager, defineIdentify, defineNewer, inspect, dnfConf),
    parse(out) {
      const [, name, version] = /^file (\S+) (\S+)$/m.exec(out.toString()) ?? [];
      const file = name === undefined || version === undefined ? undefined : { name, version };
      return { ...parsePackageState(out, 'install'), file };
    },
  };
}

function listChanges(path: string, state: PackageFileState): readonly Change[] {
  // An earlier resource may still create the file.
  if (state.file === undefined) return [{ path: `install ${baseName(path)}` }];
  const { name, version } = state.file;
  const current = findPackage(state, name, false);
  const isInstalled = current?.version === version && current.status === 'installed';
  if (isInstalled) return isHeld(state, name) && !current.held ? [{ path: `hold ${name}` }] : [];
  const from = current?.status === 'installed' ? current.version : current && `${current.version} ${current.status}`;
  const to = current?.newer === true ? `${version} (downgrade)` : version;
  return [plannedChange({ name, from, to }), ...(isHeld(state, name) ? [{ path: `keep the hold of ${name}` }] : [])];
}

async function explainFile(
  host: Reader,
  changes: readonly Change[],
  run: ExplainContext | undefined,
  path: string,
): Promise<readonly Change[]> {
  const { manager, file } = await readProbe(host, packageFileProbe(path));
  if (file === undefined) return changes;
  const withDnf: Simulation = (isFresh) => simulateDnf(host, installFileCommand(path), [file.name], isFresh);
  const simulate = manager === 'apt' ? simulateAptSpecs(host, [path], {}) : withDnf;
  return checkRemovals(
    host,
    installing([file.name]),
    await explainTransaction(changes, run, simulate, describeRemovals),
  );
}

function findRefusal(path: string, state: PackageFileState, options: PackageFileOptions): KonvergeError | undefined {
  const extension = extensions[state.manager];
  if (!path.endsWith(extension)) {
    return refused(`${baseName(path)} cannot be installed with ${state.manager}, which this host uses`, {
      fix: `use a ${extension} file for this host; facts.os.family tells the two families apart`,
    });
  }
  if (state.file === undefined || options.allowDowngrade === true) return undefined;
  const current = findPackage(state, state.file.name, false);
  if (current?.newer !== true) return undefined;
  return refused(`cannot downgrade ${state.file.name} from ${current.version} to ${state.file.version}`, {
    fix: 'use a later package file, or set allowDowngrade',
  });
}

const invalidFile = (path: string, { manager }: PackageState): KonvergeError =>
  refused(`${path} is missing or is not a valid ${extensions[manager]} package`, {
    touched: false,
    fix: 'check the path, and that the file was downloaded or copied completely',
  });

/** `findRefusal` has ruled out a downgrade that is not allowed. */
async function install(host: Writer, path: string, state: PackageFileState): Promise<void> {
  if (state.file === undefined) throw invalidFile(path, state);
  if (state.manager === 'dnf') return dnfInstallFile(host, path);
  const names = [state.file.name];
  const held = names.filter((name) => isHeld(state, name));
  const check = aptRemovalCheck(host, installing(names), {});
  await keepingAptHolds(host, held, () => aptInstallFile(host, path, isIncomplete(state, names), check));
}
