// Keeps a private key, or a secret that is no longer marked as one, out of a file that every user can read.

import { type Fault, refuseFault } from '../../core/faults.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { AnyResource, ExplainContext, Resource } from '../contract.ts';
import { findingsAfter, withFindings } from '../findings.ts';
import { nonEmptyLines } from '../parse.ts';
import { claimsOf } from './claims.ts';
import { printDirectories } from './path-script.ts';
import { secretInPublicFile } from './privacy.ts';

/** A program or manual that only mentions the header has no body. JSON writes the line breaks as `\n`. */
const privateKey = /-----BEGIN [A-Z ]{0,20}PRIVATE KEY(?: BLOCK)?-----(?:\s|\\[nr])+(?:[A-Za-z\d+/]{16}|[A-Z][\w-]+: )/;

export const hasPrivateKey = (bytes: Buffer): boolean =>
  bytes.includes('PRIVATE KEY') && privateKey.test(bytes.toString('latin1'));

/**
 * Prints `exposed PATH` for each file that all users can read, or could once it has been written with the default mode.
 * `PATH` follows `uncertain` instead if its directory does not exist yet.
 */
const printExposed = (paths: readonly string[]): Script => sh`for path in ${paths}; do
  if [ -f "$path" ] && [ ! -h "$path" ]; then case $(stat -c %a "$path") in *[0-3]) continue ;; esac; fi
  dir=\${path%/*} verdict=exposed
  while [ "$dir" ] && [ ! -d "$dir" ]; do dir=\${dir%/*} verdict=uncertain; done
  modes=$(cd -P "\${dir:-/}" || exit; ${printDirectories}) || continue
  case $modes in *[02468ace]${'\n'}*) ;; *) printf '%s %s\n' "$verdict" "$path" ;; esac
done`;

/**
 * Refuses to write these files, which have secret content and no named mode, where every user could read them. One that
 * is already there fails the host at the end of the run. The result has no batched write, because it asks the host first.
 */
export function withExposureCheck<State extends object>(
  resource: Resource<State>,
  paths: readonly string[],
): Resource<State> {
  if (paths.length === 0) return resource;
  const script = printExposed(paths);
  const toFault = (path: string): Fault => secretInPublicFile(path);

  return {
    ...resource,
    probe: withFindings(resource.probe, script, (findings) => findingsAfter('exposed', findings).map(toFault)),
    async explain(host, changes, run) {
      const findings = nonEmptyLines((await host.run(script)).stdout.toString());
      for (const path of listExposed(findings, run)) {
        const refusal = refuseFault(toFault(path));
        if (refusal !== undefined) throw refusal;
      }
      return changes;
    },
  };
}

/** Under `--check`, the host does not show the directories that earlier resources would create or close. */
function listExposed(findings: readonly string[], run: ExplainContext | undefined): readonly string[] {
  const predicted = run?.check === true ? run.earlier : [];
  const uncertain = predicted.length > 0 ? [] : findingsAfter('uncertain', findings);
  return [...findingsAfter('exposed', findings), ...uncertain].filter(
    (path) => !predicted.some((resource) => closes(resource, path)),
  );
}

/** Whether the resource takes the access of other users from the path, or from a directory above it. */
const closes = (resource: AnyResource, path: string): boolean =>
  [...claimsOf(resource).values()].some(
    ({ path: other, mode = 0o7, clearMode = 0 }) =>
      `${path}/`.startsWith(`${other}/`) && (mode & ~clearMode & (other === path ? 0o4 : 0o1)) === 0,
  );
