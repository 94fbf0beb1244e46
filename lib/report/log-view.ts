import { appendFileSync, closeSync, openSync } from 'node:fs';
import { badInput } from '../core/errors.ts';
import type { View } from './events.ts';
import { createJsonView } from './json.ts';
import { createOutputWriter } from './output.ts';

/**
 * Every event as one line of JSON, appended as it comes: what a killed run did stays readable, and one file can hold
 * many runs. @throws BadInput at once when the file cannot be written
 */
export function createLogView(path: string): View {
  try {
    // Diffs of an operator's files are nobody else's business.
    closeSync(openSync(path, 'a', 0o600));
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw badInput(`cannot write '${path}': ${why}`, { cause, fix: 'name a file in a folder that exists' });
  }
  return createJsonView(
    createOutputWriter({
      write: (text, done) => {
        appendFileSync(path, text);
        done?.();
      },
    }),
  );
}
