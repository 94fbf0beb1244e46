import { batchable } from '../../script/batch.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import { parseDnfExcludes } from './dnf-excludes.ts';
import { detectManager, type PackageManager, parseManager } from './package-manager.ts';
import { newerThan } from './package-version.ts';

/** One package as the host's database has it. */
export interface InstalledPackage {
  readonly version: string;
  /** `installed`, or what a killed run left: `half-configured`, `unpacked`, … (dpkg(1), package states) */
  readonly status: string;
  readonly held: boolean;
  /** later than the wished version, as the host's own package manager orders them */
  readonly newer: boolean;
  /** names that it can be asked for by, its own one first */
  readonly provides: readonly string[];
}

export interface PackageState {
  readonly manager: PackageManager;
  readonly packages: readonly InstalledPackage[];
}

/** dpkg's own states of a package whose files are not there. */
const gone = ['not-installed', 'config-files'];

/** Holds are read from dpkg's database and from dnf.conf(5): `apt-mark` and `dnf` take 20 to 500 times as long. */
export function packageProbe(names: readonly string[], pin?: string): Probe<PackageState> {
  if (pin === undefined) return { script: anyVersion({ names }), parse };
  return { script: lines(detectManager, query(names), newerThan(pin), dnfConf), parse };
}

interface Asked {
  readonly names: readonly string[];
}

/** dpkg-query(1) reads its whole database to tell of one package. Who asks for some finds them among those of others. */
const anyVersion = batchable<Asked>(
  ({ names }) => lines(detectManager, query(names), dnfConf),
  (all) => ({
    script: lines(detectManager, query([...new Set(all.flatMap(({ names }) => names))]), dnfConf),
    answers: (out) => all.map(() => out),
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

const mark = '# dnf.conf';
const dnfConf = sh`
echo ${mark}
if [ "$manager" = dnf ] && [ -r /etc/dnf/dnf.conf ]; then cat /etc/dnf/dnf.conf; fi`;

function parse(out: Buffer): PackageState {
  const text = out.toString();
  const end = text.indexOf(`\n${mark}\n`);
  const [word, ...rows] = text.slice(0, end).split('\n');
  const manager = parseManager(word);
  const isExcluded = parseDnfExcludes(text.slice(end + mark.length + 2));
  const packages = rows.flatMap((row) => {
    const [name, version, status, last] = row.split('\t');
    if (name === undefined || version === undefined || status === undefined || last === undefined) return [];
    if (gone.includes(status)) return [];
    return {
      version,
      // Triggers that wait for another package leave this one usable.
      status: status.startsWith('triggers-') ? 'installed' : status,
      held: manager === 'apt' ? last === 'hold' : isExcluded(name),
      newer: rows.includes(`newer ${name}`),
      provides: [name, ...(manager === 'apt' ? [] : last.trim().split(' '))],
    };
  });
  return { manager, packages };
}

/** Those of the named packages that the host has. */
export const listInstalled = (names: readonly string[], state: PackageState) =>
  names.flatMap((name) => {
    const found = findPackage(state, name, false);
    return found === undefined ? [] : [{ name, version: found.version }];
  });

/** The package that a name stands for. Only a wish without a version may be met by another package that provides it. */
export function findPackage(state: PackageState, name: string, byProvides: boolean): InstalledPackage | undefined {
  const own = state.packages.find((each) => each.provides[0] === name);
  return own ?? (byProvides ? state.packages.find((each) => each.provides.includes(name)) : undefined);
}
