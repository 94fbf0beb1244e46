// Finds the packages that a run declares for a host, so that no transaction removes one of them unnoticed.

import { withPause } from '../play/recording.ts';
import type { AnyResource, DeclaredPackage, Probe } from '../resources/contract.ts';
import { listPackageSettings } from '../resources/packages/package-manager.ts';
import { buildContext, createEnsure, type PackageDeclarations, type RunState } from './context.ts';
import type { ConnectedHost } from './host-pool.ts';
import type { HostStep, PreparedPlay } from './prepare.ts';
import { parseProbeResult } from './results.ts';

/** The first declaration of each package as present, and the first as absent. */
type Declarations = Map<string, DeclaredPackage>;

function add(declarations: Declarations, role: string, resources: readonly AnyResource[]): void {
  for (const setting of resources.flatMap(listPackageSettings))
    declarations.getOrInsertComputed(`${setting.name} ${setting.isAbsent}`, () => ({ ...setting, role }));
}

/** Records what roles have ensured. The roles that are yet to run are asked only once a host is about to lose a package. */
export function trackPackages(run: RunState, plays: readonly PreparedPlay[]): PackageDeclarations {
  const byHost = new Map<string, Declarations>();
  const previews = new Map<string, Promise<void>>();
  const declarationsOf = ({ host }: ConnectedHost): Declarations =>
    byHost.getOrInsertComputed(host.name, () => new Map());

  async function previewHost(target: ConnectedHost): Promise<void> {
    for (const step of plays.flatMap((play) => play.stepsOn(target.host)))
      await previewStep(run, target, step, (resources) => add(declarationsOf(target), step.role, resources));
  }

  return {
    record: (target, role, resources) => add(declarationsOf(target), role, resources),
    async list(target) {
      await previews.getOrInsertComputed(target.host.name, () => previewHost(target));
      return [...declarationsOf(target).values()];
    },
  };
}

/**
 * Runs a role with real facts and reads, as if every resource were up to date. It ends where the role fails, repeats a
 * read or turns to another host. The role is left waiting there, because it could catch an error and declare a fallback.
 * A built-in role ends at its first read, because it may keep the result for later steps of the run.
 */
function previewStep(
  { inventory, failedHosts }: RunState,
  { host, facts, session }: ConnectedHost,
  step: HostStep,
  collect: (resources: readonly AnyResource[]) => void,
): Promise<void> {
  return new Promise((resolve) => {
    const stop = (): Promise<never> => new Promise(() => resolve());
    const scripts = new Set<string>();
    let isBuiltIn = false;
    const onBuiltIn = (): (() => void) => {
      isBuiltIn = true;
      return () => undefined;
    };

    function read<State>(probe: Probe<State>): Promise<State> {
      if (isBuiltIn || scripts.has(probe.script.text)) return stop();
      scripts.add(probe.script.text);
      const results = session.run([probe.script], { repeatable: true });
      return results.then(([result]) => parseProbeResult(probe, result, 'read')).catch(stop);
    }

    const ensure = createEnsure((resources) => {
      collect(resources);
      return Promise.resolve(resources.map(() => ({ status: 'ok', out: undefined })));
    });
    const operations = { host, facts, ensure, read, on: stop, factsOfAll: stop, note: () => undefined };
    const context = buildContext({ check: true, inventory, failedHosts }, step, operations);
    step.prepared.run(withPause(context, onBuiltIn)).then(resolve, stop);
  });
}
