// Remembers what the roles of a run declare, which can show that a state is intended and no fault.

import type { HostDeclarations } from '../core/faults.ts';
import { runState } from '../core/run.ts';
import type { AnyResource } from '../resources/contract.ts';
import { resourceTitle } from './results.ts';

/** Only names are kept, to save memory. */
const getDeclarations = runState(() => new Map<string, { titles: Set<string>; settings: Map<string, string> }>());

export function recordDeclaration(host: string, resource: AnyResource): void {
  const { titles, settings } = getDeclarations().getOrInsertComputed(host, () => ({
    titles: new Set<string>(),
    settings: new Map<string, string>(),
  }));
  titles.add(resourceTitle(resource));
  for (const [setting, value] of Object.entries(resource.manages ?? {})) settings.set(setting, value);
}

/** The result also shows later declarations. */
export function declarationsOf(host: string): HostDeclarations {
  const all = getDeclarations();
  return {
    has: (title) => all.get(host)?.titles.has(title) === true,
    valueOf: (setting) => all.get(host)?.settings.get(setting),
  };
}
