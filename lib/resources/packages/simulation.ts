// Runs a transaction of apt or dnf as a simulation, and turns the result into changes or an error.

import { asKonvergeError, type KonvergeError } from '../../core/errors.ts';
import type { AnyResource, Change, ExplainContext } from '../contract.ts';
import { isRepositoryUnreadable } from './package-errors.ts';
import type { PlannedPackage } from './package-plan.ts';

/**
 * Returns what the transaction would do, or [] if the package manager cannot tell. With `isFresh`, it reads the
 * repositories again first. @throws the error that the real command would cause
 */
export type Simulation = (isFresh: boolean) => Promise<readonly PlannedPackage[]>;

/** The kinds of resources that have no effect on which packages can be installed. */
const unrelatedKinds =
  /^(?:user|group|authorizedKeys|service|timer|cronJob|firewallRule|firewallEnabled|sysctls|kernelModule|swapOff|hostname|timezone)/;
const commandKinds = ['command', 'output', 'onChange', 'mount'];

function mayAffectPackages({ kind, id }: AnyResource): boolean {
  const isFile = id.startsWith('/') && !commandKinds.includes(kind);
  return isFile ? /apt|dnf|yum|rpm|deb|repo|mirror|packages/i.test(id) : !unrelatedKinds.test(kind);
}

/**
 * Adds the changes that `describe` finds in the simulated transaction. A real run leaves the package manager's errors to the
 * real command. `--check` reports them, unless an earlier change that it has only listed may remove their cause.
 */
export async function explainTransaction(
  changes: readonly Change[],
  run: ExplainContext | undefined,
  simulate: Simulation,
  describe: (packages: readonly PlannedPackage[]) => readonly Change[] = () => [],
): Promise<readonly Change[]> {
  const { check = false, earlier = [] } = run ?? {};
  const attempt = (isFresh: boolean): Promise<readonly PlannedPackage[] | KonvergeError> =>
    simulate(isFresh).catch((thrown: unknown) => {
      const error = asKonvergeError(thrown);
      if (['CommandFailed', 'PackageMissing', 'Refused'].includes(error.code)) return error;
      throw error;
    });

  const cause = check ? earlier.findLast(mayAffectPackages) : undefined;
  const cached = await attempt(false);
  const result = cached instanceof Error && check && cause === undefined ? await attempt(true) : cached;
  if (!(result instanceof Error)) return [...changes, ...describe(result)];

  if (!check && result.code === 'Refused') throw result;
  // An earlier play may set up the repository's server.
  if (!check || isRepositoryUnreadable(result.details.said ?? '')) return changes;
  if (cause === undefined) throw result;
  if (result.code === 'PackageMissing') return changes;

  const dependsOn = `${cause.kind} ${cause.id}, without which ${result.message}`;
  return changes.map((change) => ({ ...change, dependsOn }));
}
