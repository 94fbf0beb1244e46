import { KonvergeError } from '../core/errors.ts';

/**
 * Runs a parser on output from a host. Unexpected output is an operational failure rather than a bug, so it becomes a
 * KonvergeError. The output is not included, because it may contain secrets.
 * @throws the parser's own KonvergeError (except BadInput), or else the result of `toError`
 */
export function parseOrThrow<Out>(parse: () => Out, toError: (cause: unknown) => KonvergeError): Out {
  try {
    return parse();
  } catch (cause) {
    if (cause instanceof KonvergeError && cause.code !== 'BadInput') throw cause;
    throw toError(cause);
  }
}

export const nonEmptyLines = (text: string): readonly string[] => text.split('\n').filter((line) => line !== '');

export const trimmedLines = (text: string): readonly string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);

/** Returns a lookup of the value in the first line that starts with a key and `separator`. */
export const readFields =
  (rows: readonly string[], separator: ' ' | '='): ((key: string) => string | undefined) =>
  (key) =>
    rows.find((row) => row.startsWith(key + separator))?.slice(key.length + 1);
