import { isAccepted } from '../core/warning.ts';
import type { RunEvent } from '../report/events.ts';

type WithoutTime<E> = E extends unknown ? Omit<E, 'at'> : never;

export type Emit<Event = RunEvent> = (event: WithoutTime<Event>) => void;

/** Such a note is about a release, which many hosts and roles may share. */
const securityNotePrefix = 'security-fix-';

/**
 * Returns a function that adds the elapsed time to each event and passes it to `listener`. It drops accepted notes, and
 * further notes about the same security fix.
 */
export function createEmitter(listener: (event: RunEvent) => void, driftNoteIds: readonly string[] = []): Emit {
  const startedAt = performance.now();
  const securityNotes = new Set<string>();

  return (event) => {
    if (event.type === 'note' && isAccepted(event.id ?? event.role, event.host)) return;
    if (event.type === 'note' && event.id?.startsWith(securityNotePrefix)) {
      if (securityNotes.has(event.id)) return;
      securityNotes.add(event.id);
    }

    const isDrift = event.type === 'note' && driftNoteIds.includes(event.id ?? event.role);
    listener({ ...event, ...(isDrift && { drift: true }), at: Math.round(performance.now() - startedAt) });
  };
}
