import { createLineFormatter, type LineFormatterOptions } from '../event-lines.ts';
import type { View } from '../events.ts';
import type { OutputStream, OutputWriter } from '../output.ts';
import { createRecapFormatter, type RecapFormatterOptions } from '../recap.ts';
import { LiveRenderer } from './renderer.ts';
import { createScreen } from './screen.ts';
import { createPlayTasks, type LiveTask } from './tasks.ts';

type LiveOptions = LineFormatterOptions & RecapFormatterOptions;

/** Shows one row per host at the bottom of the terminal, and replaces the rows with the recap at the end. */
export function createLiveView(stream: OutputStream, writer: OutputWriter, options: LiveOptions): View {
  const screen = createScreen(stream, writer);
  const formatLines = createLineFormatter(options);
  const formatRecap = createRecapFormatter(options);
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
  const restoreTerminal = (): void => {
    tasks.end();
    screen.close();
    process.off('exit', restoreTerminal);
  };
  return {
    show(event) {
      clockOffset = performance.now() - event.at;
      tasks.show(event);
      for (const line of formatLines(event)) screen.print(`${line}\n`);
      if (event.type === 'run-start') process.once('exit', restoreTerminal);
      if (event.type === 'run-end') restoreTerminal();
      writer.write(formatRecap(event));
    },
    suspend: () => screen.suspend(),
    async close() {
      restoreTerminal();
      await running;
      await writer.drained();
    },
  };
}
