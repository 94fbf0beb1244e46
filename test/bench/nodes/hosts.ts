/** The names and addresses of the simulated workers. Each has the length of its placeholder in objects.ts. */

export const padded = (number: number, length: number): string => String(number).padStart(length, '0');

/** Returns the nth address of 10.100.0.0/16 and later networks in which every number has three digits. */
export const addressAt = (n: number): string =>
  `10.${100 + Math.floor(n / 10_000)}.${100 + (Math.floor(n / 100) % 100)}.${100 + (n % 100)}`;

export const listWorkers = (count: number): readonly { readonly name: string; readonly address: string }[] =>
  Array.from({ length: count }, (_, i) => ({ name: `worker-${padded(i, 5)}`, address: addressAt(i) }));
