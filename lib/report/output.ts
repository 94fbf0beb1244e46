import { redact } from '../core/secret.ts';
import { escapeCiCommands } from '../core/terminal.ts';

/** A terminal, pipe or file that a view writes to. */
export interface OutputStream {
  readonly isTTY?: boolean | undefined;
  readonly columns?: number | undefined;
  readonly rows?: number | undefined;
  write(text: string, done?: (error?: Error | null) => void): unknown;
  on?(event: 'error', listener: (error: Error) => void): unknown;
  off?(event: 'error', listener: (error: Error) => void): unknown;
}

export interface OutputWriter {
  write(text: string): void;
  /** Resolves when all output has been flushed. Do not write afterwards. */
  drained(): Promise<void>;
}

/** The last line of defense for all that konverge prints: it has no known secret, and no command for a CI runner. */
export const safeOutput = (text: string): string => escapeCiCommands(redact(text));

/**
 * Wraps a stream, and writes its text as `safeOutput`. After a stream error (`| head` closed the pipe),
 * further output is dropped, because the run must not abort in the middle of a change.
 */
export function createOutputWriter(stream: OutputStream): OutputWriter {
  let isBroken = false;
  const onError = (): void => {
    isBroken = true;
  };
  stream.on?.('error', onError);
  return {
    write(text) {
      if (!isBroken && text !== '') stream.write(safeOutput(text));
    },
    drained: async () => {
      const isFlushed = await new Promise<boolean>((resolve) => {
        if (isBroken) resolve(false);
        else stream.write('', (error) => resolve(!error));
      });
      // After a failed write the listener must stay: the pending 'error' event would crash the process.
      if (isFlushed) stream.off?.('error', onError);
    },
  };
}
