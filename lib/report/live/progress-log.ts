import { formatCount } from '../../core/count.ts';
import { createLineFormatter } from '../event-lines.ts';
import { isChange, type RunEvent } from '../events.ts';
import { formatDuration } from '../format.ts';
import type { Paint } from '../paint.ts';
import { oneLine } from '../printable.ts';

interface PlayProgress {
  readonly title: string;
  readonly startedAt: number;
  /** The lines that precede the play's first note. Empty once they are printed. */
  readonly heading: string[];
  /** The target host of each change. */
  readonly changedHosts: string[];
}

/**
 * Returns a function that formats each event as the lines that stay above the live rows: notes as they occur, and one
 * line for each finished play with changes. Other plays leave nothing. The summary lists the changes and failures.
 */
export function createProgressLog(paint: Paint): (event: RunEvent) => readonly string[] {
  const formatLines = createLineFormatter({ paint, verbose: false, diff: false });
  let play: PlayProgress | undefined;
  return (event) => {
    switch (event.type) {
      case 'run-start':
      case 'stopping':
        return formatLines(event);
      case 'play-start': {
        // The last play gets no line, because the summary follows it.
        const lines = play === undefined ? [] : formatFinishedPlay(play, event.at, paint);
        const heading = formatLines(event).filter((line) => line !== '');
        play = { title: event.play, startedAt: event.at, heading, changedHosts: [] };
        return lines;
      }
      case 'resource':
        if (isChange(event)) play?.changedHosts.push(event.on ?? event.host);
        return [];
      case 'note':
      case 'rescued':
        return [...(play?.heading.splice(0) ?? []), ...formatLines(event)];
      default:
        return [];
    }
  };
}

function formatFinishedPlay({ title, startedAt, changedHosts }: PlayProgress, now: number, paint: Paint): string[] {
  if (changedHosts.length === 0) return [];
  const changes = `${formatCount(changedHosts.length, 'change')} on ${formatCount(new Set(changedHosts).size, 'host')}`;
  return [
    `${paint('yellow', '±')} ${oneLine(title)}  ${paint('dim', `${changes}, ${formatDuration(now - startedAt)}`)}`,
  ];
}
