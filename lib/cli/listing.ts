import type { HostView } from '../inventory/types.ts';
import type { Play } from '../play/play.ts';
import { formatCount } from '../report/format.ts';
import { collapseHostRanges } from '../report/host-names.ts';

/** The text of --list-tasks, --list-hosts, --list-tags: exactly what a run with the same selection would do. */
export function formatListing<V>(
  what: 'tasks' | 'hosts' | 'tags',
  playbook: string,
  plays: readonly Play<V>[],
): string {
  if (what === 'hosts') return unique(plays.flatMap((play) => play.hosts.map((host) => host.name))).join('\n');
  if (what === 'tags') return unique(plays.flatMap(tagsOf)).toSorted().join('\n');
  return [`playbook ${playbook}`, ...plays.flatMap(playLines)].join('\n');
}

function playLines<V>(play: Play<V>, index: number): readonly string[] {
  const { serial, oneByOne } = play.options;
  const single = play.hosts.filter((host) => oneByOne?.hosts.some(({ name }) => name === host.name));
  const turns = single.length < 2 ? '' : `; one by one: ${hostsText(single)}`;
  const how = serial === undefined ? '' : `, serial ${[serial].flat().join(', ')}`;
  const own = play.options.tags ?? [];
  const width = Math.max(...play.steps.map((step) => step.role.length));
  const steps = play.steps.map((step) => {
    const on = play.hosts.filter((host) => step.isFor(host));
    const only = on.length < play.hosts.length ? `  only ${hostsText(on)}` : '';
    return `    ${step.role.padEnd(width)}  [${unique([...own, ...step.tags]).join(', ')}]${only}`;
  });
  return ['', `  ${index + 1}. ${play.title}${how}`, `     ${hostsText(play.hosts)}${turns}`, ...steps];
}

function hostsText(hosts: readonly HostView[]): string {
  const names = collapseHostRanges(hosts.map((host) => host.name));
  return `${names.join(' ')}${names.length < hosts.length ? `  (${formatCount(hosts.length, 'host')})` : ''}`;
}

const tagsOf = <V>(play: Play<V>): readonly string[] => [
  ...(play.options.tags ?? []),
  ...play.steps.flatMap((step) => step.tags),
];

const unique = (words: readonly string[]): readonly string[] => [...new Set(words)];
