import type { HostView } from '../inventory/types.ts';
import type { Play } from '../play/play.ts';

export interface Selection {
  readonly tags: readonly string[];
  readonly skipTags: readonly string[];
  /** Undefined selects every host. */
  readonly hosts: ReadonlySet<string> | undefined;
}

/** Restricts each play to the selected hosts and steps, and drops plays that become empty. */
export function selectPlays<V>(plays: readonly Play<V>[], { tags, skipTags, hosts }: Selection): readonly Play<V>[] {
  const selected = plays.map((play) => ({
    ...play,
    hosts: play.hosts.filter((host) => hosts?.has(host.name) ?? true),
    steps: play.steps.filter((step) => matchesTags([...(play.options.tags ?? []), ...step.tags], tags, skipTags)),
  }));
  return dropEmptyPlays(selected);
}

/** Drops steps that apply to no host, hosts without steps, and plays that become empty. */
export function dropEmptyPlays<V>(plays: readonly Play<V>[]): readonly Play<V>[] {
  return plays.flatMap((play) => {
    const hosts = play.hosts.filter((host) => stepsFor(play, host).length > 0);
    const steps = play.steps.filter((step) => hosts.some((host) => step.isFor(host)));
    return hosts.length === 0 ? [] : [{ ...play, hosts, steps }];
  });
}

export const stepsFor = <V>({ steps }: Play<V>, host: HostView<V>): Play<V>['steps'] =>
  steps.filter((step) => step.isFor(host));

/**
 * Whether a step with these tags runs under `--tags only --skip-tags skip`; an empty list means the flag is absent. The
 * rules are Ansible's (playbook/taggable.py): `always` runs unless it is skipped explicitly, `never` runs only if one
 * of the step's tags is requested, and a step without tags has the pseudo-tag `untagged`.
 */
export function matchesTags(tags: readonly string[], only: readonly string[], skip: readonly string[]): boolean {
  const stepTags = new Set(tags.length === 0 ? ['untagged'] : tags);
  return isRequested(stepTags, only.length === 0 ? ['all'] : only) && !isSkipped(stepTags, skip);
}

function isRequested(stepTags: ReadonlySet<string>, only: readonly string[]): boolean {
  if (stepTags.has('always')) return true;
  if (only.some((tag) => stepTags.has(tag))) return true;
  if (stepTags.has('never')) return false;
  return only.includes('all') || (only.includes('tagged') && !stepTags.has('untagged'));
}

function isSkipped(stepTags: ReadonlySet<string>, skip: readonly string[]): boolean {
  if (skip.includes('all')) return !stepTags.has('always') || skip.includes('always');
  if (skip.some((tag) => stepTags.has(tag))) return true;
  return skip.includes('tagged') && !stepTags.has('untagged');
}
