import { currentRun, ownsProcess } from '../core/run.ts';
import { redact } from '../core/secret.ts';
import { stripControlCodes } from '../core/terminal.ts';
import { safeOutput } from './output.ts';

/** Makes untrusted text safe for a terminal: redacts secrets and strips control codes. Keeps newlines. */
export function printable(text: string): string {
  return stripControlCodes(redact(text));
}

/** Like `printable`, for one line of output. A line redrawn with carriage returns is reduced to its final state. */
export function printableLine(line: string): string {
  return printable(line.trimEnd().split('\r').at(-1) ?? '');
}

/** Like `printableLine`, and collapses each run of whitespace into one space. */
export function oneLine(text: string): string {
  return printableLine(text).replaceAll(/\s+/g, ' ').trim();
}

/** Prints a message to stderr as complete lines, without secrets or control codes. In `run()`, it becomes an event. */
export function printToStderr(text: string): void {
  const message = printable(text).trimEnd();
  if (message === '') return;
  if (ownsProcess()) process.stderr.write(safeOutput(`${message}\n`));
  else currentRun().onMessage?.(message);
}
