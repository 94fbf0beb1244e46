// Finds a line that a backslash joins to the line above it. No message quotes a line, because the file may hold secrets.

import { type Fault, fault } from '../../core/faults.ts';
import type { TextLine } from './text-lines.ts';

/** A backslash that is attached to a word may end a Windows path. */
export const isContinued = (body: string): boolean => /[ \t,]\\$/.test(body) && !/^[ \t]*[#;]/.test(body);

/** An author who indents or continues the line means it as a part of the line above. */
export function findJoinedLine(path: string, lines: readonly TextLine[], index: number): Fault | undefined {
  const body = lines[index]?.body ?? '';
  if (!isContinued(lines[index - 1]?.body ?? '') || /^[ \t]/.test(body) || isContinued(body)) return undefined;

  return fault('line-joined', {
    message: `line ${index} of ${path} ends in a backslash, so the text below it would count as a part of that line`,
    fix: 'remove the backslash, or indent the text if it is meant to continue that line',
  });
}
