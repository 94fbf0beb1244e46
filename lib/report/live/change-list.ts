import { formatCount } from '../../core/count.ts';
import { describeChange } from '../changes.ts';
import { formatResourceDiffs, paintDiff } from '../diffs.ts';
import { formatOrigin } from '../event-lines.ts';
import { type EventOfType, isChange, type RunEvent } from '../events.ts';
import { createNameShortener, formatHostList } from '../host-names.ts';
import type { Paint } from '../paint.ts';
import { oneLine } from '../printable.ts';
import { displayTitle } from '../titles.ts';
import { wrapText } from '../wrap.ts';

/** One change, and the hosts that have it. */
interface SharedChange {
  readonly role: string;
  readonly on: string | undefined;
  readonly text: string;
  /** Unlike the text, they are never wrapped. */
  readonly diffLines: readonly string[];
  readonly hosts: string[];
}

/** The variants of a resource's change, by their target host and text. */
type ResourceChanges = Map<string, SharedChange>;

export interface ChangeListFormatter {
  show(event: RunEvent): void;
  /** Returns the changes so far, under headings that name their hosts and role. */
  lines(columns: number): readonly string[];
}

/** Up to this number, hosts are named even if all of them have a change. */
const maxNamedHosts = 5;

/** Collects the changes of a run. Identical changes on several hosts are listed once. */
export function createChangeList({ paint, diff }: { paint: Paint; diff: boolean }): ChangeListFormatter {
  // Hosts run concurrently, so the changes are ordered by role, and then by resource.
  const roles = new Map<string, Map<string, ResourceChanges>>();
  const occurrences = new Map<string, number>();
  let allHosts: readonly string[] = [];
  let playNumber = 0;
  const selectRole = (role: string): Map<string, ResourceChanges> =>
    roles.getOrInsertComputed(`${playNumber} ${role}`, () => new Map());
  const add = (event: EventOfType<'resource'>): void => {
    const { host, role, kind, id } = event;
    const on = event.on === host ? undefined : event.on;
    // A role can change one resource several times.
    const hostKey = JSON.stringify([playNumber, host, role, kind, id]);
    const nth = (occurrences.get(hostKey) ?? 0) + 1;
    occurrences.set(hostKey, nth);
    const variants = selectRole(role).getOrInsertComputed(
      JSON.stringify([kind, id, nth]),
      (): ResourceChanges => new Map(),
    );
    const text = formatChange(event, diff, paint);
    const diffLines = diff ? formatResourceDiffs(event).flatMap((each) => paintDiff(each, paint)) : [];
    const key = JSON.stringify([on, text, diffLines]);
    variants.getOrInsertComputed(key, (): SharedChange => ({ role, on, text, diffLines, hosts: [] })).hosts.push(host);
  };
  return {
    show(event) {
      if (event.type === 'run-start') allHosts = event.hosts;
      if (event.type === 'play-start') playNumber += 1;
      if (event.type === 'role-start') selectRole(event.role);
      if (event.type === 'resource' && isChange(event)) add(event);
    },
    lines(columns) {
      const shorten = createNameShortener(allHosts, columns);
      const changes = [...roles.values()].flatMap((role) => [...role.values()].flatMap((each) => [...each.values()]));
      const headings = changes.map((change) => wrapText(formatHeading(change, allHosts, shorten), columns));
      return changes.flatMap(({ text, diffLines }, i) => {
        const lines = [wrapText(text, columns), ...diffLines].join('\n');
        return headings[i] === headings[i - 1] ? [lines] : [paint('bold', headings[i] ?? ''), lines];
      });
    },
  };
}

function formatChange(event: EventOfType<'resource'>, withDiffs: boolean, paint: Paint): string {
  const { summary, details } = describeChange(event, withDiffs);
  return [
    paint('yellow', `  ± ${oneLine(displayTitle(event))}: ${summary}`),
    ...details.map((line) => `    ${line}`),
  ].join('\n');
}

/** Returns, for example, `cp1, cp2 · sysctl` or `all 40 hosts · sysctl`. */
function formatHeading(
  { role, on, hosts }: SharedChange,
  allHosts: readonly string[],
  shorten: (name: string) => string,
): string {
  const changed = new Set(hosts);
  const isAll = hosts.length === allHosts.length && allHosts.every((host) => changed.has(host));
  const names =
    isAll && hosts.length > maxNamedHosts
      ? `all ${formatCount(hosts.length, 'host')}`
      : formatHostList(hosts.map(shorten));
  return formatOrigin({ host: names, role, ...(on === undefined ? {} : { on }) });
}
