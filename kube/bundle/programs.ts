import { badInput } from '../../lib/core/errors.ts';
import { hasCommand } from '../../lib/local/local-shell.ts';
import type { Needs } from '../../lib/resources/needs.ts';
import type { System } from './systems.ts';

/** The Debian packages of the programs that a bundle needs. */
const packages = { flock: 'util-linux', 'apt-get': 'apt', dnf: 'dnf', rpmkeys: 'rpm', skopeo: 'skopeo' };
type Program = keyof typeof packages;

/** Reports all missing programs before the first download. @throws BadInput */
export async function assertProgramsInstalled(
  systems: readonly { readonly system: System; readonly needs: readonly Needs[] }[],
): Promise<void> {
  const needed = systems.flatMap(({ system, needs }): readonly Program[] => [
    'flock',
    ...(system.family === 'debian' ? (['apt-get'] as const) : (['dnf', 'rpmkeys'] as const)),
    ...(needs.some(({ images, workloads }) => (images ?? workloads) !== undefined) ? (['skopeo'] as const) : []),
  ]);
  const missing: Program[] = [];
  for (const program of new Set(needed)) if (!(await hasCommand(program))) missing.push(program);
  if (missing.length === 0) return;
  throw badInput(`this bundle requires programs that are not installed: ${missing.join(', ')}`, {
    fix:
      missing.includes('apt-get') || process.platform !== 'linux'
        ? 'create the bundle on Debian or in a Debian container'
        : `run apt-get install ${missing.map((program) => packages[program]).join(' ')}`,
  });
}
