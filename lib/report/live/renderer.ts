import type { ListrEventManager, ListrEventType, ListrRenderer, ListrTaskObject } from 'listr2';
import type { Paint } from '../paint.ts';
import { type HostRow, type PlayStatus, renderFrame } from './frame.ts';
import type { Screen } from './screen.ts';

const frameIntervalMs = 100;
const clockIntervalMs = 1000;

/** A host's totals over all plays so far. */
export interface HostStats {
  ok: number;
  changed: number;
  failed: number;
  unreachable: boolean;
}

export const emptyStats: Readonly<HostStats> = { ok: 0, changed: 0, failed: 0, unreachable: false };

interface TaskOptions {
  /** Set on host tasks. */
  readonly stats?: HostStats;
  /** Set on role tasks, in milliseconds since the run started. */
  readonly startedAt?: number;
}

interface RendererOptions {
  readonly screen: Screen;
  readonly paint: Paint;
  /** Returns the milliseconds since the run started. */
  readonly now: () => number;
  /** Passed in because importing the enum here would load listr2 in every run. */
  readonly refreshEvent: ListrEventType.SHOULD_REFRESH_RENDER;
}

type Task = ListrTaskObject<unknown>;

/**
 * Draws the task tree of a play with one row per host. listr2's default renderer formats every task on every event,
 * without a height limit, which blocks the event loop on large inventories. This one coalesces events into at most ten
 * frames a second and formats only the rows that fit.
 */
export class LiveRenderer implements ListrRenderer {
  static readonly nonTTY = true;
  declare static readonly rendererOptions: RendererOptions;
  declare static readonly rendererTaskOptions: TaskOptions;
  readonly #play: Task | undefined;
  readonly #options: RendererOptions;
  readonly #events: ListrEventManager | undefined;
  #nextFrame: NodeJS.Timeout | undefined;
  #clock: NodeJS.Timeout | undefined;

  constructor(tasks: Task[], options: RendererOptions, events?: ListrEventManager) {
    this.#play = tasks[0];
    this.#options = options;
    this.#events = events;
  }

  render(): void {
    this.#events?.on(this.#options.refreshEvent, this.#requestFrame);
    this.#clock = setInterval(this.#requestFrame, clockIntervalMs).unref();
    // The previous play's frame stays until this one replaces it, which avoids flicker.
    this.#nextFrame = setTimeout(this.#draw, 0).unref();
  }

  end(): void {
    this.#events?.off(this.#options.refreshEvent, this.#requestFrame);
    clearInterval(this.#clock);
    clearTimeout(this.#nextFrame);
  }

  readonly #requestFrame = (): void => {
    this.#nextFrame ??= setTimeout(this.#draw, frameIntervalMs).unref();
  };

  readonly #draw = (): void => {
    const { screen, paint, now } = this.#options;
    const status = readPlayStatus(this.#play);
    this.#nextFrame = undefined;
    screen.draw((size) => renderFrame(status, now(), size, paint));
    // Keeps the spinners turning between events.
    if (status.rows.some(({ state }) => state === 'running')) this.#requestFrame();
  };
}

/** Reads the title of a play and the row of each host from the task tree. */
export function readPlayStatus(play: Task | undefined): PlayStatus {
  return { title: play?.title ?? '', rows: (play?.subtasks ?? []).map(readHostRow) };
}

function readHostRow(host: Task): HostRow {
  const role = findLatestRole(host);
  const { stats = emptyStats }: TaskOptions = host.rendererTaskOptions;
  const { startedAt = 0 }: TaskOptions = role?.rendererTaskOptions ?? {};
  const row = { host: host.title ?? '', ...stats, startedAt, activity: role?.title ?? '', detail: '' };
  if (host.hasFailed()) {
    const [activity = '', detail = ''] = (host.output ?? '').split('\n');
    return { ...row, state: stats.unreachable ? 'unreachable' : 'failed', activity, detail };
  }
  if (host.isSkipped()) return { ...row, state: 'skipped' };
  // A host counts as done between two roles too; the next role starts almost immediately.
  if (host.isCompleted() || role?.isCompleted() === true) return { ...row, state: 'done' };
  if (role === undefined) return { ...row, state: 'waiting' };
  const [resource, detail = ''] = (role.output ?? '').split('\n');
  return { ...row, state: 'running', activity: [role.title, resource].filter(Boolean).join(' · '), detail };
}

function findLatestRole(parent: Task): Task | undefined {
  const [role, remaining] = parent.subtasks ?? [];
  return (remaining && findLatestRole(remaining)) ?? role;
}
