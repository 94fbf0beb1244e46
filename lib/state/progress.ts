import { groupBy } from '../core/objects.ts';

/** How far an interrupted or failed run got on one host. */
export interface HostProgress {
  readonly host: string;
  readonly currentRole: string | undefined;
  /** The roles that have not completed, including `currentRole` and excluding `skipped`. */
  readonly remaining: readonly string[];
  /** The roles that the operator declined at a `--step` prompt. */
  readonly skipped: readonly string[];
}

/** Formats one line per group of hosts with equal progress: `mn01, mn02: stopped in chrony; remaining: chrony, runc`. */
export function formatHostProgress(progress: readonly HostProgress[]): string {
  const groups = [...groupBy(progress, describeProgress)];
  return groups.map(([text, entries]) => `${entries.map(({ host }) => host).join(', ')}: ${text}\n`).join('');
}

function describeProgress({ currentRole, remaining, skipped }: HostProgress): string {
  const suffix = skipped.length === 0 ? '' : `; skipped: ${skipped.join(', ')}`;
  if (remaining.length === 0) return `done${suffix}`;
  const position = currentRole === undefined ? `before ${remaining[0]}` : `in ${currentRole}`;
  return `stopped ${position}; remaining: ${remaining.join(', ')}${suffix}`;
}
