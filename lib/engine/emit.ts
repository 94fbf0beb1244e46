import type { RunEvent } from '../report/events.ts';

type WithoutTime<E> = E extends unknown ? Omit<E, 'at'> : never;

/** Says one event; the time is added here. */
export type Emit = (event: WithoutTime<RunEvent>) => void;

export function createEmitter(show: (event: RunEvent) => void): Emit {
  const began = performance.now();
  return (event) => show({ ...event, at: Math.round(performance.now() - began) });
}
