import { batchable } from '../../script/batch.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import { parseDnfExcludes } from './dnf-excludes.ts';
import { detectManager, type PackageManager, parseManager } from './package-manager.ts';
import { newerThan } from './package-version.ts';

/** An entry in the host's package database. */
export interface InstalledPackage {
  readonly version: string;
  /** `installed`, or the state after an interrupted run, such as `half-configured` or `unpacked` (dpkg(1)). */
  readonly status: string;
  readonly held: boolean;
  /** True if the host's package manager orders it after the pinned version. */
  readonly newer: boolean;
  /** The package's own name, followed by the names it provides. */
  readonly provides: readonly string[];
}

export interface PackageState {
  readonly manager: PackageManager;
  readonly packages: readonly InstalledPackage[];
}

/** The dpkg states of a package whose files are not installed. */
const uninstalledStates = ['not-installed', 'config-files'];

/** Reads holds from the dpkg database and dnf.conf(5), because `apt-mark` and `dnf` take 20 to 500 times as long. */
export function packageProbe(names: readonly string[], pin?: string): Probe<PackageState> {
  if (pin === undefined) return { script: unpinnedQuery({ names }), parse };
  return { script: lines(detectManager, query(names), newerThan(pin), dnfConf), parse };
}

/** dpkg-query(1) reads its whole database even for one package, so batched probes share one query and its output. */
const unpinnedQuery = batchable<{ readonly names: readonly string[] }>(
  ({ names }) => lines(detectManager, query(names), dnfConf),
  (queries) => ({
    script: lines(detectManager, query([...new Set(queries.flatMap(({ names }) => names))]), dnfConf),
    answers: (out) => queries.map(() => out),
  }),
);

const query = (names: readonly string[]): Script => sh`
case $manager in
apt)
  rows=$(dpkg-query -W -f '\${Package}\t\${Version}\t\${db:Status-Status}\t\${db:Status-Want}\n' -- ${names} 2>/dev/null)
  [ $? -le 1 ] || exit;;
dnf) rows=$(/usr/bin/rpm -q --whatprovides --qf '%{NAME}\t%{EVR}\tinstalled\t[%{PROVIDENAME} ]\n' -- ${names});;
esac
printf '%s\n' "$rows"`;

const dnfConfMarker = '# dnf.conf';
const dnfConf = sh`
echo ${dnfConfMarker}
if [ "$manager" = dnf ] && [ -r /etc/dnf/dnf.conf ]; then cat /etc/dnf/dnf.conf; fi`;

function parse(out: Buffer): PackageState {
  const text = out.toString();
  const end = text.indexOf(`\n${dnfConfMarker}\n`);
  const [managerName, ...rows] = text.slice(0, end).split('\n');
  const manager = parseManager(managerName);
  const isExcluded = parseDnfExcludes(text.slice(end + dnfConfMarker.length + 2));
  const packages = rows.flatMap((row) => {
    const [name, version, status, last] = row.split('\t');
    if (name === undefined || version === undefined || status === undefined || last === undefined) return [];
    if (uninstalledStates.includes(status)) return [];
    return {
      version,
      // A package with pending triggers is usable.
      status: status.startsWith('triggers-') ? 'installed' : status,
      held: manager === 'apt' ? last === 'hold' : isExcluded(name),
      newer: rows.includes(`newer ${name}`),
      provides: [name, ...(manager === 'apt' ? [] : last.trim().split(' '))],
    };
  });
  return { manager, packages };
}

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
