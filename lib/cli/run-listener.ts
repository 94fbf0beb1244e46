import type { PlaybookEvent } from '../report/json.ts';
import type { RunOptions } from './run-options.ts';

/** Passes events to the `onEvent` of `run()`, whose errors must never become unhandled rejections. */
export interface Listener {
  send(event: PlaybookEvent): void;
  /** Aborted with the first error. */
  readonly failure: AbortSignal;
  /** Sends the last event, and resolves when all calls have settled. */
  end(): Promise<void>;
}

export function createListener(onEvent: RunOptions['onEvent']): Listener {
  const failure = new AbortController();
  const pending = new Set<Promise<unknown>>();
  const call = async (event: PlaybookEvent): Promise<void> => {
    try {
      await onEvent?.(event);
    } catch (error) {
      failure.abort(error);
    }
  };
  const deliver = (event: PlaybookEvent): void => {
    const done: Promise<unknown> = call(event).then(() => pending.delete(done));
    pending.add(done);
  };
  // The CLI prints some messages after its summary, but listeners expect `run-end` to be the last event.
  const held: PlaybookEvent[] = [];
  return {
    failure: failure.signal,
    send(event) {
      if (event.type !== 'message') held.splice(0).forEach(deliver);
      if (event.type === 'run-end') held.push(event);
      else deliver(event);
    },
    async end() {
      held.splice(0).forEach(deliver);
      await Promise.all(pending);
    },
  };
}
