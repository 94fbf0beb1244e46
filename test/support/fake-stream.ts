import { Writable } from 'node:stream';
import type { OutputStream } from '../../lib/report/output.ts';

/** A stub terminal or pipe that records its output. */
export interface FakeStream extends OutputStream {
  emit(event: 'error', error: Error): boolean;
  readonly text: () => string;
  columns: number;
  rows: number;
}

export function fakeStream(settings: { isTTY?: boolean; columns?: number; rows?: number } = {}): FakeStream {
  const chunks: string[] = [];
  const stream = new Writable({
    write(chunk: Buffer, _encoding, done) {
      chunks.push(chunk.toString());
      done();
    },
  });
  const { isTTY = false, columns = 80, rows = 24 } = settings;
  return Object.assign(stream, { isTTY, columns, rows, text: () => chunks.join('') });
}

/**
 * Returns the lines that a terminal would show after `text`. Interprets cursor up, erase line, erase below, carriage
 * return and newline, and ignores colors and private modes.
 */
export function renderTerminal(text: string): readonly string[] {
  const lines: string[] = [''];
  let row = 0;
  // Use a visible symbol for ESC to keep control characters out of the pattern.
  const visible = text.replaceAll('\u001b', '␛');
  for (const [part, up, plain] of visible.matchAll(/␛\[(?:(\d+)A|[\d;]*m|\?\d+[hl]|2K|0J)|\r|\n|([^␛\r\n]+)/g)) {
    if (up !== undefined) row -= Number(up);
    else if (part.endsWith('[2K')) lines[row] = '';
    else if (part.endsWith('[0J')) lines.splice(row);
    else if (part === '\n') row += 1;
    else if (plain !== undefined) lines[row] = `${lines[row] ?? ''}${plain}`;
    while (lines.length <= row) lines.push('');
  }
  return lines;
}
