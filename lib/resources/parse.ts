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

/** Splits probe output at `#name` header lines. Returns a lookup of each section's trimmed, non-empty lines. */
export function parseSections(text: string): (name: string) => readonly string[] {
  const sections = new Map<string, string[]>();
  let current: string[] = [];
  for (const line of text.split('\n').map((raw) => raw.trim())) {
    const header = /^#([a-z0-9-]+)$/.exec(line)?.[1];
    if (header !== undefined) {
      current = [];
      sections.set(header, current);
    } else if (line !== '') current.push(line);
  }
  return (name) => sections.get(name) ?? [];
}
