import { type Script, sh } from '../../script/sh.ts';
import type { Resource } from '../contract.ts';
import { runWithExitCodes } from '../exit-codes.ts';
import { defineMustStart, startErrors } from '../files/start-check.ts';
import { aptDownload } from './apt.ts';
import { dnfDownload } from './dnf.ts';
import { detectManager, type PackageManager, parseManager } from './package-manager.ts';

/**
 * Downloads packages and their dependencies into the package manager's cache, and starts the program /usr/bin/NAME of
 * each. It applies in every run, and the package manager downloads only what its cache lacks.
 * @param programs - the arguments that only start the program, by package name
 */
export function stagedPackages(
  programs: Readonly<Record<string, readonly string[]>>,
  version: string,
): Resource<PackageManager> {
  const names = Object.keys(programs);
  const self: Resource<PackageManager> = {
    kind: 'staged',
    id: names.join(' '),
    effect: 'temporary',
    probe: { script: detectManager, parse: (out) => parseManager(out.toString().trim()) },
    diff: (_manager, prior) => (prior.changed(self) ? [] : [{ path: 'download', to: version }]),
    async apply(host, manager) {
      await (manager === 'apt' ? aptDownload : dnfDownload)(host, names, { version, allowDowngrade: true });
      for (const [name, args] of Object.entries(programs)) {
        const script = startScript((manager === 'apt' ? unpackDeb : unpackRpm)(name, version), name, args);
        await runWithExitCodes(host, script, startErrors(name), { what: `start the new ${name}` });
      }
    },
  };
  return self;
}

/** A package that is installed already, or comes from a local repository, is not in the cache. */
const startScript = (unpack: Script, name: string, args: readonly string[]): Script => sh`${defineMustStart}
dir=/usr/bin/.konverge.${name}
part=$dir/${name}
trap 'rm -f "$part"; rmdir "$dir"' EXIT
trap 'exit 143' HUP INT TERM
umask 077
mkdir -p "$dir" || exit
(${unpack}) >"$part" && [ -s "$part" ] && chmod 700 "$part" || exit 0
must_start "$part" ${args}`;

const unpackDeb = (name: string, version: string): Script => sh`archives=
eval "$(apt-config shell archives Dir::Cache::archives/d)"
for file in "$archives"${`${name}_${version}`}[-_+]*.deb; do :; done
[ -f "$file" ] && dpkg-deb --fsys-tarfile "$file" | tar -xOf - ${`./usr/bin/${name}`}`;

const unpackRpm = (name: string, version: string): Script => sh`
file=$(find /var/cache/dnf /var/cache/libdnf5 -name ${`${name}-${version}-*.rpm`} 2>/dev/null | sort | tail -n 1)
[ -f "$file" ] && rpm2archive - <"$file" | tar -xzOf - ${`./usr/bin/${name}`}`;
