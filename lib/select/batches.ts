/** A number of hosts, or a percentage of the play's hosts such as '30%'. */
export type BatchSize = number | `${number}%`;

/**
 * Splits `items` into consecutive batches. The last size of a list repeats. A percentage refers to all items and is
 * rounded down to at least 1. A size of 0 or less, or no size, takes all remaining items.
 */
export function splitIntoBatches<T>(
  items: readonly T[],
  serial?: BatchSize | readonly BatchSize[],
): readonly (readonly T[])[] {
  const sizes = [serial ?? []].flat();
  const batches: T[][] = [];
  let from = 0;
  while (from < items.length) {
    const size = sizes[Math.min(batches.length, sizes.length - 1)];
    const count = size === undefined ? 0 : resolveSize(size, items.length);
    const batch = items.slice(from, count <= 0 ? undefined : from + count);
    batches.push(batch);
    from += batch.length;
  }
  return batches;
}

/**
 * Whether the play must stop: more than `percent` of the batch failed, or all of it did, since later work may depend on
 * that batch.
 */
export function exceedsFailureLimit(failed: number, size: number, percent: number): boolean {
  if (failed <= 0) return false;
  return failed >= size || failed * 100 > percent * size;
}

/** @throws RangeError if `size` is neither an integer nor a percentage */
function resolveSize(size: BatchSize, total: number): number {
  const isPercentage = typeof size === 'string';
  const value = isPercentage ? Number(size.slice(0, -1)) : size;
  if (!Number.isFinite(value) || (!isPercentage && !Number.isInteger(value))) {
    throw new RangeError(`serial: '${size}' is neither an integer nor a percentage such as '30%'`);
  }
  return isPercentage ? Math.max(1, Math.floor((value * total) / 100)) : value;
}
