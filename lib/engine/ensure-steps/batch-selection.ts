// Selects the writes of a batch. The probes that confirm them run after the last one, so no write may undo an earlier one.

import { posix } from 'node:path';
import type { SequenceStep } from '../../connection/session.ts';
import { inlineLimit } from '../../connection/shell/frame.ts';
import { trimTrailingSlashes } from '../../core/paths.ts';
import { containsMask } from '../../core/secret-mask.ts';
import { type BatchedWrite, batchableOf } from '../../resources/batched-write.ts';
import { ancestorsOf } from '../../resources/files/path-ancestors.ts';
import { touchStamp } from '../../resources/handlers/watch.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { refusalOf } from '../fault-scope.ts';
import { type BatchedSave, type EnsureCall, type Item, positionOf } from './call.ts';
import { listNotifyScripts, notifies } from './handlers.ts';

/** Ctrl-C takes effect after the batch, and progress is shown then. */
const maxWrites = 40;
/** The check of an unchanged resource starts processes, so beyond this many a new round trip costs less. */
const maxUnchangedInARow = 10;
/** Each batch lists its candidates again, so they end at a multiple of this position in the call. */
const candidateRange = 400;

export interface Write {
  readonly item: Item;
  /** Its checks, the commands that save the previous state and notify handlers, and `command`, in order. */
  readonly steps: readonly SequenceStep[];
  readonly command: SequenceStep;
  readonly save: BatchedSave | undefined;
  /** The states that those checks confirm: of the item, and of the unchanged ones before it. */
  readonly states: ReadonlyMap<Item, unknown>;
}

/**
 * Returns the first item, and those that may be written in one batch with it. What a later one will find is still open,
 * because a mount or a package, for example, can bring its file. So can a link above it.
 */
export function selectCandidates(call: EnsureCall, first: Item): readonly Item[] {
  const candidates: Item[] = [];
  const redirected = new Set<string>();
  const start = positionOf(call, first);
  for (const item of call.items.slice(start, start - (start % candidateRange) + candidateRange)) {
    const batchable = batchableOf(item.resource);
    if (batchable === undefined) break;

    const path = trimTrailingSlashes(posix.normalize(batchable.path));
    if ([path, ...ancestorsOf(path)].some((each) => redirected.has(each))) break;
    if (batchable.redirects === true && item.resource.diff(item.state, call.prior).length > 0) redirected.add(path);
    candidates.push(item);
  }
  return candidates.length === 0 ? [first] : candidates;
}

export function selectWrites(call: EnsureCall, first: Item): readonly Write[] {
  const writes: Write[] = [];
  /** What the writes so far will leave, by the text of their probe. */
  const predicted = new Map<string, unknown>();
  let checks: Script[] = [];
  let states = new Map<Item, unknown>();

  for (const item of selectCandidates(call, first)) {
    // A group has its own turn, and its checks come before any later change.
    if (item.rollback !== first.rollback) break;
    if (writes.length === maxWrites || checks.length > maxUnchangedInARow) break;
    const { resource } = item;
    const state = predicted.get(resource.probe.script.text) ?? item.state;
    const write = describeWrite(call, { resource, state }, writes);
    if (write === undefined) break;

    states.set(item, state);
    if (item !== first) checks.push(write.isAsProbed);
    if (write.command === undefined) continue;

    if (item !== first) checks.push(...listWriteChecks(item, write, writes));

    const save = item === first ? undefined : item.rollback?.saveInBatch({ resource, state });
    const isNotifying = notifies(call, { resource, state });
    const preparations = [...(save ? [save.script] : []), ...(isNotifying ? listNotifyScripts(call, resource) : [])];

    const stamp = isNotifying ? touchStamp(resource) : undefined;
    const prelude = item.rollback?.guard(stamp) ?? stamp ?? sh``;
    const command = { ...write.command, script: lines(prelude, write.command.script) };
    const steps = [
      ...checks.map(toCheck),
      ...preparations.map((script) => ({ script })),
      command,
      ...(write.isConverged ? [toCheck(write.isConverged)] : []),
    ];
    writes.push({ item, command, save, steps, states });
    if (write.after !== undefined) predicted.set(resource.probe.script.text, write.after);
    checks = [];
    states = new Map();
  }
  return writes;
}

const toCheck = (script: Script): SequenceStep => ({ script, isCheck: true });

/** Returns undefined if the item cannot follow the earlier writes. One that is up to date has no command. */
function describeWrite(
  { prior }: EnsureCall,
  { resource, state }: Item,
  earlier: readonly Write[],
): BatchedWrite | undefined {
  try {
    const write = batchableOf(resource)?.describe(state, prior);
    if (write === undefined || refusalOf(resource, state) !== undefined) return undefined;
    if (resource.diff(state, prior).length === 0) return { isAsProbed: write.isAsProbed };

    const { command, after } = write;
    const stdin = command?.stdin ?? Buffer.alloc(0);
    if (command === undefined || stdin.length > inlineLimit || containsMask(stdin)) return undefined;

    const isUndone = ({ item }: Write): boolean =>
      item.resource.probe.script.text === resource.probe.script.text && item.resource.diff(after, prior).length > 0;
    return after !== undefined && earlier.some(isUndone) ? undefined : write;
  } catch {
    // The resource throws this again in its own turn.
    return undefined;
  }
}

/** Returns what the host must confirm before a write, in addition to `isAsProbed`. */
function listWriteChecks(item: Item, { isAsPrivate }: BatchedWrite, earlier: readonly Write[]): readonly Script[] {
  const batchable = batchableOf(item.resource);
  if (batchable?.redirects !== true) return item.isOutdated === true && isAsPrivate !== undefined ? [isAsPrivate] : [];

  // An earlier write may have gone to this path under another name, or through it.
  const written = earlier.flatMap((write) => batchableOf(write.item.resource)?.path ?? []);
  return [
    sh`[ ! -d ${batchable.path} ] || exit
for written in ${written}; do ! [ "$written" -ef ${batchable.path} ] || exit; done`,
  ];
}
