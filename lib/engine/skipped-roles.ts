// Finds what the roles that a partial run skips declare for a host, so that it judges the host like a complete run.

import { abortable } from '../core/async.ts';
import { inFaultScope } from '../core/faults.ts';
import { currentRun } from '../core/run.ts';
import { reportPendingConversions } from '../core/secret-mask.ts';
import { withoutProjectNotes } from '../core/warning.ts';
import type { HostView } from '../inventory/types.ts';
import type { Play } from '../play/play.ts';
import type { RunState } from './context.ts';
import { recordSkippedPackages, type SkippedRole } from './declared-packages.ts';
import { type PreviewSkipped, recordSkippedDeclaration } from './host-declarations.ts';
import { type PreviewedStep, previewStep } from './preview.ts';
import { selectSteps } from './select-plays.ts';

type SkippedStep = PreviewedStep & SkippedRole;

export type ListSkippedSteps = (host: string) => readonly SkippedStep[];

/**
 * Prepares the steps that a complete run has for the host, and that `selected` lacks or may run only in part. These have
 * not been validated, so one whose condition or vars fail is left out.
 */
export function prepareUnselectedSteps<V>(
  plays: readonly Play<V>[],
  selected: readonly Play<V>[],
  name: string,
  inventory: readonly HostView<V>[],
): readonly SkippedStep[] {
  const findHost = ({ hosts }: Play<V>): HostView<V> | undefined => hosts.find((host) => host.name === name);
  const running = new Set(selected.flatMap((play) => (findHost(play) === undefined ? [] : play.steps)));

  return plays.flatMap((play) => {
    const host = findHost(play);
    if (host === undefined) return [];
    return selectSteps(play, { tags: [], skipTags: [] }).flatMap((step) => {
      try {
        if (running.has(step) || !step.isFor(host)) return [];
        return { role: step.role, dir: step.dir, prepared: step.prepare(host, inventory) };
      } catch {
        return [];
      }
    });
  });
}

/** Each host is previewed at most once. An interrupted run does not wait for it. */
export function createSkippedPreview(run: RunState, listSteps: ListSkippedSteps): PreviewSkipped {
  const previews = new Map<string, Promise<void>>();

  async function previewHost(host: string): Promise<void> {
    for (const step of listSteps(host)) {
      await previewStep(run, await run.pool.open(host), step, (resources) => {
        for (const resource of resources) recordSkippedDeclaration(host, resource);
        recordSkippedPackages(host, step, resources);
      });
      // The next `ensure` of a running role would report them as its own.
      reportPendingConversions();
    }
  }

  return (host) =>
    previews.getOrInsertComputed(host, () => {
      const preview = inFaultScope({ isSpeculative: true }, () => withoutProjectNotes(() => previewHost(host)));
      return abortable(preview, currentRun().stop.signal).catch(() => undefined);
    });
}
