// Gives a provisional note at the end of the run, if it is still true then.

import { abortable } from '../core/async.ts';
import { findProvisionalNote, type ProvisionalNote } from '../resources/provisional-notes.ts';
import { historyOf, type RunState } from './context.ts';
import type { Emit } from './emit.ts';

export interface HeldNotes {
  readonly emit: Emit;
  /** Never rejects. */
  release(): Promise<void>;
}

export function holdNotes(run: RunState, abandoned: AbortSignal): HeldNotes {
  /** By event, because many resources of a role may give the same note. */
  const held = new Map<string, () => Promise<void>>();
  return {
    emit(event) {
      const note = event.type === 'note' ? findProvisionalNote(event.id, event.text, run.check) : undefined;
      if (event.type !== 'note' || note === undefined) return run.emit(event);
      held.set(JSON.stringify(event), async () => {
        const isWithdrawn = await abortable(isUntrue(run, event.host, note), abandoned).catch(() => false);
        if (!isWithdrawn) run.emit(event);
      });
    },
    release: async () => {
      await Promise.all([...held.values()].map((give) => give()));
    },
  };
}

async function isUntrue(run: RunState, host: string, note: ProvisionalNote): Promise<boolean> {
  const { changes } = historyOf(run.history, host, host);
  if (changes.some(({ resource }) => note.isResolvedBy(resource))) return true;
  if (note.isUntrue === undefined || run.check || changes.length === 0 || run.failedHosts.has(host)) return false;

  const { session } = await run.pool.open(host);
  const [result] = await session.run([note.isUntrue.script], { repeatable: true });
  return result?.code === 0 && note.isUntrue.parse(result.stdout);
}
