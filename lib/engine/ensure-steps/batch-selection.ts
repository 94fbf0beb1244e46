// Selects the writes of a batch. The probes that confirm them run after the last one, so no write may undo an earlier one.

import type { SequenceStep } from '../../connection/session.ts';
import { asKonvergeError } from '../../core/errors.ts';
import { type BatchedWrite, batchableOf } from '../../resources/batched-write.ts';
import type { AnyResource, RunProgress } from '../../resources/contract.ts';
import { claimsOf } from '../../resources/files/claims.ts';
import { areDifferentValues, compareClaims } from '../../resources/files/contradictions.ts';
import { touchStamp, triggersOf } from '../../resources/handlers/watch.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { refusalOf } from '../fault-scope.ts';
import { maxWrites, selectCandidates } from './batch-candidates.ts';
import { listPostponed, mayOvertake } from './batch-postponed.ts';
import { type RecordedCommand, recordCommands } from './batch-recording.ts';
import { type BatchedSave, type EnsureCall, type Item, resourcesOf } from './call.ts';
import { listNotifyScripts, notifies } from './handlers.ts';
import { reprobe, setStates } from './probe.ts';
import { findConflict } from './refuse.ts';

/** The check of an unchanged resource starts processes, so beyond this many a new round trip costs less. */
const maxUnchangedInARow = 10;

export interface Write {
  readonly item: Item;
  /** Its checks, the commands that save the previous state and notify handlers, and `commands`, in order. */
  readonly steps: readonly SequenceStep[];
  /** The commands of its apply. */
  readonly commands: readonly RecordedCommand[];
  readonly save: BatchedSave | undefined;
  /** The states that those checks confirm: of the item, and of the unchanged ones before it. */
  readonly states: ReadonlyMap<Item, unknown>;
}

export async function selectWrites(call: EnsureCall, first: Item): Promise<readonly Write[]> {
  const candidates = selectCandidates(call, first);
  if (candidates.length < 2) return [];

  const writes: Write[] = [];
  /** What the writes so far will leave, by the text of their probe. */
  const predicted = new Map<string, unknown>();
  const changed = new Set<AnyResource>();
  const writtenKeys = new Set<string>();
  const prior: RunProgress = { ...call.prior, changed: (other) => changed.has(other) || call.prior.changed(other) };
  let checks: Script[] = [];
  let states = new Map<Item, unknown>();

  for (const item of candidates) {
    // A group has its own turn, and its checks come before any later change.
    if (item.rollback !== first.rollback) break;
    if (writes.length === maxWrites || checks.length > maxUnchangedInARow) break;
    const { resource } = item;
    if (item !== first && !(await refreshFamily(call, item, candidates, writes))) break;

    const probed = predicted.get(resource.probe.script.text) ?? item.state;
    const write = await describeWrite(call, prior, { resource, state: probed }, writes);
    if (write === undefined || write.keys?.some((key) => writtenKeys.has(key))) break;

    const { state } = write;
    states.set(item, state);
    if (item !== first) checks.push(write.isAsProbed);
    if (write.commands.length === 0) continue;
    const passed = candidates.slice(0, candidates.indexOf(item));
    if (item !== first && mayBeRefused(call, prior, { resource, state }, passed)) break;
    // A postponed script would run without the guard of the rollback.
    if (item.rollback !== undefined && listPostponed(write.commands).length > 0) break;
    const earlierCommands = writes.flatMap(({ commands }) => commands);
    if (!mayOvertake(write.commands, earlierCommands)) break;

    if (item !== first) checks.push(...listWriteChecks(item, write, writes));

    const save = item === first ? undefined : item.rollback?.saveInBatch({ resource, state });
    const isNotifying = notifies({ ...call, prior }, { resource, state });
    const preparations = [...(save ? [save.script] : []), ...(isNotifying ? listNotifyScripts(call, resource) : [])];

    const stamp = isNotifying ? touchStamp(resource) : undefined;
    const prelude = item.rollback?.guard(stamp) ?? stamp ?? sh``;
    const commands = write.commands.map((command) => ({
      ...command,
      script: { ...command.script, text: lines(prelude, command.script).text },
    }));
    const steps = [
      ...checks.map((script) => ({ script, isCheck: true, mayBePostponed: true })),
      ...preparations.map((script) => ({ script })),
      ...commands,
      ...(write.isConverged ? [{ script: write.isConverged, isCheck: true }] : []),
    ];
    writes.push({ item, commands, save, steps, states });
    if (write.after !== undefined) predicted.set(resource.probe.script.text, write.after);
    if (isNotifying) changed.add(resource);
    for (const key of write.keys ?? []) writtenKeys.add(key);
    checks = [];
    states = new Map();
  }
  return writes;
}

/**
 * Probes the remaining members of a family if their states are outdated. Returns false if the item cannot be a part of the
 * batch, for which its old state is reason enough.
 */
async function refreshFamily(
  { context, prior }: EnsureCall,
  item: Item,
  candidates: readonly Item[],
  writes: readonly Write[],
): Promise<boolean> {
  const batchable = batchableOf(item.resource);
  if (batchable?.family === undefined || item.isOutdated !== true) return true;

  const remaining = candidates.slice(candidates.indexOf(item));
  try {
    if (batchable.describe(item.state, prior, resourcesOf(writes.map((write) => write.item))) === undefined)
      return false;
    setStates(remaining, await reprobe(context, resourcesOf(remaining)));
    return true;
  } catch (error) {
    // The probe fails again in the turn of its resource.
    if (asKonvergeError(error).code === 'ProbeFailed') return false;
    throw error;
  }
}

/** A conflict must be refused before the write. The tracker learns of the items of this batch only in their turns. */
function mayBeRefused(
  call: EnsureCall,
  prior: RunProgress,
  { resource, state }: Item,
  passed: readonly Item[],
): boolean {
  const settings = Object.entries(resource.manages ?? {});
  const contradictsPassed = resourcesOf(passed).some(
    (other) =>
      settings.some(([setting, value]) => areDifferentValues(other.manages?.[setting], value)) ||
      compareClaims(claimsOf(other), claimsOf(resource)) === 'contradictory',
  );
  return contradictsPassed || findConflict(call, resource, resource.diff(state, prior)) !== undefined;
}

interface DescribedWrite extends BatchedWrite {
  /** The state in which the item is at its turn. */
  readonly state: unknown;
  /** There are none if it is up to date. */
  readonly commands: readonly RecordedCommand[];
}

/** Returns undefined if the item cannot follow the earlier writes. */
async function describeWrite(
  { context }: EnsureCall,
  prior: RunProgress,
  { resource, state: probed }: Item,
  writes: readonly Write[],
): Promise<DescribedWrite | undefined> {
  const earlier = writes.map(({ item }) => item.resource);
  try {
    const write = batchableOf(resource)?.describe(probed, prior, earlier);
    if (write === undefined) return undefined;

    const state = write.before ?? probed;
    if (refusalOf(resource, state) !== undefined) return undefined;
    if (resource.diff(state, prior).length === 0) return { ...write, state, commands: [] };

    if (write.isAlone === true || earlier.some((other) => mayUndo(resource, write, other, prior))) return undefined;
    return { ...write, state, commands: await recordCommands(context.session.host, { resource, state }, prior) };
  } catch {
    // The resource throws its own error again in its turn.
    return undefined;
  }
}

function mayUndo(resource: AnyResource, { after }: BatchedWrite, earlier: AnyResource, prior: RunProgress): boolean {
  const [isPath, isEarlierPath] = [resource, earlier].map((each) => batchableOf(each)?.path !== undefined);
  // A program may rewrite any file, and any file may change what a program reports.
  if (isPath !== isEarlierPath) return true;
  if (isPath === false)
    return [earlier, ...triggersOf(earlier)].some(({ kind, id }) => resource.kind === kind && resource.id === id);

  const hasSameProbe = earlier.probe.script.text === resource.probe.script.text;
  return after !== undefined && hasSameProbe && earlier.diff(after, prior).length > 0;
}

/** Returns what the host must confirm before a write, in addition to `isAsProbed`. */
function listWriteChecks(item: Item, { isAsPrivate }: BatchedWrite, earlier: readonly Write[]): readonly Script[] {
  const { path, redirects } = batchableOf(item.resource) ?? {};
  if (path === undefined || redirects !== true)
    return item.isOutdated === true && isAsPrivate !== undefined ? [isAsPrivate] : [];

  // An earlier write may have gone to this path under another name, or through it.
  const written = earlier.flatMap((write) => batchableOf(write.item.resource)?.path ?? []);
  return [
    sh`[ ! -d ${path} ] || exit
for written in ${written}; do ! [ "$written" -ef ${path} ] || exit; done`,
  ];
}
