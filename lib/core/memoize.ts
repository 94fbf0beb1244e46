const kept = 64;

/**
 * The same pure function, but what it has lately made of an input is not made again: hundreds of hosts mostly have the same.
 * Two inputs are the same when their keys are.
 */
export function memoize<In, Out extends string | object>(
  make: (input: In) => Out,
  keyOf: (input: In) => unknown = (input) => input,
): (input: In) => Out {
  const made = new Map<unknown, Out>();
  return (input) => {
    const key = keyOf(input);
    const out = made.get(key) ?? make(input);
    // A Map keeps its order: the first is the one that nobody has asked for the longest.
    made.delete(key);
    made.set(key, out);
    if (made.size > kept) made.delete(made.keys().next().value);
    return out;
  };
}
