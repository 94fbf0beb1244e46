import { displayTitle } from '../../report/titles.ts';
import { type AnyResource, type CommandResult, effectOf, type RunProgress } from '../../resources/contract.ts';
import { leftoverNote } from '../../resources/incomplete-output.ts';
import type { Script } from '../../script/sh.ts';
import { declarationsOf } from '../host-declarations.ts';
import { parseStates, resourceTitle } from '../results.ts';
import { duringProbes } from '../waiting.ts';
import { runsProgramInBatch, selectNextPrograms } from './batch-candidates.ts';
import {
  type EnsureCall,
  type EnsureContext,
  type Item,
  itemsFrom,
  priorAfter,
  resourcesOf,
  startWait,
} from './call.ts';

/** Starts a call by probing its resources in one round trip. */
export async function probeAll(context: EnsureContext, resources: readonly AnyResource[]): Promise<EnsureCall> {
  const prior: RunProgress = {
    changed: (resource) => context.changed.has(resource),
    check: context.check,
    unprivilegedUid: context.unprivileged?.uid,
    hasChangedHost: () => (context.conflicts?.listChanged().length ?? 0) > 0,
    listPlanned: context.listPlanned,
    role: context.role,
    declared: declarationsOf(context.session.host),
  };
  const knownApplies = context.applyQueue?.completed() ?? 0;
  const items = resources.map((resource): Item => ({ resource, state: undefined }));
  const toProbe = items.filter(({ resource }) => needsProbe(resource, context.check));
  if (toProbe.length > 0) setStates(toProbe, await probeStates(context, resourcesOf(toProbe)));
  return { context, prior, items, knownApplies };
}

/** `--check` never waits, so it probes a wait only if that resource can also refuse. */
export const needsProbe = (resource: AnyResource, check: boolean): boolean =>
  !check || effectOf(resource) === 'change' || resource.refuse !== undefined;

async function probeStates(context: EnsureContext, resources: readonly AnyResource[]): Promise<readonly unknown[]> {
  const what = describeProbes(resources);
  const end = startProbes(context, resources, what);
  const results = await duringProbes(end, what, () => context.probe(probeScripts(resources)));
  noteLeftovers(context, resources, results);
  return parseStates(resources, results);
}

const maxNamedProbes = 3;

/** Starts the activity. The probe of a single wait is the first check of its condition. */
function startProbes(
  context: EnsureContext,
  resources: readonly AnyResource[],
  what: string,
): (() => void) | undefined {
  const [first] = resources;
  if (resources.length === 1 && first !== undefined && effectOf(first) === 'wait') return startWait(context, first);

  return context.startActivity?.(what);
}

function describeProbes(resources: readonly AnyResource[]): string {
  const titles = resources
    .slice(0, maxNamedProbes)
    .map((resource) => (effectOf(resource) === 'wait' ? `"${resource.id}"` : displayTitle(resource)));
  const more = resources.length > maxNamedProbes ? ` and ${resources.length - maxNamedProbes} more` : '';
  return `the state of ${titles.join(', ')}${more}`;
}

function noteLeftovers(
  context: EnsureContext,
  resources: readonly AnyResource[],
  results: readonly CommandResult[],
): void {
  resources.forEach((resource, i) => {
    const leftover = results[i]?.leftover;
    if (leftover !== undefined) context.note?.(leftoverNote(`the check of ${resourceTitle(resource)}`, leftover));
  });
}

/**
 * Returns the items from this one up to and including the next one that differs, and the batch of programs that may start
 * there. With outdated states, such as those of keys whose users now exist, that batch would end after its first write.
 */
export function selectToReprobe(call: EnsureCall, item: Item, isBatched = item.sent !== undefined): readonly Item[] {
  const prior = priorAfter(call, item);
  const selected: Item[] = [];
  for (const later of itemsFrom(call, item)) {
    selected.push(later);
    if (later !== item && later.resource.diff(later.state, prior).length > 0) break;
  }

  // In a row of programs that are applied alone, each would be probed many times.
  if (!isBatched && runsProgramInBatch(item)) return selected;
  return [...new Set([...selected, ...selectNextPrograms(call, selected.at(-1) ?? item)])];
}

/** Marks the item and all later ones. Probes always start at the current item, so none is fresh after an outdated one. */
export function markOutdated(call: EnsureCall, item: Item): void {
  for (const later of itemsFrom(call, item)) {
    if (later.isOutdated === true) return;
    later.isOutdated = true;
  }
}

/**
 * An apply probes up to the next resource that differs. If that one turns out to be up to date, no apply probes those after
 * it. Within a batch, the host has confirmed the states instead.
 */
export async function reprobeIfOutdated(call: EnsureCall, item: Item): Promise<void> {
  if (item.isOutdated !== true) return;
  for (const { sent } of itemsFrom(call, item)) if (sent !== undefined) return;
  const remaining = [...itemsFrom(call, item)];
  setStates(remaining, await reprobe(call.context, resourcesOf(remaining)));
}

/** Probes the host directly, bypassing the cache. */
export async function reprobe(
  { session }: EnsureContext,
  resources: readonly AnyResource[],
): Promise<readonly unknown[]> {
  return parseStates(resources, await session.run(probeScripts(resources), { repeatable: true }));
}

export function setStates(items: readonly Item[], states: readonly unknown[]): void {
  for (const [i, item] of items.entries()) {
    item.state = states[i];
    item.isOutdated = false;
  }
}

const probeScripts = (resources: readonly AnyResource[]): Script[] => resources.map(({ probe }) => probe.script);
