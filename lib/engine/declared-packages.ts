// Finds the packages that a playbook declares for a host, so that no transaction removes one of them unnoticed.

import { runState } from '../core/run.ts';
import type { AnyResource, DeclaredPackage } from '../resources/contract.ts';
import { listPackageSettings } from '../resources/packages/package-manager.ts';
import type { PackageDeclarations, RunState } from './context.ts';
import type { ConnectedHost } from './host-pool.ts';
import type { PreparedPlay } from './prepare.ts';
import { previewStep } from './preview.ts';

/** The first declaration of each package as present, and the first as absent. */
type Declarations = Map<string, DeclaredPackage>;

function add(declarations: Declarations, role: string, resources: readonly AnyResource[]): void {
  for (const setting of resources.flatMap(listPackageSettings))
    declarations.getOrInsertComputed(`${setting.name} ${setting.isAbsent}`, () => ({ ...setting, role }));
}

/** By host. */
const getOwn = runState(() => new Map<string, Declarations>());
const getSkipped = runState(() => new Map<string, Declarations>());

const declarationsOf = (host: string, all = getOwn()): Declarations => all.getOrInsertComputed(host, () => new Map());

export interface SkippedRole {
  readonly role: string;
  /** Set if the run that `--resume` continues has completed it. Its packages then count as the run's own. */
  readonly isCompleted?: boolean;
}

/** For the resources of a role that the run skips. */
export function recordSkippedPackages(host: string, step: SkippedRole, resources: readonly AnyResource[]): void {
  add(declarationsOf(host, step.isCompleted === true ? getOwn() : getSkipped()), step.role, resources);
}

/** The run's own declaration takes precedence, as that of a role which uninstalls an application only with its tag. */
function withSkipped(host: string, own: readonly DeclaredPackage[]): readonly DeclaredPackage[] {
  const names = new Set(own.map(({ name }) => name));
  const skipped = declarationsOf(host, getSkipped()).values();
  return [...own, ...skipped.filter(({ name }) => !names.has(name))];
}

/** Records what roles have ensured. Later and skipped roles are asked only once a host is about to lose a package. */
export function trackPackages(run: RunState, plays: readonly PreparedPlay[]): PackageDeclarations {
  const previews = new Map<string, Promise<void>>();

  async function previewHost(target: ConnectedHost): Promise<void> {
    for (const step of plays.flatMap((play) => play.stepsOn(target.host)))
      await previewStep(run, target, step, (resources) => add(declarationsOf(target.host.name), step.role, resources));
  }

  return {
    record: (target, role, resources) => add(declarationsOf(target.host.name), role, resources),
    async list(target) {
      await previews.getOrInsertComputed(target.host.name, () => previewHost(target));
      await run.previewSkipped?.(target.host.name);
      return withSkipped(target.host.name, [...declarationsOf(target.host.name).values()]);
    },
  };
}
