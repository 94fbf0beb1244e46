// Remembers what the roles of a playbook declare, which can show that a state is intended and no fault.

import type { HostDeclarations } from '../core/faults.ts';
import { runState } from '../core/run.ts';
import type { AnyResource } from '../resources/contract.ts';
import { resourceTitle } from './results.ts';

/** Only names are kept, to save memory. */
interface Declared {
  readonly titles: Set<string>;
  readonly settings: Map<string, string>;
}

/** By host. */
const getEnsured = runState(() => new Map<string, Declared>());
const getSkipped = runState(() => new Map<string, Declared>());
/** Counts the questions about something that the run has not ensured. */
const getMisses = runState(() => ({ count: 0 }));

function record(all: Map<string, Declared>, host: string, resource: AnyResource): void {
  const { titles, settings } = all.getOrInsertComputed(host, () => ({
    titles: new Set<string>(),
    settings: new Map<string, string>(),
  }));
  titles.add(resourceTitle(resource));
  for (const [setting, value] of Object.entries(resource.manages ?? {})) settings.set(setting, value);
}

export const recordDeclaration = (host: string, resource: AnyResource): void => record(getEnsured(), host, resource);

/** For a resource of a role that the run skips. A setting that the run has ensured takes precedence. */
export const recordSkippedDeclaration = (host: string, resource: AnyResource): void =>
  record(getSkipped(), host, resource);

/** The result also shows later declarations. */
export function declarationsOf(host: string): HostDeclarations {
  const [ensured, skipped, misses] = [getEnsured(), getSkipped(), getMisses()];
  const askSkipped = (): Declared | undefined => {
    misses.count += 1;
    return skipped.get(host);
  };
  return {
    has: (title) => ensured.get(host)?.titles.has(title) === true || askSkipped()?.titles.has(title) === true,
    valueOf: (setting) => ensured.get(host)?.settings.get(setting) ?? askSkipped()?.settings.get(setting),
  };
}

/** Records what the skipped roles declare for a host. It never rejects. */
export type PreviewSkipped = (host: string) => Promise<void>;

/**
 * Returns the result of a pure function that may ask `declarationsOf(host)`. If it asks about something that the run has
 * not ensured, it is called again once the skipped roles have been previewed.
 */
export async function decideByPlaybook<T>(
  host: string,
  preview: PreviewSkipped | undefined,
  decide: () => T,
): Promise<T> {
  if (preview === undefined) return decide();

  const misses = getMisses();
  const before = misses.count;
  const decision = decide();
  if (misses.count === before) return decision;

  await preview(host);
  return decide();
}
