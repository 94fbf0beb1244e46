// Records whether a process has defined playbooks and used none. See lib/cli/missing-main.ts.

const definitions: { readonly stack?: string }[] = [];
let isUsed = false;

export function recordDefinition(): void {
  if (isUsed) return;
  // The trace is formatted only when it is read.
  const holder = {};
  Error.captureStackTrace(holder);
  definitions.push(holder);
}

/** Records that a program has started, or that the plays of a playbook were built, as by a test. */
export function recordUse(): void {
  isUsed = true;
}

/** Returns the stack trace of each definition, unless the process has used a playbook. */
export const listUnusedDefinitions = (): readonly string[] =>
  isUsed ? [] : definitions.map(({ stack = '' }) => stack);
