import type { ListrEventManager, ListrEventType, ListrRenderer, ListrTaskObject } from 'listr2';
import { formatCount } from '../../core/count.ts';
import { formatElapsed } from '../format.ts';
import { createNameShortener } from '../host-names.ts';
import type { Paint, Style } from '../paint.ts';
import { displayWidth, fitSegments, padEnd, padStart, type Segment } from '../width.ts';
import type { Screen, ScreenSize } from './screen.ts';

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

/** In order of priority, for when not all hosts fit on the screen. */
const states = ['failed', 'unreachable', 'running', 'waiting', 'done', 'skipped'] as const;
type HostState = (typeof states)[number];

interface HostRow {
  readonly host: string;
  readonly state: HostState;
  readonly ok: number;
  readonly changed: number;
  readonly failed: number;
  /** When the current role started, in milliseconds since the run started. */
  readonly startedAt: number;
  /** The role, and its latest resource or running command. */
  readonly activity: string;
  /** The latest line of live output, or the error. */
  readonly detail: string;
}

interface PlayStatus {
  readonly title: string;
  readonly rows: readonly HostRow[];
}

const spinner = '⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏';
const symbols: Readonly<Record<HostState, readonly [string, Style]>> = {
  failed: ['✖', 'red'],
  unreachable: ['✖', 'red'],
  running: ['', 'cyan'],
  waiting: ['·', 'dim'],
  done: ['✔', 'green'],
  skipped: ['-', 'dim'],
};

const hasFailed = ({ state }: HostRow): boolean => state === 'failed' || state === 'unreachable';

/** Renders a title, column headers and one line per host, failures first. `now` is milliseconds since the run started. */
export function renderFrame(play: PlayStatus, now: number, size: ScreenSize, paint: Paint): readonly string[] {
  const capacity = Math.max(1, size.lines) - 2;
  const visible = selectRows(play.rows, capacity);
  const shorten = createNameShortener(
    play.rows.map(({ host }) => host),
    size.columns,
  );
  const hostWidth = Math.max(4, ...visible.map(({ host }) => displayWidth(shorten(host))));
  const headers = `  ${padEnd('host', hostWidth)}    ok    ±  ✖      time  role · resource`;
  const lines: (readonly Segment[])[] = [renderTitle(play, now)];
  if (capacity > 0) lines.push([{ text: headers, style: 'dim' }]);
  lines.push(...visible.map((row) => renderRow({ ...row, host: shorten(row.host) }, hostWidth, now)));
  if (capacity > 0 && visible.length < play.rows.length) lines.push(renderOverflow(play.rows, new Set(visible)));
  return lines.map((segments) => fitSegments(segments, size.columns, paint));
}

function selectRows(rows: readonly HostRow[], capacity: number): readonly HostRow[] {
  const failed = rows.filter(hasFailed);
  const others = rows.filter((row) => !hasFailed(row));
  if (rows.length <= capacity) return [...failed, ...others];
  // One line is reserved for the overflow count. Failed hosts take at most half of the rest, unless there is space.
  const limit = Math.max(0, capacity - 1);
  const byPriority = others.toSorted((a, b) => states.indexOf(a.state) - states.indexOf(b.state));
  return [...failed.slice(0, Math.max(Math.ceil(limit / 2), limit - others.length)), ...byPriority].slice(0, limit);
}

function renderTitle({ title, rows }: PlayStatus, now: number): readonly Segment[] {
  const total = rows.length - countRows(rows, 'skipped');
  const failed = rows.filter(hasFailed).length;
  return [
    { text: title, style: 'bold' },
    { text: `  ${countRows(rows, 'done')} of ${formatCount(total, 'host')} done` },
    { text: failed > 0 ? `  ${failed} failed` : '', style: 'red' },
    { text: `  ${formatElapsed(now)}`, style: 'dim' },
  ];
}

function renderRow(row: HostRow, hostWidth: number, now: number): readonly Segment[] {
  const [symbol, style] = symbols[row.state];
  const isRunning = row.state === 'running';
  return [
    { text: isRunning ? spinner.charAt(Math.floor(now / 100) % spinner.length) : symbol, style },
    { text: ` ${padEnd(row.host, hostWidth)}`, ...(hasFailed(row) ? { style } : {}) },
    renderCount(row.ok, 6, 'green'),
    renderCount(row.changed, 5, 'yellow'),
    renderCount(row.failed, 3, 'red'),
    { text: padStart(isRunning ? formatElapsed(now - row.startedAt) : '', 10), style: 'dim' },
    { text: row.activity === '' ? '' : `  ${row.activity}` },
    { text: row.detail === '' ? '' : `  ${row.detail}`, style: hasFailed(row) ? 'red' : 'dim' },
  ];
}

const renderCount = (value: number, columns: number, style: Style): Segment => ({
  text: padStart(String(value), columns),
  style: value === 0 ? 'dim' : style,
});

const countRows = (rows: readonly HostRow[], state: HostState): number =>
  rows.filter((row) => row.state === state).length;

function renderOverflow(rows: readonly HostRow[], visible: ReadonlySet<HostRow>): readonly Segment[] {
  const hidden = rows.filter((row) => !visible.has(row));
  const counts = states.flatMap((state) => {
    const count = countRows(hidden, state);
    return count === 0 ? [] : [`${count} ${state}`];
  });
  return [{ text: `  … ${formatCount(hidden.length, 'more host')}: ${counts.join(', ')}`, style: 'dim' }];
}
