// Finds the neighbors that may share a batch, whatever their states turn out to be.

import { posix } from 'node:path';
import { trimTrailingSlashes } from '../../core/paths.ts';
import { batchableOf } from '../../resources/batched-write.ts';
import type { AnyResource } from '../../resources/contract.ts';
import { ancestorsOf } from '../../resources/files/path-ancestors.ts';
import { traitsOf } from '../../resources/traits.ts';
import { type EnsureCall, type Item, positionOf } from './call.ts';

/** Ctrl-C takes effect after the batch, and progress is shown then. */
export const maxWrites = 40;
/** Each batch lists its candidates again, so they end at a multiple of this position in the call. */
const candidateRange = 400;

/**
 * Returns the first item, and those that may be recorded and written together with it. What a later one will find is still
 * open, because a mount or a package, for example, can bring its file. So can a link above it.
 */
export function selectCandidates(call: EnsureCall, first: Item): readonly Item[] {
  const candidates: Item[] = [];
  const redirected = new Set<string>();
  const start = positionOf(call, first);
  for (const item of call.items.slice(start, start - (start % candidateRange) + candidateRange)) {
    const previous = candidates.at(-1);
    if (previous !== undefined && !mayFollow(previous.resource, item.resource)) break;

    const batchable = batchableOf(item.resource);
    if (batchable?.path !== undefined) {
      const path = trimTrailingSlashes(posix.normalize(batchable.path));
      if ([path, ...ancestorsOf(path)].some((each) => redirected.has(each))) break;
      if (batchable.redirects === true && item.resource.diff(item.state, call.prior).length > 0) redirected.add(path);
    }
    candidates.push(item);
  }
  return candidates;
}

/** Whether the resource can join a batch, and is not the write of a path. */
export function runsProgramInBatch({ resource }: Item): boolean {
  const batchable = batchableOf(resource);
  return batchable !== undefined && batchable.path === undefined;
}

/** Returns the items of the longest batch of programs that can start with this one. */
export function selectNextPrograms(call: EnsureCall, first: Item): readonly Item[] {
  const next = runsProgramInBatch(first) ? selectCandidates(call, first).slice(0, maxWrites) : [];
  const end = next.findIndex((item) => !runsProgramInBatch(item));
  return end === -1 ? next : next.slice(0, end);
}

function mayFollow(previous: AnyResource, next: AnyResource): boolean {
  const [wasBatchable, isBatchable] = [previous, next].map((resource) => batchableOf(resource) !== undefined);
  if (wasBatchable !== isBatchable || batchableOf(previous)?.family !== batchableOf(next)?.family) return false;
  return previous.kind === next.kind || (isBatchable === true && traitsOf(previous).installsPackages !== true);
}
