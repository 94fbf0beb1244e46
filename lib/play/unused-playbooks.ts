// Records where playbooks are defined, and whether a process has used none of them. See lib/cli/missing-main.ts.

import { captureStack, findCallerFile } from '../core/stack.ts';

const definitions: { readonly stack?: string }[] = [];
let isUsed = false;
let skippedFile: string | undefined;
let onFirstUse: (() => void) | undefined;

const stacks = new WeakMap<object, { readonly stack?: string }>();

export function recordDefinition<Book extends object>(book: Book): Book {
  const holder = captureStack(recordDefinition);
  stacks.set(book, holder);
  if (!isUsed) definitions.push(holder);
  return book;
}

/** Returns the project's file that has defined the playbook. */
export const findDefiningFile = (book: object): string | undefined => findCallerFile(stacks.get(book)?.stack);

/** Records that a program has started, or that the plays of a playbook were built, as by a test. */
export function recordUse(): void {
  if (!isUsed) onFirstUse?.();
  isUsed = true;
}

/** Returns the stack trace of each definition, unless the process has used a playbook. */
export const listUnusedDefinitions = (): readonly string[] =>
  isUsed ? [] : definitions.map(({ stack = '' }) => stack);

/** Records that `main` has done nothing, because the entry file may be a bundle that only imports the playbook. */
export function recordSkippedMain(file: string, onUse?: () => void): void {
  onFirstUse = onUse;
  skippedFile = file;
}

export const findSkippedMain = (): { readonly file: string; readonly isUsed: boolean } | undefined =>
  skippedFile === undefined ? undefined : { file: skippedFile, isUsed };
