import type { ListrTask, ListrTaskWrapper } from 'listr2';
import { isUnreachable } from '../../core/errors.ts';
import { type EventOfType, isChange, type RunEvent } from '../events.ts';
import { appendCause, joinFindings, stripHostPrefix } from '../failure.ts';
import { oneLine } from '../printable.ts';
import { displayTitle, failedResource } from '../titles.ts';
import { emptyStats, type HostStats, type LiveRenderer } from './renderer.ts';

// Each play is a listr2 task, with a subtask per host and below it a subtask per role. The engine does the work; the
// tasks follow its events. A task's output has two lines: the current activity, and live output or the error.

export type LiveTask = ListrTask<unknown, typeof LiveRenderer, typeof LiveRenderer>;
type TaskHandle = ListrTaskWrapper<unknown, typeof LiveRenderer, typeof LiveRenderer>;

interface HostProgress {
  readonly stats: HostStats;
  /** The host's events in the current play. `undefined` marks the end of the play. */
  events: Queue<RunEvent | undefined>;
  role: string;
  /** The output of a failed host, which stays failed in later plays. */
  failure?: string;
}

export interface PlayTasks {
  show(event: RunEvent): void;
  /** Completes the tasks of the current play. */
  end(): void;
}

/** Turns the events of a run into listr2 tasks. `onPlay` receives each play's task and must run it. */
export function createPlayTasks(onPlay: (play: LiveTask) => void): PlayTasks {
  const hosts = new Map<string, HostProgress>();
  const end = (): void => {
    for (const { events } of hosts.values()) events.push(undefined);
  };
  const startPlay = (title: string, names: readonly string[]): void => {
    end();
    for (const name of new Set([...hosts.keys(), ...names])) {
      const host = hosts.get(name) ?? { stats: { ...emptyStats } };
      hosts.set(name, Object.assign(host, { events: new Queue<RunEvent | undefined>(), role: '' }));
    }
    const inPlay = new Set(names);
    const subtasks = [...hosts].map(([name, host]) => createHostTask(name, host, inPlay.has(name)));
    onPlay({ title, task: (_, play) => play.newListr(subtasks, { concurrent: true, exitOnError: false }) });
  };
  return {
    end,
    show(event) {
      // An untitled play lists the hosts until the first real play starts.
      if (event.type === 'run-start') startPlay('', event.hosts);
      if (event.type === 'play-start') startPlay(oneLine(event.play), event.hosts);
      if (event.type === 'play-end') end();
      if (event.type === 'resource') countResource(hosts.get(event.on ?? event.host)?.stats, event);
      const host = 'host' in event ? hosts.get(event.host) : undefined;
      if (host === undefined) return;
      if (event.type === 'role-start') host.role = event.role;
      if (event.type === 'host-failed') recordFailure(host, event);
      host.events.push(event);
    },
  };
}

function countResource(stats: HostStats | undefined, { status }: EventOfType<'resource'>): void {
  if (stats === undefined) return;
  if (status === 'ok') stats.ok += 1;
  if (isChange({ status })) stats.changed += 1;
}

function recordFailure(host: HostProgress, { host: name, error }: EventOfType<'host-failed'>): void {
  const location = [host.role, oneLine(failedResource(error) ?? '')].filter(Boolean).join(' · ');
  host.failure = `${location}\n${appendCause(stripHostPrefix(oneLine(joinFindings(error)), name), error.details)}`;
  host.stats.failed += 1;
  host.stats.unreachable = isUnreachable(error, name);
}

/** Returns the host's next event, or undefined at the end of the play. Rejects when the host fails. */
type NextEvent = () => Promise<RunEvent | undefined>;

function createHostTask(name: string, host: HostProgress, isInPlay: boolean): LiveTask {
  const { events, failure: earlierFailure } = host;
  const run: LiveTask['task'] = (_, task) => {
    const fail = (): never => {
      task.output = host.failure ?? '';
      throw new Error(`${name} failed`);
    };
    if (earlierFailure !== undefined) return fail();
    if (!isInPlay) return task.skip();
    return startNextRole(task, async () => {
      const event = await events.shift();
      if (event === undefined) events.push(undefined);
      return event?.type === 'host-failed' ? fail() : event;
    });
  };
  return { title: name, rendererOptions: { stats: host.stats }, task: run };
}

/**
 * Waits for a role to start and returns its task. A listr2 list is fixed once it runs and events name one role at a
 * time, so the remaining roles are nested under an untitled second task.
 */
async function startNextRole(parent: TaskHandle, next: NextEvent): Promise<unknown> {
  for (let event = await next(); event !== undefined; event = await next()) {
    if (event.type !== 'role-start') continue;
    const subtasks: LiveTask[] = [
      { title: event.role, rendererOptions: { startedAt: event.at }, task: (_, role) => followRole(role, next) },
      { task: (_, remaining) => startNextRole(remaining, next) },
    ];
    return parent.newListr(subtasks, { concurrent: false, exitOnError: true });
  }
  return undefined;
}

async function followRole(role: TaskHandle, next: NextEvent): Promise<void> {
  for (let event = await next(); event !== undefined && event.type !== 'role-end'; event = await next()) {
    if (event.type === 'resource') role.output = oneLine(displayTitle(event));
    if (event.type === 'output') role.output = `${oneLine(event.what)}\n${oneLine(event.line)}`;
  }
}

/** An unbounded FIFO queue for one consumer. */
class Queue<T> {
  readonly #items: T[] = [];
  #wake: (() => void) | undefined;

  push(item: T): void {
    this.#items.push(item);
    this.#wake?.();
  }

  async shift(): Promise<T | undefined> {
    if (this.#items.length === 0) await new Promise<void>((resolve) => (this.#wake = resolve));
    return this.#items.shift();
  }
}
