import { printable } from './printable.ts';

/** A word to the operator beside what a program prints: whole lines on stderr, with nothing in them that a terminal obeys. */
export function printToStderr(text: string): void {
  const shown = printable(text).trimEnd();
  if (shown !== '') process.stderr.write(`${shown}\n`);
}
