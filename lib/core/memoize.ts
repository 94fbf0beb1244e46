/** Wraps a pure function in an LRU cache. Inputs with the same key, as on most hosts, share one result. */
export function memoize<In, Out extends string | object>(
  compute: (input: In) => Out,
  toKey: (input: In) => unknown = (input) => input,
  cacheSize = 64,
): (input: In) => Out {
  const cache = new Map<unknown, Out>();
  return (input) => {
    const key = toKey(input);
    const cached = cache.get(key);
    // Moving a key costs more than finding it, and the order matters only once keys are evicted.
    if (cached !== undefined && cache.size < cacheSize) return cached;
    const result = cached ?? compute(input);
    // A Map iterates in insertion order, so its first key is the least recently used.
    cache.delete(key);
    cache.set(key, result);
    if (cache.size > cacheSize) cache.delete(cache.keys().next().value);
    return result;
  };
}

/**
 * Like `memoize`, but keeps each result for as long as its key exists. The hosts that share a probe's output get the same
 * Buffer, so with this they also share a slow parser's result.
 */
export function memoizeWeakly<Key extends object, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const results = new WeakMap<Key, { readonly value: Value }>();
  return (key) => {
    const result = results.get(key) ?? { value: compute(key) };
    results.set(key, result);
    return result.value;
  };
}
