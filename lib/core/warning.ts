const printed = new Set<string>();

/**
 * Prints a note to stderr, once per process, from code that has neither a role's context nor an inventory location.
 * Node's `--disable-warning=TYPE` hides it.
 */
export function warn(text: string, type = 'KonvergeWarning'): void {
  if (printed.has(text)) return;
  printed.add(text);
  process.emitWarning(text, type);
}

/** Lets each note be printed again. For processes that perform several unrelated runs. */
export const clearWarnings = (): void => printed.clear();
