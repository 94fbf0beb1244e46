import type { Duplex } from 'node:stream';

const queue: (() => void)[] = [];

/**
 * Resolves in a later event loop iteration, one caller per iteration. When hundreds of hosts have work at the same
 * moment, the loop can then serve sockets, timers, signals and the display between them.
 */
export function yieldToEventLoop(): Promise<void> {
  return new Promise((resolve) => {
    if (queue.push(resolve) === 1) setImmediate(resumeNext);
  });
}

function resumeNext(): void {
  queue.shift()?.();
  if (queue.length > 0) setImmediate(resumeNext);
}

/**
 * Makes a flowing stream emit each `data` event in a separate event loop iteration. Otherwise all readable sockets are
 * read in one iteration, and twenty handshakes block the loop together. The stream is corked during a read, so the
 * reply is sent as one packet.
 */
export function readCooperatively(stream: Duplex): void {
  const read = (): void => {
    stream.cork();
    // Runs after the promise callbacks that the read triggers.
    process.nextTick(() => stream.uncork());
    stream.read();
  };
  // A `readable` listener stops the stream from flowing; it then emits `data` on each read().
  stream.once('resume', () => stream.on('readable', () => void yieldToEventLoop().then(read)));
}
