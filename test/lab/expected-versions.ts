import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from './artefact.ts';
import { coredns, parts } from './artefacts.ts';

/** The minor versions of the programs that no recipe pins. Debian testing has only its newest build of each. */
const expected = { containerd: '2.1', containernetworking_plugins: '1.9', etcd_server: '3.5', CoreDNS: '1.8' };

/** `built` has lines such as `containerd_version=2.1.9` and `CoreDNS-1.8.4`. */
export const listChangedVersions = (built: string): readonly string[] =>
  Object.entries(expected).flatMap(([name, minor]) => {
    const [, version = 'missing'] = new RegExp(`^${name}(?:_version=|-)(.+)`, 'm').exec(built) ?? [];
    return version.startsWith(`${minor}.`) ? [] : [`${name} is ${version}, not ${minor}`];
  });

/** @throws Error if the lab was built with other minor versions than the tests were written for */
export async function requireExpectedVersions(): Promise<void> {
  const changed = listChangedVersions(
    readFileSync(join(await build(parts), 'versions'), 'utf8') +
      execFileSync(join(await build(coredns), 'coredns'), ['-version'], { encoding: 'utf8' }),
  );
  if (changed.length > 0)
    throw new Error(`${changed.join('; ')}: update test/lab/expected-versions.ts and docs/evidence.md`);
}
