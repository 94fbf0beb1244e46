import { isUnreachable } from '../core/errors.ts';
import { isChange, type Recap, type RunEvent } from '../report/events.ts';

type Row = { -readonly [K in Exclude<keyof Recap, 'host' | 'trips'>]: Recap[K] };

/** Aggregates the events of a run per host. */
export interface RecapCounter {
  show(event: RunEvent): void;
  skip(host: string, count: number): void;
  /** Also lists the other hosts on which a role has started, such as the localhost of an Ansible playbook. */
  recap(hosts: readonly string[], trips: ReadonlyMap<string, number>): readonly Recap[];
}

export function createRecapCounter(): RecapCounter {
  const rows = new Map<string, Row>();
  const roleStartTimes = new Map<string, number>();
  const started = new Set<string>();
  const getRow = (host: string): Row =>
    rows.getOrInsertComputed(host, () => ({
      ok: 0,
      changed: 0,
      failed: 0,
      unreachable: false,
      skipped: 0,
      rescued: 0,
      ms: 0,
    }));

  return {
    show(event) {
      if (!('host' in event) || event.type === 'note') return;

      // A change made through `context.on` counts for the host on which it happened.
      const row = getRow(event.type === 'resource' ? (event.on ?? event.host) : event.host);
      if (event.type === 'resource' && event.status === 'ok') row.ok += 1;
      if (event.type === 'resource' && isChange(event)) row.changed += 1;
      if (event.type === 'rescued') row.rescued += 1;

      if (event.type === 'role-start') started.add(event.host);
      if (event.type === 'role-start') roleStartTimes.set(event.host, event.at);
      if (event.type === 'role-end') row.ms += event.ms;
      if (event.type === 'host-failed') {
        // The time of a failed role counts too.
        row.ms += event.at - (roleStartTimes.get(event.host) ?? event.at);
        if (isUnreachable(event.error, event.host)) row.unreachable = true;
        else row.failed += 1;
      }
      if (event.type === 'role-end' || event.type === 'host-failed') roleStartTimes.delete(event.host);
    },
    skip: (host, roles) => {
      getRow(host).skipped += Math.max(0, roles);
    },
    recap: (hosts, trips) =>
      [...new Set([...hosts, ...started])].map((host) => ({ host, ...getRow(host), trips: trips.get(host) ?? 0 })),
  };
}
