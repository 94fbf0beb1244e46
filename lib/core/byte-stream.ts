import { isObject } from './objects.ts';

/** Bytes of a known size that are read in chunks, so that they need not fit in memory. */
export interface ByteStream {
  readonly size: number;
  /** Starts reading from the beginning. Yields exactly `size` bytes, or throws. */
  chunks(): AsyncIterable<Buffer>;
}

export const isByteStream = (value: unknown): value is ByteStream => isObject(value) && 'chunks' in value;
