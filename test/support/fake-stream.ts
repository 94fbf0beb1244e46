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
