import type { Duplex } from 'node:stream';

const waiting: (() => void)[] = [];

/**
 * Resolves in a turn of the event loop in which no other caller's does. What hundreds of hosts have to do at the same
 * moment is then done host after host, and between two of them the loop serves sockets, timers, signals and the display.
 */
export function yieldToEventLoop(): Promise<void> {
  return new Promise((resolve) => {
    if (waiting.push(resolve) === 1) setImmediate(next);
  });
}

function next(): void {
  waiting.shift()?.();
  if (waiting.length > 0) setImmediate(next);
}

/**
 * Once its reader lets the stream flow, each `data` of it comes in a turn of its own. Else all sockets on which something has come are
 * read in one turn, and twenty handshakes hold the loop for as long as twenty take. What is written in answer leaves as one packet.
 */
export function readCooperatively(stream: Duplex): void {
  const read = (): void => {
    stream.cork();
    // After all promises that go on from what is read.
    process.nextTick(() => stream.uncork());
    stream.read();
  };
  // With a listener for `readable` a stream does not flow, and says `data` when it is read.
  stream.once('resume', () => stream.on('readable', () => void yieldToEventLoop().then(read)));
}
