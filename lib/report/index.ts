import { createLineFormatter, type LineFormatterOptions } from './event-lines.ts';
import type { View } from './events.ts';
import { createJsonView } from './json.ts';
import { createLiveView } from './live/index.ts';
import { createOutputWriter, type OutputStream, type OutputWriter } from './output.ts';
import { createPainter } from './paint.ts';
import { createRecapFormatter, type RecapFormatterOptions } from './recap.ts';

export type { Recap, ResourceStatus, RunEvent, View } from './events.ts';
export { eventSchemaVersion } from './events.ts';
export { type FailureOptions, formatFailure } from './failure.ts';
export { type OutputStream, safeOutput } from './output.ts';
export { createPainter, type Paint } from './paint.ts';
export { printable, printToStderr } from './printable.ts';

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

/** Returns whether `createView` selects the live view. */
export function usesLiveView({ json, plain, stdout, env = process.env }: ViewOptions): boolean {
  return !json && !plain && stdout.isTTY === true && (stdout.columns ?? 0) > 0 && env['TERM'] !== 'dumb';
}

/** Selects JSON if requested, the live view on a capable terminal, and plain lines otherwise. */
export function createView(options: ViewOptions): View {
  const { json, verbose, diff, profile = false, stdout, env = process.env } = options;
  const writer = createOutputWriter(stdout);
  if (json) return createJsonView(writer);
  const textOptions = { paint: createPainter(stdout, env), verbose, diff, profile };
  if (!usesLiveView(options))
    return createPlainView(writer, { ...textOptions, columns: stdout.columns === 0 ? undefined : stdout.columns });
  return createLiveView(stdout, writer, textOptions);
}

/** Prints lines in event order and then the recap, for logs and pipes. */
function createPlainView(writer: OutputWriter, options: LineFormatterOptions & RecapFormatterOptions): View {
  const formatLines = createLineFormatter(options);
  const formatRecap = createRecapFormatter(options);
  return {
    show(event) {
      for (const line of formatLines(event)) writer.write(`${line}\n`);
      writer.write(formatRecap(event));
    },
    close: () => writer.drained(),
  };
}

/** Returns a view that forwards every event to all of `views`. */
export function combineViews(views: readonly View[]): View {
  return {
    show: (event) => {
      for (const view of views) view.show(event);
    },
    suspend: () => {
      const resumes = views.map((view) => view.suspend?.());
      return () => {
        for (const resume of resumes) resume?.();
      };
    },
    close: async () => {
      await Promise.all(views.map((view) => view.close()));
    },
  };
}
