// Divides the time of a run among the resources on its longest path.
import { groupBy } from '../../../lib/core/objects.ts';
import type { EventOfType, RunEvent } from '../../../lib/report/events.ts';
import { sumBy } from '../../../lib/report/format.ts';

interface Step {
  readonly name: string;
  readonly ms: number;
}

interface Part extends Step {
  /** Whether any installer would need this time. */
  readonly isFloor: boolean;
  /** The slowest first. */
  readonly steps: readonly Step[];
}

const floorParts = {
  'Package managers': ['pkg'],
  'Image pulls': ['images', 'image'],
  kubeadm: ['kubeadm-init', 'kubeadm-join', 'kubeadm-certs'],
};
const kindsByPart: Readonly<Record<string, readonly string[]>> = {
  ...floorParts,
  'Downloads and archives': ['download', 'archive'],
  'Units and services': ['unit', 'service'],
  Waits: ['gate'],
};
const otherResources = 'Other resources';
const reads = 'Logins, reads and waits outside of resources';

interface RoleRun {
  readonly end: EventOfType<'role-end'>;
  readonly resources: readonly EventOfType<'resource'>[];
}

/** Goes back from the end. A role has waited for the previous role of its host in its play, or else for the last role of any host. */
function findLongestPath(events: readonly RunEvent[]): readonly RoleRun[] {
  const path: RoleRun[] = [];
  let end = events.findLast((event) => event.type === 'role-end');
  while (end !== undefined) {
    const { host, play } = end;
    const before = events.slice(0, events.indexOf(end));
    const start = before.findLastIndex((event) => event.type === 'role-start' && event.host === host);
    const resources = before.slice(start).filter((event) => event.type === 'resource');
    path.unshift({ end, resources: resources.filter((resource) => resource.host === host) });

    const ended = before.slice(0, start).filter((event) => event.type === 'role-end');
    end = ended.findLast((event) => event.host === host && event.play === play) ?? ended.at(-1);
  }
  return path;
}

/** The resources of one round trip each report its whole time, so none counts for more than the time since the last one. */
function listSteps({ end, resources }: RoleRun): readonly (Step & { readonly part: string })[] {
  const steps = resources.map(({ kind, id, at, ms }, i) => ({
    part: Object.entries(kindsByPart).find(([, kinds]) => kinds.includes(kind))?.[0] ?? otherResources,
    name: `${end.host} · ${end.role} · ${kind} ${id}`.slice(0, 100),
    ms: Math.min(ms, at - (resources[i - 1]?.at ?? end.at - end.ms)),
  }));
  return [...steps, { part: reads, name: `${end.host} · ${end.role}`, ms: end.ms - sumBy(steps, ({ ms }) => ms) }];
}

/** Profiles the last run of a log. @throws Error unless that run has succeeded */
export function profileInstallation(log: string): { readonly ms: number; readonly parts: readonly Part[] } {
  const all = log
    .trim()
    .split('\n')
    .map((line): RunEvent => JSON.parse(line));
  const events = all.slice(all.findLastIndex(({ type }) => type === 'run-start'));
  const last = events.at(-1);
  if (last?.type !== 'run-end' || last.exitCode !== 0) throw new Error('the last run of the log has not succeeded');

  const inRoles = findLongestPath(events).flatMap(listSteps);
  const between = { part: reads, name: 'between the roles', ms: last.ms - sumBy(inRoles, ({ ms }) => ms) };
  const stepsByPart = groupBy([...inRoles, between], ({ part }) => part);
  const parts = [...Object.keys(kindsByPart), otherResources, reads].map((name) => {
    const steps = (stepsByPart.get(name) ?? []).toSorted((a, b) => b.ms - a.ms);
    return { name, ms: sumBy(steps, ({ ms }) => ms), isFloor: name in floorParts, steps };
  });
  return { ms: last.ms, parts };
}
