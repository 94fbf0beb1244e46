import { foldedView } from './exec/folded.ts';
import { linesView } from './exec/lines.ts';
import { summaryView } from './exec/summary.ts';
import type { ExecView } from './exec-events.ts';
import { serializeEvent } from './json.ts';
import { createOutputWriter, type OutputStream } from './output.ts';
import { createPainter } from './paint.ts';

export interface ExecViewOptions {
  readonly json: boolean;
  readonly fold: boolean;
  readonly verbose: boolean;
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  readonly env?: NodeJS.ProcessEnv;
}

/** What the command printed goes to stdout, what there is to say about it to stderr; with `json` all of it to stdout. */
export function createExecView({ json, fold, verbose, stdout, stderr, env = process.env }: ExecViewOptions): ExecView {
  const outlet = createOutputWriter(stdout);
  if (json) return { show: (event) => outlet.write(`${serializeEvent(event)}\n`), close: () => outlet.drained() };
  const paint = createPainter(stdout, env);
  const output = fold ? foldedView(outlet, paint) : linesView(outlet, paint);
  const summary = summaryView(createOutputWriter(stderr), { paint: createPainter(stderr, env), verbose });
  return {
    show(event) {
      output.show(event);
      summary.show(event);
    },
    close: async () => {
      await Promise.all([output.close(), summary.close()]);
    },
  };
}
