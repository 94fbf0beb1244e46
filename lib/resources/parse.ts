import { KonvergeError } from '../core/errors.ts';

/**
 * What `read` makes of something that a host has printed. What it prints is its own affair: that nobody here understands it is a
 * failure of the field, and no mistake of ours. The text itself is not repeated, as it may hold secrets.
 * @throws what `read` refuses, else what `failure` makes of the cause
 */
export function parseOrThrow<Out>(read: () => Out, failure: (cause: unknown) => KonvergeError): Out {
  try {
    return read();
  } catch (cause) {
    if (cause instanceof KonvergeError && cause.code !== 'BadInput') throw cause;
    throw failure(cause);
  }
}
