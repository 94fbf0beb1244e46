import { createLineFormatter } from '../event-lines.ts';
import type { View } from '../events.ts';
import type { OutputStream, OutputWriter } from '../output.ts';
import { wrapText } from '../wrap.ts';
import { createProgressLog } from './progress-log.ts';
import { LiveRenderer } from './renderer.ts';
import { createScreen, readSize } from './screen.ts';
import { createSummary, type SummaryOptions } from './summary.ts';
import { createPlayTasks, type LiveTask } from './tasks.ts';

/** Shows one row per host at the bottom of the terminal, and replaces the rows with a summary at the end. */
export function createLiveView(stream: OutputStream, writer: OutputWriter, options: SummaryOptions): View {
  const screen = createScreen(stream, writer);
  const formatLines = options.verbose ? createLineFormatter(options) : createProgressLog(options.paint);
  const summary = createSummary(options);
  let clockOffset = 0;
  const now = (): number => performance.now() - clockOffset;
  const runPlay = async (play: LiveTask): Promise<void> => {
    // Loading listr2 takes 40 ms, so runs without a terminal skip it.
    const { Listr, ListrEventType } = await import('listr2');
    await new Listr([play], {
      // listr2's SIGINT handler would exit with 127 before connections are closed and the recap is printed.
      registerSignalListeners: false,
      renderer: LiveRenderer,
      rendererOptions: { screen, paint: options.paint, now, refreshEvent: ListrEventType.SHOULD_REFRESH_RENDER },
    }).run();
  };
  let running = Promise.resolve();
  const tasks = createPlayTasks((play) => {
    running = running.then(() => runPlay(play));
  });
  let isFinished = false;
  // Also runs if the process exits early, as after a third Ctrl-C.
  const finish = (): void => {
    if (isFinished) return;
    isFinished = true;
    tasks.end();
    screen.close();
    writer.write(summary.text(readSize(stream)));
    process.off('exit', finish);
  };
  return {
    show(event) {
      clockOffset = performance.now() - event.at;
      tasks.show(event);
      summary.show(event);
      const columns = event.type === 'note' ? readSize(stream).columns : Number.POSITIVE_INFINITY;
      for (const line of formatLines(event)) screen.print(`${wrapText(line, columns)}\n`);
      if (event.type === 'run-start') process.once('exit', finish);
      if (event.type === 'run-end') finish();
    },
    suspend: () => screen.suspend(),
    async close() {
      finish();
      await running;
      await writer.drained();
    },
  };
}
