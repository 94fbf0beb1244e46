// Judges the packages that a transaction removes: a fault if the run needs one, and otherwise a note.

import { type Fault, fault, refuseFault } from '../../core/faults.ts';
import type { Change, DeclaredPackage, Reader } from '../contract.ts';
import { hasRpmArchitecture } from './architecture.ts';
import { listRemovals, type PlannedPackage } from './package-plan.ts';
import { nameInPlans, type PackageState, packageProbe, readProbe } from './package-probe.ts';

/** Without these, konverge cannot reach or manage the host. */
export const vitalPackages = ['apt', 'dnf', 'dnf5', 'dpkg', 'openssh-server', 'rpm', 'sudo', 'systemd', 'systemd-sysv'];

export const installing = (names: readonly string[]): string => `installing ${names.join(', ')}`;

/**
 * Checks the removals among `changes`, and returns the changes.
 * @param action - such as `installing nginx`
 * @param named - the installed packages that the action is meant to remove
 * @param checkOthers - gets the removed packages that no declaration names, before they get a note
 * @throws Refused unless the fault is lifted
 */
export async function checkRemovals(
  host: Reader,
  action: string,
  changes: readonly Change[],
  named: readonly string[] = [],
  checkOthers?: (names: readonly string[]) => Promise<void>,
): Promise<readonly Change[]> {
  const removals = listRemovals(changes);
  if (removals.length + named.length === 0) return changes;

  const declared = (await host.declaredPackages?.()) ?? [];
  const names = [...declared, ...removals].map(({ name }) => name);
  const state = await readProbe(host, packageProbe({ names: [...names, ...named] }));
  const sideEffects = listGone(removals, state);

  // rpm's plans have no architectures, so the name with one would stand for the others too.
  const gone = [
    ...sideEffects,
    ...named.flatMap((name) => (hasRpmArchitecture(name) ? [] : resolve(name, state, false))),
  ];
  const isLost = ({ name }: DeclaredPackage): boolean => {
    const providers = resolve(name, state, true);
    return named.includes(name) || (providers.length > 0 && providers.every((provider) => gone.includes(provider)));
  };
  const lost = declared.filter((item) => !item.isAbsent && isLost(item));
  if (lost.length > 0) report(declaredFault(action, lost));

  const accountedFor = [
    ...lost.flatMap(({ name }) => resolve(name, state, true)),
    ...declared.flatMap(({ name, isAbsent }) => (isAbsent ? resolve(name, state, false) : [])),
  ];
  const others = sideEffects.filter((name) => !accountedFor.includes(name));
  const vital = others.filter((name) => vitalPackages.includes(name));
  if (vital.length > 0) report(vitalFault(action, vital));

  const rest = others.filter((name) => !vital.includes(name));
  if (rest.length === 0) return changes;

  await checkOthers?.(rest);
  host.note?.(`${action} also removes ${rest.join(', ')}; ${declareAbsent(rest)}`, 'package-removed');
  return changes;
}

/** Leaves out a package of which another version stays, as when dnf removes the oldest kernel. */
function listGone(removals: readonly PlannedPackage[], { packages }: PackageState): readonly string[] {
  return [...new Set(removals.map(({ name }) => name))].filter((name) => {
    const installed = packages.flatMap(({ provides, version }) => (provides[0] === name ? version : []));
    const removed = removals.flatMap((item) => (item.name === name ? [item.from] : []));
    return new Set(installed).size <= new Set(removed).size;
  });
}

/** Returns the names, as plans have them, of the installed packages that a declared name stands for. */
const resolve = (name: string, { packages }: PackageState, byProvides: boolean): readonly string[] =>
  packages.filter(({ provides }) => (byProvides ? provides.includes(name) : provides[0] === name)).map(nameInPlans);

function report(found: Fault): void {
  const refusal = refuseFault(found);
  if (refusal !== undefined) throw refusal;
}

const declaredFault = (action: string, lost: readonly DeclaredPackage[]): Fault =>
  fault('declared-package-removed', {
    message: `${action} removes ${lost.map(({ name, role }) => `${name}, which role ${role} declares`).join(', and ')}`,
    fix: 'the host cannot satisfy both declarations, so remove one of them',
  });

const vitalFault = (action: string, names: readonly string[]): Fault =>
  fault('vital-package-removed', {
    message: `${action} removes ${names.join(', ')}, which konverge needs to manage the host`,
    fix: 'choose another package, or accept vital-package-removed if this one takes its place',
  });

const declareAbsent = (names: readonly string[]): string =>
  `if that is intended, declare pkgAbsent([${names.map((name) => `'${name}'`).join(', ')}])`;
