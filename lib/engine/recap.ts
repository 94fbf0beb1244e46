import { isUnreachable } from '../core/errors.ts';
import type { Recap, RunEvent } from '../report/events.ts';

interface Row {
  ok: number;
  changed: number;
  failed: number;
  unreachable: boolean;
  skipped: number;
  ms: number;
  /** The start time of the running role. */
  roleStartedAt: number | undefined;
}

/** Aggregates the events of a run per host. */
export interface RecapCounter {
  show(event: RunEvent): void;
  skip(host: string, count: number): void;
  recap(hosts: readonly string[], trips: ReadonlyMap<string, number>): readonly Recap[];
}

export function createRecapCounter(): RecapCounter {
  const counts = new Map<string, Row>();
  const getRow = (host: string): Row => {
    const row = counts.get(host) ?? {
      ok: 0,
      changed: 0,
      failed: 0,
      unreachable: false,
      skipped: 0,
      ms: 0,
      roleStartedAt: undefined,
    };
    counts.set(host, row);
    return row;
  };
  return {
    show: (event) => countEvent(event, getRow),
    skip: (host, roles) => {
      getRow(host).skipped += Math.max(0, roles);
    },
    recap: (hosts, trips) =>
      hosts.map((host) => {
        const { roleStartedAt: _, ...counted } = getRow(host);
        return { host, ...counted, trips: trips.get(host) ?? 0 };
      }),
  };
}

function countEvent(event: RunEvent, getRow: (host: string) => Row): void {
  if (event.type === 'resource') {
    const { status } = event;
    // A change made through `context.on` counts for the host on which it happened.
    const row = getRow(event.on ?? event.host);
    if (status === 'ok') row.ok += 1;
    if (status === 'changed' || status === 'would-change') row.changed += 1;
  }
  if (event.type === 'role-start') getRow(event.host).roleStartedAt = event.at;
  if (event.type === 'role-end') endRole(getRow(event.host), event.ms);
  if (event.type === 'host-failed') {
    const host = getRow(event.host);
    endRole(host, event.at - (host.roleStartedAt ?? event.at));
    if (isUnreachable(event.error, event.host)) host.unreachable = true;
    else host.failed += 1;
  }
}

/** Also called for a failed role, whose time counts too. */
function endRole(row: Row, ms: number): void {
  row.ms += ms;
  row.roleStartedAt = undefined;
}
