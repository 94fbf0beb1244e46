import { redact } from '../core/secret.ts';
import { stripControlCodes } from '../core/terminal.ts';

/** Text from elsewhere as it may be shown: it cannot move the cursor, colour, hide or reveal anything. Newlines are kept. */
export function printable(text: string): string {
  return stripControlCodes(redact(text));
}

/** One line of a program's output with its blanks: what it redraws with carriage returns is shown as it looked last. */
export function printableLine(line: string): string {
  return printable(line.trimEnd().split('\r').at(-1) ?? '');
}

/** The same with every run of blanks as one. */
export function oneLine(text: string): string {
  return printableLine(text).replaceAll(/\s+/g, ' ').trim();
}
