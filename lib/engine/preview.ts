// Asks a role what it declares for a connected host, without changing the host.

import { inFaultScope } from '../core/faults.ts';
import { withPause } from '../play/recording.ts';
import type { AnyResource, Probe } from '../resources/contract.ts';
import { buildContext, createEnsure, type RunState } from './context.ts';
import type { ConnectedHost } from './host-pool.ts';
import type { HostStep } from './prepare.ts';
import { parseProbeResult } from './results.ts';

export type PreviewedStep = Pick<HostStep, 'dir' | 'prepared'>;

/**
 * Runs a role with real facts and reads, as if every resource were up to date. It ends where the role fails, repeats a
 * read or turns to another host. The role is left waiting there, because it could catch an error and declare a fallback.
 * A built-in role ends at its first read, because it may keep the result for later steps of the run.
 */
export function previewStep(
  { inventory, failedHosts }: RunState,
  { host, facts, session }: ConnectedHost,
  step: PreviewedStep,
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
    const run = (): Promise<void> => step.prepared.run(withPause(context, onBuiltIn));
    inFaultScope({ isSpeculative: true }, () => Promise.try(run)).then(resolve, stop);
  });
}
