import { randomBytes } from 'node:crypto';
import { commandFailed, connectionLost, errorMessage, type KonvergeError } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import type { CommandResult } from '../../resources/contract.ts';
import type { StreamName } from '../session.ts';
import type { Channel, ExitStatus } from '../transport.ts';
import { bufferFrameOutput, buildBareFrame, buildFrame, type FrameInput, streamTrailer } from './frame.ts';
import { splitAtMarkers, splitLines } from './splitter.ts';

/** Input that is streamed to a running command. `chunks` must yield exactly `size` bytes. */
export interface StdinSource {
  readonly size: number;
  readonly chunks: AsyncIterable<Buffer>;
}

export interface Job {
  readonly scripts: readonly string[];
  readonly stdin?: Buffer | StdinSource | undefined;
  /** Runs a single script in the shell itself instead of a subshell. */
  readonly bare?: boolean;
  /** Buffers output on the host. Use it only if neither live output nor per-script timing is needed. */
  readonly buffered?: boolean;
  readonly onLine?: OnLine | undefined;
  readonly onStdout?: CollectorOptions['onStdout'];
}

/** A long-lived shell on a host that runs one job at a time. */
export interface Shell {
  /** `PID STARTTIME BOOT_ID`, which identifies the process even after its PID is reused. */
  readonly id: string;
  readonly alive: boolean;
  readonly closed: Promise<ExitStatus>;
  /** @throws KonvergeError ConnectionLost if the shell exits first, CommandFailed if the output exceeds the limit */
  run(job: Job): Promise<readonly CommandResult[]>;
  end(): void;
}

const ignore = (): void => undefined;

export function createShell(
  channel: Channel,
  { id, maxOutput }: { readonly id: string; readonly maxOutput: number },
): Shell {
  let alive = true;
  let abort: (error: KonvergeError) => void = ignore;
  void channel.closed.then((status) => {
    alive = false;
    abort(shellExitError(status));
  });
  const run = (job: Job): Promise<readonly CommandResult[]> =>
    new Promise((resolve, reject) => {
      if (!alive) return reject(connectionLost('the remote shell has exited'));
      abort = reject;
      const onDone = (results: readonly CommandResult[]): void => {
        // Drop the listeners, or they would retain the job and its output until the next job.
        channel.listen(ignore, ignore);
        abort = ignore;
        resolve(results);
      };
      sendJob(channel, job, { maxOutput, onDone }, reject);
    });
  return {
    id,
    get alive() {
      return alive;
    },
    closed: channel.closed,
    run,
    end: () => channel.end(),
  };
}

function sendJob(
  channel: Channel,
  job: Job,
  options: Pick<CollectorOptions, 'maxOutput' | 'onDone'>,
  onError: (error: unknown) => void,
): void {
  const marker = randomBytes(16).toString('hex');
  const { stdin, scripts, onLine, onStdout } = job;
  const onGo = (): void => {
    if (stdin !== undefined && !Buffer.isBuffer(stdin)) void streamStdin(channel, stdin, marker, onError);
  };
  const collector = createCollector({ ...options, marker, count: scripts.length, onLine, onStdout, onGo, onError });
  channel.listen(collector.stdout, collector.stderr);
  void channel.write(Buffer.from(buildJobText(job, marker)));
}

function buildJobText(job: Job, marker: string): string {
  if (job.bare === true) return buildBareFrame(marker, job.scripts.join('\n'));
  const frame = buildFrame(marker, job.scripts, toFrameInput(job.stdin));
  return job.buffered === true ? bufferFrameOutput(frame) : frame;
}

function toFrameInput(stdin: Job['stdin']): FrameInput {
  if (stdin === undefined) return { kind: 'none' };
  return Buffer.isBuffer(stdin) ? { kind: 'inline', bytes: stdin } : { kind: 'stream', size: stdin.size };
}

/** Sends exactly `size` bytes and the trailer. On a mismatch it closes the shell, which would wait forever. */
async function streamStdin(
  channel: Channel,
  source: StdinSource,
  marker: string,
  reject: (error: unknown) => void,
): Promise<void> {
  let sent = 0;
  try {
    for await (const chunk of source.chunks) {
      sent += chunk.length;
      if (sent > source.size) break;
      await channel.write(chunk);
    }
    if (sent !== source.size) throw new Error(`expected ${source.size} bytes, read ${sent}`);
    await channel.write(Buffer.from(streamTrailer(marker)));
  } catch (cause) {
    const fix = 'make sure that nothing is writing to the local file, then run the command again';
    reject(commandFailed(`cannot read the data to upload: ${errorMessage(cause)}`, { cause, fix }));
    channel.destroy();
  }
}

function shellExitError(status: ExitStatus): KonvergeError {
  if (status.code === null && status.signal === null) return connectionLost('connection lost');
  const detail = status.code === null ? `was killed by ${status.signal}` : `exited with code ${status.code}`;
  return connectionLost(`the remote shell ${detail}`, {
    fix: 'check `journalctl -t sshd -t sudo` on the host, and the kernel log for OOM kills',
  });
}

type OnLine = (line: string, stream: StreamName) => void;

interface CollectorOptions {
  readonly marker: string;
  /** The number of scripts in the frame. */
  readonly count: number;
  /** The limit in bytes for each stream, across all scripts. */
  readonly maxOutput: number;
  readonly onLine?: OnLine | undefined;
  /** Takes the first script's stdout, which is then neither kept nor limited. */
  readonly onStdout?: ((chunk: Buffer) => void) | undefined;
  /** Called when the host is ready to receive streamed stdin. */
  onGo(): void;
  onDone(results: readonly CommandResult[]): void;
  /** Called on failure; nothing is collected afterwards. */
  onError(error: KonvergeError): void;
}

/** Splits the stdout and stderr of a frame into each script's output, exit code and duration. */
export function createCollector(options: CollectorOptions): Record<StreamName, (chunk: Buffer) => void> {
  const exits: { code: number; at: number }[] = [];
  const started = performance.now();
  let failed = false;
  const fail = (error: KonvergeError): void => {
    failed = true;
    options.onError(error);
  };
  const finish = (): void => {
    if (failed || exits.length < options.count || stderrCollector.outputs.length < options.count) return;
    const results = exits.map(({ code, at }, i) => ({
      code,
      stdout: stdoutCollector.outputs[i] ?? Buffer.alloc(0),
      stderr: stderrCollector.outputs[i] ?? Buffer.alloc(0),
      ms: at - (exits[i - 1]?.at ?? started),
    }));
    options.onDone(results);
  };
  const stdoutCollector = collectStream('stdout', options, fail, (suffix) => {
    if (suffix === ':go') return options.onGo();
    if (!/^:\d+$/.test(suffix)) return fail(connectionLost('the remote shell sent an unexpected response'));
    exits.push({ code: Number(suffix.slice(1)), at: performance.now() });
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
  /** The output of each finished script. */
  readonly outputs: readonly Buffer[];
  feed(chunk: Buffer): void;
  next(): void;
}

function collectStream(
  name: StreamName,
  options: CollectorOptions,
  fail: (error: KonvergeError) => void,
  onMarker: (suffix: string) => void,
): StreamCollector {
  const { onLine, onStdout, maxOutput } = options;
  const outputs: Buffer[] = [];
  const lines = onLine && splitLines((line) => onLine(redact(line), name));
  let parts: Buffer[] = [];
  let size = 0;
  const onBytes = (part: Buffer): void => {
    if (onStdout !== undefined && name === 'stdout' && outputs.length === 0) return onStdout(part);
    size += part.length;
    if (size > maxOutput) return fail(outputLimitError(maxOutput));
    parts.push(part);
    if (outputs.length === 0) lines?.feed(part);
  };
  return {
    outputs,
    feed: splitAtMarkers(options.marker, { onBytes, onMarker }),
    next() {
      lines?.flush();
      outputs.push(Buffer.concat(parts));
      parts = [];
    },
  };
}

function outputLimitError(limit: number): KonvergeError {
  return commandFailed(`the command printed more than ${Math.round(limit / 1024 / 1024)} MiB and was stopped`, {
    fix: 'send the output to a file on the host, or filter it there',
  });
}
