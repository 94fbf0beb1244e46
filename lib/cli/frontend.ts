// What differs between a run from the command line and one from a program.

import type { KonvergeError } from '../core/errors.ts';
import { omitUndefined } from '../core/objects.ts';
import { onProjectNote } from '../core/warning.ts';
import { createEmitter, type Emit } from '../engine/emit.ts';
import type { StopSource } from '../engine/interrupt.ts';
import type { View } from '../report/events.ts';
import { exitCodeOf } from './program.ts';
import type { Terminal } from './prompts.ts';

export interface Frontend {
  /** Called once for each stage of the run. */
  readonly createView: () => View;
  /** Shows a listing or another result that is no event. */
  readonly print: (text: string) => void;
  readonly stopSource: StopSource;
  /** Returns the terminal on which the operator can confirm a destructive run. */
  readonly terminal: () => Terminal | undefined;
}

/** Emits the project's notes so far, and each new one until the returned function is called. */
export const emitProjectNotes = (emit: Emit): (() => void) =>
  onProjectNote((text, id) => emit({ type: 'note', host: '', role: 'project', id, text }));

/** Reports the end of a run that an error has prevented, or that only validates. */
export async function reportEarlyEnd(view: View, error?: KonvergeError): Promise<void> {
  const emit = createEmitter((event) => view.show(event));
  emitProjectNotes(emit)();
  emit({
    type: 'run-end',
    recap: [],
    ...omitUndefined({ error }),
    exitCode: error === undefined ? 0 : exitCodeOf(error),
    ms: 0,
  });
  await view.close();
}
