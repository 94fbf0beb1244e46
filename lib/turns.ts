import type { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';

let queue: Promise<void> = Promise.resolve();

/**
 * Resolves in a turn of the event loop that nobody else who asked has: what a hundred hosts want to do at once is done one
 * after the other, and between them the loop draws, reads keys and signals. Costs nothing where nobody else waits.
 */
export function ownTurn(): Promise<void> {
  queue = queue.then(() => nextTurn());
  return queue;
}

/**
 * Once its reader lets the stream flow, each `data` of it comes in a turn of its own. Else all sockets on which something has come are
 * read in one turn, and twenty handshakes hold the loop for as long as twenty take.
 */
export function readInTurns(stream: Readable): void {
  // With a listener for `readable` a stream does not flow, and says `data` when it is read.
  stream.once('resume', () => stream.on('readable', () => void ownTurn().then(() => void stream.read())));
}
