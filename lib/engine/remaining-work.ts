import { omitUndefined } from '../core/objects.ts';
import type { RunEvent, Stop, StoppedRun } from '../report/events.ts';

interface NamedHost {
  readonly name: string;
}

/** The parts of a prepared play that give the number of roles on each host. */
export interface CountedPlay {
  readonly hosts: readonly NamedHost[];
  stepsOn(host: NamedHost): readonly unknown[];
}

/** Compares the events of a run with its plays. */
export interface WorkTracker {
  show(event: RunEvent): void;
  /** Returns the hosts that have completed all their roles, and those that have not. */
  hosts(): { readonly done: readonly string[]; readonly incomplete: readonly string[] };
  /** Adds the work that was not done. Returns undefined if it is only that of failed hosts. */
  describe(stop: Stop): StoppedRun | undefined;
}

export function createWorkTracker(plays: readonly CountedPlay[]): WorkTracker {
  const remainingRoles = countRoles(plays);
  const failed = new Set<string>();
  const interrupted = new Set<string>();
  const started = new Set<string>();
  /** The hosts of the current play on which it has started no role. */
  let waiting = new Set<string>();
  let play: string | undefined;

  const hosts: WorkTracker['hosts'] = () => {
    const isDone = (host: string): boolean =>
      (remainingRoles.get(host) ?? 0) <= 0 && !failed.has(host) && !interrupted.has(host);
    const all = [...remainingRoles.keys()];
    return { done: all.filter(isDone), incomplete: all.filter((host) => !isDone(host)) };
  };

  return {
    hosts,
    show(event) {
      if (event.type === 'play-start') [play, waiting] = [event.play, new Set(event.hosts)];
      if (event.type === 'role-start') {
        started.add(event.host);
        waiting.delete(event.host);
      }
      if (event.type === 'role-end' && remainingRoles.has(event.host))
        remainingRoles.set(event.host, (remainingRoles.get(event.host) ?? 0) - 1);
      if (event.type === 'host-failed') (event.error.code === 'Interrupted' ? interrupted : failed).add(event.host);
    },
    describe(stop) {
      const left = hosts().incomplete.filter((host) => !failed.has(host));
      if (left.length === 0) return undefined;

      const isReached = (host: string): boolean => started.has(host) && !waiting.has(host);
      return {
        ...stop,
        ...omitUndefined({ play }),
        notReached: left.filter((host) => !isReached(host)),
        unfinished: left.filter(isReached),
      };
    },
  };
}

function countRoles(plays: readonly CountedPlay[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const play of plays) {
    for (const host of play.hosts) counts.set(host.name, (counts.get(host.name) ?? 0) + play.stepsOn(host).length);
  }
  return counts;
}
