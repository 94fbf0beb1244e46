import { sh } from '../../script/sh.ts';
import { type Combined, combine } from '../combine.ts';
import type { Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { ownFiles } from '../files/own-files.ts';
import { onlyRootCan } from '../needs-root.ts';
import { nonEmptyLines } from '../parse.ts';
import { withQuery } from '../query.ts';
import { packageRepoSubject } from '../subjects/subject.ts';
import { checkRepoName, repoHeader, repoPaths } from './repo-definition.ts';

/**
 * Removes a repository of `packageRepo` and its key file. Installed packages stay.
 * @throws Refused if konverge has not written the definition
 * @example
 * ```ts
 * await ensure(packageRepoAbsent('shop'));
 * ```
 */
export function packageRepoAbsent(name: string): Combined {
  checkRepoName(name);
  const layouts = Object.values(repoPaths(name));
  const guard = ownFiles(
    layouts.map(({ path }) => path),
    [repoHeader],
    'remove that file with absent()',
  );
  // A key without a definition may be another repository's. It goes first, so that a killed run leaves none behind.
  const script = sh`set -- ${layouts.flatMap(({ path, keyPath }) => [path, keyPath])}
while [ $# -gt 0 ]; do
  if [ -f "$1" ]; then [ ! -f "$2" ] || echo "$2"; echo "$1"; fi
  shift 2
done`;
  const files: Resource<readonly string[]> = {
    kind: 'packageRepoAbsent',
    id: name,
    needsRoot: onlyRootCan('manage repositories'),
    probe: withQuery({ kind: 'fixed', output: '' }, { script, parse: (out: Buffer) => nonEmptyLines(out.toString()) }),
    diff: (paths) => paths.map((path) => ({ path: `remove ${path}` })),
    async apply(host, paths) {
      await host.run(sh`rm -f ${paths}`, { what: `remove repository ${name}` });
    },
    evidence: evidenceOf({ absent: name }),
  };
  return combine('packageRepoAbsent', name, [{ resource: guard }, { resource: files }], {
    absentSubjects: [packageRepoSubject(name)],
  });
}
