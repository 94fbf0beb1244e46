import type { View } from './events.ts';
import { createJsonView } from './json.ts';
import { createLiveView } from './live/index.ts';
import { createOutputWriter, type OutputStream } from './output.ts';
import { createPainter } from './paint.ts';
import { createPlainView } from './plain.ts';

export type { Recap, ResourceStatus, RunEvent, View } from './events.ts';
export { eventSchemaVersion } from './events.ts';
export { type FailureOptions, formatFailure } from './failure.ts';
export type { OutputStream } from './output.ts';
export { createPainter, type Paint } from './paint.ts';
export { printable } from './printable.ts';
export { printToStderr } from './tell.ts';

export interface ViewOptions {
  readonly json: boolean;
  readonly plain: boolean;
  readonly verbose: boolean;
  readonly diff: boolean;
  readonly check: boolean;
  readonly profile?: boolean;
  readonly stdout: OutputStream;
  readonly env?: NodeJS.ProcessEnv;
}

/** JSON when asked for; rows on a terminal that can show them; lines everywhere else. */
export function createView(options: ViewOptions): View {
  const { json, plain, verbose, diff, check, profile = false, stdout, env = process.env } = options;
  const outlet = createOutputWriter(stdout);
  if (json) return createJsonView(outlet);
  const paint = createPainter(stdout, env);
  const text = { paint, verbose, diff, profile };
  const canDraw = stdout.isTTY === true && (stdout.columns ?? 0) > 0 && env['TERM'] !== 'dumb';
  if (plain || !canDraw) return createPlainView(outlet, text);
  return createLiveView(stdout, outlet, { ...text, changes: verbose || diff || check });
}

/** Every view is shown everything; closed when all are. */
export function combineViews(views: readonly View[]): View {
  return {
    show: (event) => {
      for (const view of views) view.show(event);
    },
    close: async () => {
      await Promise.all(views.map((view) => view.close()));
    },
  };
}
