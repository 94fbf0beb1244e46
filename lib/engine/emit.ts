import { isAccepted } from '../core/warning.ts';
import type { RunEvent } from '../report/events.ts';

type WithoutTime<E> = E extends unknown ? Omit<E, 'at'> : never;

export type Emit<Event = RunEvent> = (event: WithoutTime<Event>) => void;

/** Returns a function that adds the elapsed time to each event and passes it to `listener`. It drops accepted notes. */
export function createEmitter(listener: (event: RunEvent) => void, driftNoteIds: readonly string[] = []): Emit {
  const startedAt = performance.now();
  return (event) => {
    if (event.type === 'note' && isAccepted(event.id ?? event.role)) return;
    const isDrift = event.type === 'note' && driftNoteIds.includes(event.id ?? event.role);
    listener({ ...event, ...(isDrift && { drift: true }), at: Math.round(performance.now() - startedAt) });
  };
}
