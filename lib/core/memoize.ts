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
