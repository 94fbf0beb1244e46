import { commandFailed, connectionLost, type KonvergeError } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import type { CommandResult } from '../../resources/contract.ts';
import type { StreamName } from '../session.ts';
import { splitAtMarkers, splitLines } from './splitter.ts';

export type OnLine = (line: string, stream: StreamName) => void;

export interface CollectorOptions {
  readonly marker: string;
  /** The number of scripts in the frame. */
  readonly count: number;
  /** The limit in bytes for each stream, across all scripts. */
  readonly maxOutput: number;
  readonly onLine?: OnLine | undefined;
  /** Called when the host is ready to receive streamed stdin. */
  onGo(): void;
  onDone(results: readonly CommandResult[]): void;
  /** Called on failure; nothing is collected afterwards. */
  onError(error: KonvergeError): void;
}

export interface Collector {
  readonly stdout: (chunk: Buffer) => void;
  readonly stderr: (chunk: Buffer) => void;
}

/** Splits the stdout and stderr of a frame into each script's output, exit code and duration. */
export function createCollector(options: CollectorOptions): Collector {
  const exits: { code: number; at: number }[] = [];
  const started = performance.now();
  let failed = false;
  const fail = (error: KonvergeError): void => {
    failed = true;
    options.onError(error);
  };
  const finish = (): void => {
    if (failed || exits.length < options.count || stderrCollector.done < options.count) return;
    options.onDone(exits.map(({ code, at }, i) => buildResult(i, code, at, exits[i - 1]?.at ?? started)));
  };
  const buildResult = (i: number, code: number, at: number, startedAt: number): CommandResult => ({
    code,
    stdout: stdoutCollector.getOutput(i),
    stderr: stderrCollector.getOutput(i),
    ms: at - startedAt,
  });
  const stdoutCollector = collectStream('stdout', options, fail, (suffix) => {
    if (suffix === ':go') return options.onGo();
    const code = Number(suffix.slice(1));
    if (!/^:\d+$/.test(suffix)) return fail(connectionLost('the remote shell sent an unexpected response'));
    exits.push({ code, at: performance.now() });
    stdoutCollector.next();
    finish();
  });
  const stderrCollector = collectStream('stderr', options, fail, () => {
    stderrCollector.next();
    finish();
  });
  return {
    stdout: (chunk) => !failed && stdoutCollector.feed(chunk),
    stderr: (chunk) => !failed && stderrCollector.feed(chunk),
  };
}

interface StreamCollector {
  readonly done: number;
  feed(chunk: Buffer): void;
  next(): void;
  getOutput(script: number): Buffer;
}

function collectStream(
  name: StreamName,
  options: CollectorOptions,
  fail: (error: KonvergeError) => void,
  onMarker: (suffix: string) => void,
): StreamCollector {
  const { onLine, maxOutput } = options;
  const outputs: Buffer[] = [];
  const lines = onLine && splitLines((line) => onLine(redact(line), name));
  let parts: Buffer[] = [];
  let size = 0;
  const onBytes = (part: Buffer): void => {
    size += part.length;
    if (size > maxOutput) return fail(outputLimitError(maxOutput));
    parts.push(part);
    if (outputs.length === 0) lines?.feed(part);
  };
  return {
    get done() {
      return outputs.length;
    },
    feed: splitAtMarkers(options.marker, { onBytes, onMarker }),
    next() {
      lines?.flush();
      outputs.push(Buffer.concat(parts));
      parts = [];
    },
    getOutput: (script) => outputs[script] ?? Buffer.alloc(0),
  };
}

function outputLimitError(limit: number): KonvergeError {
  return commandFailed(`the command printed more than ${Math.round(limit / 1024 / 1024)} MiB and was stopped`, {
    fix: 'send the output to a file on the host, or filter it there',
  });
}
