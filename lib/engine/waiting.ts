// Says regularly what a slow host is doing, so that a log is never silent.

import { KonvergeError } from '../core/errors.ts';
import { groupBy, omitUndefined } from '../core/objects.ts';
import { pendingByHost } from '../core/poll-until.ts';
import type { RunEvent } from '../report/events.ts';
import { findProbeName } from '../script/sections.ts';
import type { Script } from '../script/sh.ts';
import type { Emit } from './emit.ts';

/** Something that takes time, such as `command migrate`. */
export interface Activity {
  readonly host: string;
  readonly role?: string;
  readonly what: string;
  /** Whether `what` is a clause, such as `etcd is healthy`. */
  readonly isCondition?: boolean;
  /** A wait on the controller makes many reads, so it is reported in their place. */
  readonly isRead?: boolean;
}

/** Starts an activity, and returns the function that ends it and all that the host has started since. */
export type StartActivity = (activity: Activity) => () => void;

export async function during<T>(end: (() => void) | undefined, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } finally {
    end?.();
  }
}

/** `during` for probes, whose timeout then says what they were to read, and that they have changed nothing. */
export async function duringProbes<T>(end: (() => void) | undefined, what: string, work: () => Promise<T>): Promise<T> {
  try {
    return await during(end, work);
  } catch (error) {
    if (!(error instanceof KonvergeError) || error.code !== 'TimedOut') throw error;
    throw new KonvergeError(error.code, `${error.message}, waiting for ${what}`, { ...error.details, touched: false });
  }
}

/** Returns, for example, `the probe etcd-quorum on cp2`. */
export function describeRead(script: Script, otherHost?: string): string {
  const name = findProbeName(script);
  return `${name === undefined ? 'a `read`' : `the probe ${name}`}${otherHost === undefined ? '' : ` on ${otherHost}`}`;
}

export interface WaitReporter {
  readonly start: StartActivity;
  readonly show: (event: RunEvent) => void;
  readonly stop: () => void;
}

interface Running extends Activity {
  readonly startedAt: number;
  line?: string | undefined;
}

interface BusyHost {
  /** The innermost activity is the last. */
  readonly activities: Running[];
  quietSince: number;
}

const quietMs = 30_000;
/** Hosts that become due within this time share an event. */
const tickMs = 2000;

/** Emits `waiting` for each host that has been busy for 30 seconds without a change or an earlier report. */
export function createWaitReporter(emit: Emit): WaitReporter {
  const hosts = new Map<string, BusyHost>();

  const report = (): void => {
    const now = performance.now();
    const due = [...hosts.values()].filter(({ quietSince }) => now - quietSince >= quietMs);
    for (const host of due) host.quietSince = now;

    const current = due
      .flatMap(({ activities }) => activities.findLast((each) => !isPolling(each)) ?? [])
      .map(withPendingPoll);
    for (const group of groupBy(current, ({ role, what, line }) => JSON.stringify([role, what, line])).values()) {
      const [{ role, what, isCondition, line, startedAt }] = group;
      const names = group.flatMap(({ host }) => (host === '' ? [] : [host]));
      const details = omitUndefined({ role, isCondition: isCondition || undefined, line });
      emit({ type: 'waiting', hosts: names, what, ...details, ms: now - startedAt });
    }
  };
  const timer = setInterval(report, tickMs).unref();

  return {
    start(activity) {
      const running = { ...activity, startedAt: performance.now() };
      const { activities } = hosts.getOrInsertComputed(activity.host, () => ({
        activities: [],
        quietSince: running.startedAt,
      }));
      activities.push(running);
      return () => {
        if (!activities.includes(running)) return;
        activities.splice(activities.indexOf(running));
        if (activities.length === 0) hosts.delete(activity.host);
      };
    },
    show(event) {
      const host = 'host' in event ? hosts.get(event.host) : undefined;
      const current = host?.activities.at(-1);
      if (host === undefined || current === undefined) return;

      if (event.type === 'output' && event.line.trim() !== '') current.line = event.line;
      if (event.type === 'resource' && event.status === 'changed') host.quietSince = performance.now();
    },
    stop: () => clearInterval(timer),
  };
}

const isPolling = ({ host, isRead }: Activity): boolean => isRead === true && pendingByHost().has(host);

/** Adds what a wait on the controller has said about itself. */
function withPendingPoll(activity: Running): Running {
  const { until, missing } = pendingByHost().get(activity.host) ?? {};
  const condition = until === undefined ? {} : { what: until, isCondition: true };
  return { ...activity, ...condition, line: activity.line ?? missing };
}
