import { memoizeWeakly } from '../../core/memoize.ts';
import { batchable } from '../../script/batch.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import type { Probe, Reader } from '../contract.ts';
import { withQuery } from '../query.ts';
import { defineDpkgQuery, hasDebArchitecture, hasRpmArchitecture, withoutRpmArchitecture } from './architecture.ts';
import { parseDnfExcludes } from './dnf-excludes.ts';
import { detectManager, type PackageManager, packageNames, parseManager } from './package-manager.ts';
import { type PackagePlan, parsePlan } from './package-plan.ts';
import { newerThan } from './package-version.ts';

/** An entry in the host's package database. */
export interface InstalledPackage {
  readonly version: string;
  /** `installed`, or the state after an interrupted run, such as `half-configured` or `unpacked` (dpkg(1)). */
  readonly status: string;
  readonly held: boolean;
  /** True if the host's package manager orders it after the pinned version. */
  readonly newer: boolean;
  /**
   * The package's own name, followed by the names it provides. A name that was queried with an architecture is followed
   * by the name that the package has in plans.
   */
  readonly provides: readonly string[];
}

export interface PackageState {
  readonly manager: PackageManager;
  readonly packages: readonly InstalledPackage[];
  /** What the resource's transaction would do. Undefined if there is nothing to do or the probe did not ask. */
  readonly plan?: PackagePlan;
  /** The packages that dpkg has removed, but whose configuration files remain. */
  readonly unpurged?: readonly string[];
  /** The packages that are held although they are not installed, which keeps apt from installing them. */
  readonly blocked?: readonly string[];
  /** The packages that are marked as dependencies, so that `autoremove` may delete them. */
  readonly automatic?: readonly string[];
}

/** The dpkg states of a package whose files are not installed. */
const uninstalledStates = ['not-installed', 'config-files'];

export interface PackageQuery {
  readonly names: readonly string[];
  /** Also reports whether the installed versions are later than this one. */
  readonly pin?: string | undefined;
  /** Also looks for the providers of apt's virtual packages. rpm always does. */
  readonly virtual?: boolean;
  /** Also reports which of the packages are marked as dependencies. */
  readonly marks?: boolean;
  /** A script from package-plan.ts, and a name for it that is unique among the queries of one batch. */
  readonly plan?: { readonly name: string; readonly script: Script };
  /** Keeps the query out of batches, because its plan must see only its own packages in $installed. */
  readonly alone?: boolean;
}

/** Reads holds from the dpkg database and dnf.conf(5), because `apt-mark` and `dnf` take 20 to 500 times as long. */
export function packageProbe(query: PackageQuery): Probe<PackageState> {
  const isAlone = query.pin !== undefined || query.alone === true;
  return {
    script: isAlone ? queryScript([query]) : batchedQuery(query),
    parse: (out) => parsePackageState(out, query.plan?.name),
  };
}

/** Reads the installed version of a package, such as `1.22.1-9`, or undefined if it is not completely installed. */
export function packageVersion(name: string): Probe<string | undefined> {
  const probe = packageProbe({ names: packageNames(name) });
  const parse = (out: Buffer): string | undefined => {
    const installed = findPackage(probe.parse(out), name, false);
    return installed?.status === 'installed' ? installed.version : undefined;
  };
  return withQuery({ kind: 'packages' }, { script: probe.script, parse, assumed: undefined });
}

/** dpkg-query(1) reads its whole database even for one package, so batched probes share one query and its output. */
const batchedQuery = batchable<PackageQuery>(
  (query) => queryScript([query]),
  (queries) => ({ script: queryScript(queries), answers: (out) => queries.map(() => out) }),
);

function queryScript(queries: readonly PackageQuery[]): Script {
  const listNames = (list: readonly PackageQuery[]): readonly string[] => [
    ...new Set(list.flatMap(({ names }) => names)),
  ];
  const virtualNames = listNames(queries.filter(({ virtual }) => virtual)).filter((name) => !hasDebArchitecture(name));
  const marked = listNames(queries.filter(({ marks }) => marks));
  return lines(
    detectManager,
    queryRows(listNames(queries)),
    listInstalledNames,
    ...(virtualNames.length === 0 ? [] : [findProviders(virtualNames)]),
    sh`printf '%s\n' "$rows"`,
    ...(marked.length === 0 ? [] : [printAutomatic(listNames(queries).filter((name) => !marked.includes(name)))]),
    ...queries.flatMap(({ pin }) => (pin === undefined ? [] : [newerThan(pin)])),
    ...queries.flatMap(({ plan }) => (plan === undefined ? [] : [planHeader(plan.name), plan.script])),
    dnfConf,
  );
}

const defineAutomatic = shellFile(new URL('./automatic-marks.sh', import.meta.url));

const printAutomatic = (ignored: readonly string[]): Script => sh`${defineAutomatic()}
print_automatic "$manager" "$installed" ${ignored.join(' ')} 2>/dev/null`;

const dpkgFields = ['Version', 'db:Status-Status', 'db:Status-Want'].map((field) => `\\t\${${field}}`).join('');
const dpkgRow = `\${Package}${dpkgFields}`;

/** Sets $rows to one line per package: name, version, status, and the hold (apt) or the provided names (dnf). */
export function queryRows(names: readonly string[]): Script {
  const plain = names.filter((name) => !hasDebArchitecture(name));
  const addRows = (manager: PackageManager, name: string): Script =>
    sh`if [ "$manager" = ${manager} ]; then rows="$rows
$(architecture_rows ${name} ${name})" || exit; fi`;
  const additions = [
    ...names.filter(hasDebArchitecture).map((name) => addRows('apt', name)),
    ...names.filter(hasRpmArchitecture).map((name) => addRows('dnf', name)),
  ];
  const query = plain.length === 0 ? sh`rows=` : queryPlainNames(plain);
  return additions.length === 0 ? query : lines(query, defineArchitectureRows, ...additions);
}

/** Defines `architecture_rows LABEL NAME…`, which prints the rows of a name with an architecture, as those of LABEL. */
export const defineArchitectureRows: Script = sh`${defineDpkgQuery}
architecture_rows() {
  label=$1; shift
  case $manager in
    apt) dpkg_query "$label"${`${dpkgFields}\\t@\\n`} "$1" ;;
    dnf) /usr/bin/rpm -q --qf "$label"'\t%{EVR}\tinstalled\t%{NAME}\n' -- "$@" || : ;;
  esac
}`;

const queryPlainNames = (names: readonly string[]): Script => sh`
case $manager in
apt)
  rows=$(dpkg-query -W -f ${`${dpkgRow}\\n`} -- ${names} 2>/dev/null)
  [ $? -le 1 ] || exit;;
dnf) rows=$(/usr/bin/rpm -q --whatprovides --qf '%{NAME}\t%{EVR}\tinstalled\t[%{PROVIDENAME} ]\n' -- ${names});;
esac`;

/** Sets $installed to the names in $rows, each between spaces. It starts no process. */
const listInstalledNames = sh`
tab=${'\t'} newline=${'\n'} installed=' ' provided=' '
IFS=$newline; set -f
for row in $rows; do
  case $row in
    *"$tab"not-installed"$tab"* | *"$tab"config-files"$tab"*) ;;
    *"$tab"*) installed="$installed\${row%%"$tab"*} " ;;
  esac
done
unset IFS; set +f`;

/**
 * Adds a row for each installed provider of a missing name, with that name as a fifth field. As in apt, a provider
 * counts only if no repository has a real package of that name.
 */
const findProviders = (names: readonly string[]): Script => sh`
for name in ${names}; do
  case $manager$installed in apt*" $name "*) continue ;; apt*) ;; *) break ;; esac
  providers=\${providers-$(dpkg-query -W -f ${`${dpkgRow}\\t \${Provides},\\n`} | grep "\${tab}installed$tab.*$tab [^,]")}
  case $providers in *" $name,"* | *" $name "*) ;; *) continue ;; esac
  [ -z "$(apt-cache madison -- "$name" 2>/dev/null)" ] || continue
  row=$(printf '%s\n' "$providers" | grep -F -m 1 -e " $name," -e " $name ")
  rows="$rows$newline\${row%"$tab"*}$tab$name" installed="$installed\${row%%"$tab"*} " provided="$provided$name "
done`;

export const planHeader = (name: string): Script => sh`echo ${`plan ${name}`}`;

const dnfConfMarker = '# dnf.conf';
export const dnfConf: Script = sh`
echo ${dnfConfMarker}
if [ "$manager" = dnf ] && [ -r /etc/dnf/dnf.conf ]; then cat /etc/dnf/dnf.conf; fi`;

export function parsePackageState(out: Buffer, planName?: string): PackageState {
  const { manager, packages, planRows, ...lists } = parseShared(out);
  if (planName === undefined) return { manager, packages };

  const rows = planRows.get(planName) ?? [];
  return { manager, packages, ...lists, ...(rows.length > 0 && { plan: parsePlan(rows) }) };
}

interface SharedOutput extends Omit<PackageState, 'plan'> {
  /** By the name of the plan. */
  readonly planRows: ReadonlyMap<string, readonly string[]>;
}

/** The probes of a batch all get the same output. */
const parseShared = memoizeWeakly((out: Buffer): SharedOutput => {
  const text = out.toString();
  const end = text.indexOf(`\n${dnfConfMarker}\n`);
  const [head = '', ...plans] = text.slice(0, end).split('\nplan ');
  const [managerName, ...rows] = head.split('\n');
  const manager = parseManager(managerName);
  const isExcluded = parseDnfExcludes(text.slice(end + dnfConfMarker.length + 2));

  const allRows = new Set(rows);
  const table = rows.map((row) => row.split('\t'));
  const packages = table.flatMap(([name = '', version, status, last, ...virtual]) => {
    if (version === undefined || status === undefined || last === undefined) return [];
    if (uninstalledStates.includes(status)) return [];
    return {
      version,
      // A package with pending triggers is usable.
      status: status.startsWith('triggers-') ? 'installed' : status,
      held: manager === 'apt' ? last === 'hold' : isExcluded(withoutRpmArchitecture(name)),
      newer: allRows.has(`newer ${name}`),
      provides: [name, ...(manager === 'apt' ? virtual : last.trim().split(' '))],
    };
  });

  // Of two plans with the same name, the first counts.
  const planRows = plans.toReversed().map((plan) => {
    const [name = '', ...own] = plan.split('\n');
    return [name, own] as const;
  });
  const unpurged = table.flatMap(([name = '', , status]) => (status === 'config-files' ? [name] : []));
  const blocked = table.flatMap(([name = '', , status = '', want]) =>
    want === 'hold' && uninstalledStates.includes(status) ? [name] : [],
  );
  const automatic = rows.flatMap((row) => /^auto (\S+)$/.exec(row)?.[1] ?? []);

  return {
    manager,
    packages,
    planRows: new Map(planRows),
    ...(automatic.length > 0 && { automatic }),
    ...(blocked.length > 0 && { blocked }),
    ...(unpurged.length > 0 && { unpurged }),
  };
});

/** Returns the named packages that are installed. */
export const listInstalled = (names: readonly string[], state: PackageState) =>
  names.flatMap((name) => {
    const installed = findPackage(state, name, false);
    return installed === undefined ? [] : [{ name, version: installed.version }];
  });

/** Finds a package by name or, with `byProvides` (only for unpinned packages), by a name it provides. */
export function findPackage(state: PackageState, name: string, byProvides: boolean): InstalledPackage | undefined {
  const exact = state.packages.find((entry) => entry.provides[0] === name);
  return exact ?? (byProvides ? state.packages.find((entry) => entry.provides.includes(name)) : undefined);
}

/** Plans leave out the architecture, unless it is a foreign one of apt. */
export const nameInPlans = ({ provides: [name = '', printed = name] }: InstalledPackage): string =>
  hasDebArchitecture(name) || hasRpmArchitecture(name) ? printed : name;

/** Whether the package is held, or was before an interrupted run. */
export const isHeld = (state: PackageState, name: string): boolean =>
  findPackage(state, name, false)?.held === true ||
  [...(state.blocked ?? []), ...(state.plan?.wereHeld ?? [])].includes(name);

/** Probes again, for an `explain` or in the middle of an apply. */
export const readProbe = async <State>(host: Reader, probe: Probe<State>): Promise<State> =>
  probe.parse((await host.run(probe.script, { what: 'read the package database' })).stdout);

/** Whether dpkg was interrupted while it unpacked one of these packages. */
export const isIncomplete = (state: PackageState, names: readonly string[]): boolean =>
  names.some((name) => findPackage(state, name, false)?.status === 'half-installed');
