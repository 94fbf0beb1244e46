import { setImmediate } from 'node:timers/promises';
import { Listr, ListrEventType } from 'listr2';
import type { RunEvent } from '../../../lib/report/events.ts';
import { LiveRenderer, readPlayStatus } from '../../../lib/report/live/renderer.ts';
import { createScreen } from '../../../lib/report/live/screen.ts';
import { createPlayTasks } from '../../../lib/report/live/tasks.ts';
import { noPaint } from '../../../lib/report/paint.ts';
import { fakeStream } from '../../support/fake-stream.ts';

/** Runs the live view's listr2 tasks on a stub terminal, and returns the latest play after `events`. */
export async function playAfter(events: readonly RunEvent[]) {
  const lists: Listr<unknown, typeof LiveRenderer, typeof LiveRenderer>[] = [];
  const screen = createScreen(fakeStream(), { write: () => undefined });
  const rendererOptions = { screen, paint: noPaint, now: () => 0, refreshEvent: ListrEventType.SHOULD_REFRESH_RENDER };
  const tasks = createPlayTasks((play) => {
    const list = new Listr([play], { renderer: LiveRenderer, rendererOptions, registerSignalListeners: false });
    lists.push(list);
    void list.run();
  });
  for (const event of events) tasks.show(event);
  await setImmediate();
  const task = lists.at(-1)?.tasks[0];
  return { task, status: readPlayStatus(task) };
}

/** Returns the live view's row for a host that fails with `event`. */
export async function failedRow(event: Extract<RunEvent, { type: 'host-failed' }>) {
  const { status } = await playAfter([{ type: 'play-start', play: 'p', hosts: [event.host], at: 0 }, event]);
  return status.rows[0];
}
