import { isAccepted } from '../core/warning.ts';
import type { RunEvent } from '../report/events.ts';

type WithoutTime<E> = E extends unknown ? Omit<E, 'at'> : never;

export type Emit<Event = RunEvent> = (event: WithoutTime<Event>) => void;

/** Returns a function that adds the elapsed time to each event and passes it to `listener`. It drops accepted notes. */
export function createEmitter(listener: (event: RunEvent) => void): Emit {
  const startedAt = performance.now();
  return (event) => {
    if (event.type === 'note' && isAccepted(event.id ?? event.role)) return;
    listener({ ...event, at: Math.round(performance.now() - startedAt) });
  };
}
