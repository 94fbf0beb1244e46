import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import type { Change, Resource, Writer } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { onlyRootCan } from '../needs-root.ts';
import { aptPurge, aptRemove } from './apt.ts';
import { hasDebArchitecture, hasRpmArchitecture, withoutDebArchitecture } from './architecture.ts';
import { dnfRemove, removeCommand } from './dnf.ts';
import { simulateDnf } from './dnf-simulation.ts';
import { packageNames, packageSettings } from './package-manager.ts';
import { type PlannedPackage, plannedChange, removalPlan } from './package-plan.ts';
import { findPackage, listInstalled, type PackageState, packageProbe, readProbe } from './package-probe.ts';
import { checkRemovals, vitalPackages } from './removals.ts';
import { refuseRunningDependents } from './running-dependents.ts';
import { explainTransaction } from './simulation.ts';

export interface PackageAbsentOptions {
  /** Also deletes the configuration files of the named packages. Default: false. */
  readonly purge?: boolean;
  /** What to do with installed packages that depend on the named ones. By default they are removed, except for a manually installed one with a running service. */
  readonly dependents?: 'remove' | 'refuse';
}

/**
 * Removes packages and the packages that depend on them, and lists both. Their dependencies are kept.
 * @throws Refused if that would remove an essential package, sshd or a running service that is not named, or any dependent with `dependents: 'refuse'`
 * @example
 * ```ts
 * await ensure(pkgAbsent('telnet', { purge: true }));
 * ```
 */
export function pkgAbsent(
  packages: string | readonly string[],
  { purge = false, dependents }: PackageAbsentOptions = {},
): Resource<PackageState> {
  const names = packageNames(packages);
  const id = names.join(' ');
  if (dependents !== undefined && dependents !== 'remove' && dependents !== 'refuse')
    throw badInput(`pkgAbsent ${id}: dependents has an unknown value`, { fix: "use 'remove' or 'refuse'" });

  return {
    kind: 'pkgAbsent',
    id,
    needsRoot: onlyRootCan('manage packages'),
    probe: {
      ...packageProbe({ names, plan: { name: `remove ${id}`, script: removalPlan(names) } }),
      notes: (state) => describeProviders(names, state),
      noteId: () => 'package-still-provided',
    },
    diff: (state): readonly Change[] => [
      ...listInstalled(names, state).map(({ name, version }) => ({ path: name, from: version })),
      ...listHeld(names, state).map((name) => ({ path: `unhold ${name}` })),
      ...listSideEffects(names, state).map((item) => plannedChange(item, 'dependent')),
      ...(purge ? listToPurge(names, state).map((name) => ({ path: `delete the configuration of ${name}` })) : []),
    ],
    // The probe has simulated the command of apt, but asks only rpm, which is faster than dnf.
    async explain(host, changes, run) {
      const state = await readProbe(host, packageProbe({ names }));
      const installed = listInstalled(names, state).map(({ name }) => name);
      const action = `pkgAbsent ${id}`;
      await checkRemovals(host, action, changes, installed, async (others) => {
        if (dependents === undefined) await refuseRunningDependents(host, action, others, run);
      });
      if (state.manager === 'apt') return changes;
      const command = removeCommand(installed);
      return explainTransaction(changes, run, (isFresh) => simulateDnf(host, command, names, isFresh));
    },
    refuse: (state) => dependentsError(names, state, dependents),
    apply: (host, state) => remove(host, names, state, purge),
    manages: packageSettings(names, 'absent'),
    evidence: evidenceOf(['pkgAbsent', names, purge]),
  };
}

/** apt releases the hold of a package that it removes. An exclude of dnf stays. */
const listHeld = (names: readonly string[], state: PackageState): readonly string[] =>
  names.filter((name) => state.manager === 'apt' && findPackage(state, name, false)?.held === true);

/** `dnf remove NAME` would remove such a provider. */
const describeProviders = (names: readonly string[], state: PackageState): readonly string[] =>
  names.flatMap((name) => {
    const provider = state.manager === 'dnf' ? findPackage(state, name, true)?.provides[0] : undefined;
    return provider === undefined ? [] : [`${provider} provides ${name} and stays installed; name it to remove it`];
  });

/** Lists the dependents, and the packages that apt would install in place of a removed one. */
function listSideEffects(names: readonly string[], state: PackageState): readonly PlannedPackage[] {
  const namesInPlan = names
    .filter((name) => hasDebArchitecture(name) || hasRpmArchitecture(name))
    .flatMap((name) => findPackage(state, name, false)?.provides ?? []);
  const isNamed = (name: string): boolean => names.includes(withoutDebArchitecture(name)) || namesInPlan.includes(name);
  return state.plan?.packages.filter(({ name }) => !isNamed(name)) ?? [];
}

const listToPurge = (names: readonly string[], state: PackageState): readonly string[] =>
  names.filter((name) => listInstalled([name], state).length > 0 || state.unpurged?.includes(name));

function dependentsError(
  names: readonly string[],
  state: PackageState,
  dependents: PackageAbsentOptions['dependents'],
): KonvergeError | undefined {
  const subject = `removing ${names.join(', ')}`;
  if (state.plan?.removesEssential === true)
    return refused(`${subject} would break an essential or held package, or leave a dependency unmet`, {
      fix: 'leave the package installed, or release the hold; `apt-get --simulate remove` names the dependency',
    });
  const protectedNames = listSideEffects(names, state)
    .filter(({ name, to }) => to === undefined && (dependents === 'refuse' || vitalPackages.includes(name)))
    .map(({ name }) => name);
  if (protectedNames.length === 0) return undefined;
  return refused(`${subject} would also remove ${protectedNames.join(', ')}`, {
    fix: 'add those packages to the list to remove them too, or leave the package installed',
  });
}

async function remove(host: Writer, names: readonly string[], state: PackageState, purge: boolean): Promise<void> {
  const installed = listInstalled(names, state).map(({ name }) => name);
  if (state.manager === 'dnf') return dnfRemove(host, installed, purge);
  if (installed.length > 0) await aptRemove(host, installed);
  if (purge) await aptPurge(host, listToPurge(names, state));
}
