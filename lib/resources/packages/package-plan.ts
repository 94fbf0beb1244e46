import { type Script, sh } from '../../script/sh.ts';
import type { Change } from '../contract.ts';
import { expandDebArchitectures } from './architecture.ts';

/** A package that a transaction would install, upgrade or remove. */
export interface PlannedPackage {
  readonly name: string;
  readonly from: string | undefined;
  /** Undefined for a removal. */
  readonly to: string | undefined;
}

/** What a transaction would do, according to the package manager. */
export interface PackagePlan {
  readonly packages: readonly PlannedPackage[];
  /** True if apt would have to remove a package that the system cannot work without, or a held one. */
  readonly removesEssential: boolean;
  /** True if the repositories could not be read, or the dependencies could not be resolved. */
  readonly failed: boolean;
}

// The scripts below are parts of the package probe, which sets $manager, $installed and $provided. They print the rows
// of apt-get(8) --simulate: `Inst NAME [OLD] (NEW …)` and `Remv NAME [OLD]`.

export const simulateApt: Script = sh`apt-get -q -s -o Dir::Log::Planner= -o APT::Cmd::Pattern-Only=true --no-install-recommends`;

/** Lists what apt would remove to install the missing packages. dnf never removes a conflicting package. */
export const installPlan = (names: readonly string[]): Script => sh`
set --
for name in ${names}; do case "$installed$provided" in *" $name "*) ;; *) set -- "$@" "$name" ;; esac; done
if [ $# -gt 0 ] && [ "$manager" = apt ]; then ${simulateApt} install -- "$@" 2>/dev/null | grep '^Remv '; fi`;

/** Lists the packages that a removal takes with it. rpm names only direct dependents, so it is asked until none is left. */
export const removalPlan = (names: readonly string[]): Script => sh`
set --
for name in ${names}; do case $installed in *" $name "*) set -- "$@" "$name" ;; esac; done
if [ $# -eq 0 ]; then :
elif [ "$manager" = apt ]; then
  ${expandDebArchitectures}
  ${simulateApt} remove -- "$@" 2>/dev/null
else
  while count=$#; do
    for name in $(/usr/bin/rpm -e --test --allmatches -- "$@" 2>&1 | sed -n 's/.* is needed by (installed) //p'); do
      case " $* " in *" $name "*) ;; *) set -- "$@" "$name" ;; esac
    done
    [ $# -gt "$count" ] || break
  done
  /usr/bin/rpm -q --qf 'Remv %{NAME} [%{EVR}]\n' -- "$@"
fi`;

/** Prints the host's apt_preferences(5), after pins that leave the excluded packages without a version to install. */
export const printAptPreferences = (exclude: readonly string[]): Script => sh`{
  for name in ${exclude}; do printf 'Package: %s\nPin: version *\nPin-Priority: -1\n\n' "$name"; done
  [ ! -e /etc/apt/preferences ] || cat /etc/apt/preferences
}`;

export const dnfExcludeOptions = (exclude: readonly string[]): readonly string[] =>
  exclude.map((name) => `--exclude=${name}`);

/**
 * Lists the upgrades that the repositories have now, for the queried packages or for all. apt updates a temporary copy
 * of its lists without running its hooks, so that the probe needs no lock and leaves the host unchanged.
 */
export function upgradePlan(scope: 'queried' | 'all', exclude: readonly string[] = []): Script {
  const isAll = scope === 'all';
  // A hold is an exclude in the main section. The resource decides what a hold means for a named package.
  const dnfScope = isAll ? sh`${dnfExcludeOptions(exclude)}` : sh`--setopt=disable_excludes=main -- $installed`;
  return sh`
if ${isAll ? sh`false` : sh`[ "$installed" = ' ' ]`}; then :
elif [ "$manager" = apt ]; then (
  d=$(mktemp -d /var/tmp/konverge-apt.XXXXXX) || exit
  trap 'rm -rf "$d"' EXIT
  chmod 755 "$d" && mkdir "$d/lists" || exit
  cp -Pp /var/lib/apt/lists/*_* "$d/lists"
  printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success Post-Invoke-Stats >"$d/conf"
  printf 'Dir::State::lists "%s/lists"; Dir::Cache::pkgcache "%s/cache"; Dir::Cache::srcpkgcache "";\n' "$d" "$d" >>"$d/conf"
  ${exclude.length === 0 ? sh`:` : excludeFromApt(exclude)}
  apt-get -c "$d/conf" -q -o APT::Update::Error-Mode=any update >/dev/null &&
    ${simulateApt} -c "$d/conf" ${isAll ? sh`upgrade --with-new-pkgs` : sh`install -- $installed`}
)
else (
  rows=$(dnf -q --refresh --setopt=skip_if_unavailable=False repoquery --upgrades --latest-limit 1 --qf 'Inst %{name} (%{evr})\n' ${dnfScope}) || exit
  [ -n "$rows" ] || exit 0
  # The plugin versionlock does not apply to repoquery.
  allowed=$(dnf -q check-update ${dnfScope}) || [ $? = 100 ] || exit
  printf '%s\n' "$allowed" @@ "$rows" |
    awk '$1 == "@@" { listed = 1 } !listed && sub(/[.][^.]*$/, "", $1) { names[$1] } listed && $2 in names'
)
fi 2>/dev/null || echo failed`;
}

const excludeFromApt = (exclude: readonly string[]): Script => sh`${printAptPreferences(exclude)} >"$d/preferences"
  printf 'Dir::Etc::Preferences "%s/preferences";\n' "$d" >>"$d/conf"`;

export function parsePlan(rows: readonly string[]): PackagePlan {
  const packages = new Map<string, PlannedPackage>();
  for (const row of rows) {
    const [, verb, name, from, to] = /^(Inst|Remv) (\S+)(?: \[([^\s\]]+)\])?(?: \(([^\s)]+))?/.exec(row) ?? [];
    if (name !== undefined) packages.set(name, { name, from, to: verb === 'Inst' ? to : undefined });
  }
  return {
    packages: [...packages.values()],
    removesEssential: rows.some((row) => /essential packages will be removed|have unmet dependencies/i.test(row)),
    failed: rows.includes('failed'),
  };
}

export const listRemovals = (plan: PackagePlan | undefined): readonly PlannedPackage[] =>
  plan?.packages.filter(({ to }) => to === undefined) ?? [];

/** Describes one step of a plan. `reason` explains why a package that was not named is removed. */
export function plannedChange({ name, from, to }: PlannedPackage, reason = 'conflict'): Change {
  if (to === undefined) return { path: `${name} (${reason})`, from };
  return from === undefined ? { path: `install ${name}`, to } : { path: name, from, to };
}

/** The change for a plan that failed. Applying it reports the package manager's error. */
export const refreshChange: Change = { path: 'refresh the package lists, which failed in the probe' };
