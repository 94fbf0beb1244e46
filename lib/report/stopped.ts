import type { StoppedRun } from './events.ts';
import { formatHostList } from './host-names.ts';
import { oneLine } from './printable.ts';

/** Returns, for example, `The run stopped in play 'Deploy': web1 failed, and the play has anyErrorsFatal.` */
export const formatStopReason = ({ play, reason }: StoppedRun): string =>
  `The run stopped ${play === undefined ? 'before its first play' : `in play '${oneLine(play)}'`}: ${reason}.`;

/** Returns the reason, and then a line for each kind of host that has work left. */
export function formatStop(stopped: StoppedRun): readonly string[] {
  const list = (label: string, hosts: readonly string[]): readonly string[] =>
    hosts.length === 0 ? [] : [`  ${label}: ${formatHostList(hosts)}`];
  return [
    formatStopReason(stopped),
    ...list('not reached', stopped.notReached),
    ...list('not finished', stopped.unfinished),
  ];
}

/** With more hosts than this, the `--limit` hint is omitted; `--resume` retries them without a list. */
const maxHostsInHint = 20;

export const formatRetryHint = (hosts: readonly string[] | undefined): string | undefined =>
  hosts === undefined || hosts.length > maxHostsInHint ? undefined : `retry with --limit '${hosts.join(',')}'`;
