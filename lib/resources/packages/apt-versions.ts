// Finds the version that apt must install for a name.

import { lines, type Script, sh } from '../../script/sh.ts';
import { nonEmptyLines } from '../parse.ts';
import { hasDebArchitecture } from './architecture.ts';
import { ambiguousPackage, packageMissing } from './package-errors.ts';
import { queryRows } from './package-probe.ts';
import { meetsPin, parseVersions } from './package-version.ts';

/**
 * Prints the versions in the repositories, the rows of the installed packages and, for a pinned version, the
 * candidates that apt_preferences(5) select. Requires $conf and `tool`.
 */
export function listVersions(names: readonly string[], pin: string | undefined): Script {
  const plain = names.filter((name) => !hasDebArchitecture(name));
  const madison = (list: readonly string[]): Script =>
    sh`tool 'apt-cache madison' apt-cache -c "$conf" madison -- ${list}`;
  return lines(
    ...(plain.length === 0 ? [] : [sh`${madison(plain)} || fail`]),
    // apt leaves out the native architecture.
    ...names.filter(hasDebArchitecture).map((name) => sh`${madison([name])} | sed ${`s/^[^|]*|/${name} |/`}`),
    ...(pin === undefined ? [] : [sh`apt-cache -c "$conf" policy -- ${names} | grep -e '^[^ ]' -e '^  Candidate: '`]),
    sh`manager=apt`,
    queryRows(names),
    sh`printf '%s\n' "$rows"`,
  );
}

export const listProviders = (names: readonly string[]): Script =>
  sh`apt-cache -c "$conf" showpkg -- ${names} 2>/dev/null || :`;

/** Returns the versions of a package that are completely installed, from the output of `listVersions`. */
const parseInstalledVersions = (out: string, name: string): readonly string[] =>
  out.split('\n').flatMap((row) => {
    const [rowName, version, status] = row.split('\t');
    return rowName === name && status === 'installed' ? (version ?? []) : [];
  });

const parseCandidate = (out: string, name: string): readonly string[] =>
  [...out.matchAll(/^(\S+):\n {2}Candidate: (\d\S*)/gm)].flatMap(([, found, version = '']) =>
    found === name ? [version] : [],
  );

/**
 * Returns the install argument for each name, `name=version` if pinned. `out` has the `name | version | source` rows of
 * `apt-cache madison`, which lists the newest version first. apt itself chooses the only provider of a virtual package.
 * @throws PackageMissing with the available versions
 */
export function buildSpecs(
  names: readonly string[],
  pin: string | undefined,
  out: string,
  said = '',
): readonly string[] {
  return names.flatMap((name) => {
    const versions = parseVersions(out, name);
    const installed = parseInstalledVersions(out, name);
    if (pin !== undefined) {
      // A package that is installed already need not come from a repository.
      const version = [...parseCandidate(out, name), ...versions, ...installed].find((each) => meetsPin(each, pin));
      if (version === undefined) throw packageMissing(name, pin, versions, said);
      return [`${name}=${version}`];
    }
    // apt would upgrade a package that the repair has just completed.
    if (installed.length > 0) return [];
    const providers = versions.length === 0 ? parseProviders(out, name) : [name];
    if (providers.length > 1) throw ambiguousPackage(name, providers);
    if (providers.length === 0) throw packageMissing(name, pin, versions, said);
    return [name];
  });
}

/** Returns the packages under `Reverse Provides:` in the output of `apt-cache showpkg`. */
function parseProviders(out: string, name: string): readonly string[] {
  const section = out.split(/^Package: /m).find((part) => part.startsWith(`${name}\n`)) ?? '';
  const [, rows = ''] = section.split(/^Reverse Provides: *\n/m);
  return [...new Set(nonEmptyLines(rows).map((row) => row.replace(/ .*/, '')))];
}
