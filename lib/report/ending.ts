import type { KonvergeError } from '../core/errors.ts';
import type { RunEvent } from './events.ts';
import type { Paint } from './paint.ts';
import { createProfiler } from './profile.ts';
import { formatRecap } from './recap.ts';

export interface EndingOptions {
  readonly paint: Paint;
  readonly verbose: boolean;
  readonly profile: boolean;
}

/** Gathers what the end of a run is told from: feed it every event; at `run-end` it returns the text, before that ''. */
export function ending({ paint, verbose, profile }: EndingOptions): (event: RunEvent) => string {
  const failures: KonvergeError[] = [];
  const times = createProfiler();
  const roles = new Set<string>();
  const summaries = new Set<string>();
  let check = false;
  return (event) => {
    times.show(event);
    if (event.type === 'run-start') check = event.check;
    if (event.type === 'host-failed') failures.push(event.error.at({ host: event.host }));
    if (event.type === 'role-start') roles.add(event.role);
    if (event.type === 'summary') summaries.add(event.text);
    if (event.type !== 'run-end') return '';
    const { recap, exitCode, ms } = event;
    const summary = roles.size === 1 ? [...summaries] : [];
    return (
      (profile ? times.text(paint) : '') +
      formatRecap({ recap, failures, check, exitCode, ms, summary }, { verbose, paint })
    );
  };
}
