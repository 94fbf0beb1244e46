import type { Writable } from 'node:stream';

/** How a process on the host ended. `code` is null, never 0, after a signal or a lost connection. */
export interface ExitStatus {
  readonly code: number | null;
  readonly signal: string | null;
  /** Set if the host refused to open the channel, and the transport learned that only after `exec`. */
  readonly refusal?: Error;
}

/** The standard streams of one process on the host. */
export interface Channel {
  /** Resolves when more can be written or the channel has closed. */
  write(bytes: Buffer): Promise<void>;
  /** Closes the process's stdin. */
  end(): void;
  destroy(): void;
  /** Replaces the output listeners. Output that arrives before the first call is buffered. */
  listen(stdout: (chunk: Buffer) => void, stderr: (chunk: Buffer) => void): void;
  /** Resolves when stdout and stderr have ended. Never rejects. */
  readonly closed: Promise<ExitStatus>;
}

/** Who logged in over SSH. */
export interface Login {
  readonly user: string;
  /** The fingerprints of the keys that the server accepted, or of all candidates if that is unknown. */
  readonly keys: readonly string[];
}

/** An open connection to a host: SSH, a container, or the controller itself. */
export interface Transport {
  /** Starts `command` through the login shell. Rejects if the host refuses to open a channel. */
  exec(command: string): Promise<Channel>;
  /** Resolves with the reason when the connection is lost. Never rejects. */
  readonly lost: Promise<Error>;
  readonly close: () => Promise<void>;
  readonly login?: Login;
}

/** The cause of a login error that no retry can correct: the host key is unknown, changed or revoked. */
export class HostKeyRejected extends Error {}

/** Opens a transport. Rejects with an Unreachable error. */
export type Dialer = () => Promise<Transport>;

/** How long to wait for remaining output after a process exits. Its children may keep the streams open forever. */
export const outputGraceMs = 300;

/**
 * Implements `Channel.write`. A closed stream never calls back for unsent data, so `closed` resolves pending writes
 * too. Promise.race would leak: `closed` would retain every race until the end of the run.
 */
export function createStreamWriter(stream: Writable, closed: Promise<unknown>): Channel['write'] {
  const pending = new Set<() => void>();
  let isClosed = false;
  void closed.then(() => {
    isClosed = true;
    for (const done of pending) done();
  });
  return (bytes) =>
    new Promise((resolve) => {
      if (isClosed) return resolve();
      const done = (): void => {
        pending.delete(done);
        resolve();
      };
      pending.add(done);
      stream.write(bytes, done);
    });
}
