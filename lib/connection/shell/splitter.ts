export interface SplitSink {
  /** Receives bytes that are not part of a marker. */
  onBytes(part: Buffer): void;
  /** Receives the text between the marker and the semicolon: for example `''`, `:0` or `:go`. */
  onMarker(suffix: string): void;
}

/** The longest suffix names a process. */
const maxSuffixLength = 256;

/** Splits a stream at each `MARKER…;`, regardless of chunk boundaries. A marker without a near semicolon is data. */
export function splitAtMarkers(marker: string, sink: SplitSink): (chunk: Buffer) => void {
  const needle = Buffer.from(marker, 'latin1');
  let pending: Buffer = Buffer.alloc(0);

  return (chunk) => {
    let rest = pending.length === 0 ? chunk : Buffer.concat([pending, chunk]);
    for (;;) {
      const at = rest.indexOf(needle);
      const limit = at + needle.length + maxSuffixLength;
      const end = at < 0 ? -1 : rest.subarray(0, limit).indexOf(';', at + needle.length);
      if (at >= 0 && end < 0 && rest.length >= limit) {
        sink.onBytes(rest.subarray(0, at + needle.length));
        rest = rest.subarray(at + needle.length);
        continue;
      }

      if (end < 0) {
        const keepFrom = at < 0 ? rest.length - findOverlap(rest, needle) : at;
        if (keepFrom > 0) sink.onBytes(rest.subarray(0, keepFrom));
        pending = rest.subarray(keepFrom);
        return;
      }

      if (at > 0) sink.onBytes(rest.subarray(0, at));
      sink.onMarker(rest.toString('latin1', at + needle.length, end));
      rest = rest.subarray(end + 1);
    }
  };
}

/** Returns the length of the longest suffix of `bytes` that is a prefix of `needle`. */
function findOverlap(bytes: Buffer, needle: Buffer): number {
  const first = needle.subarray(0, 1);
  const from = Math.max(0, bytes.length - needle.length + 1);
  for (let at = bytes.indexOf(first, from); at >= 0; at = bytes.indexOf(first, at + 1)) {
    const end = bytes.subarray(at);
    if (end.equals(needle.subarray(0, end.length))) return end.length;
  }
  return 0;
}

export interface LineSplitter {
  readonly feed: (chunk: Buffer) => void;
  /** Emits the remaining text, even without a final newline. */
  readonly flush: () => void;
}

/**
 * Splits chunks into lines. Each line is decoded as a whole, so multibyte characters survive chunk boundaries. Only a
 * line that has grown beyond `maxLength` bytes is emitted in pieces.
 */
export function splitLines(onLine: (line: string) => void, maxLength = Number.POSITIVE_INFINITY): LineSplitter {
  let parts: Buffer[] = [];
  let length = 0;
  const flush = (): void => {
    if (parts.length === 0) return;
    const line = Buffer.concat(parts).toString('utf8').replace(/\r$/, '');
    parts = [];
    length = 0;
    onLine(line);
  };
  const feed = (chunk: Buffer): void => {
    let from = 0;
    for (let at = chunk.indexOf(10); at >= 0; at = chunk.indexOf(10, from)) {
      parts.push(chunk.subarray(from, at));
      flush();
      from = at + 1;
    }
    if (from < chunk.length) parts.push(chunk.subarray(from));
    length += chunk.length - from;
    if (length > maxLength) flush();
  };
  return { feed, flush };
}
