import { abortable, yieldToEventLoop } from '../core/async.ts';
import { isByteStream } from '../core/byte-stream.ts';
import { asKonvergeError, connectionLost, interrupted, KonvergeError } from '../core/errors.ts';
import { groupBy } from '../core/objects.ts';
import type { CommandResult } from '../resources/contract.ts';
import { createMarker } from '../script/marker.ts';
import { lines, type ProbeBatch, type Script } from '../script/sh.ts';
import { type CallTimer, createCallTimer } from './call-timer.ts';
import { type CommandLog, createCommandLog, type LoggedCommand, type Progress } from './command-log.ts';
import { runKeepingResult } from './kept-result.ts';
import { Reconnector, type SessionConfig } from './reconnector.ts';
import type { RunOptions, SequenceResults, SequenceStep, Session, SessionResult } from './session.ts';
import { inlineLimit } from './shell/frame.ts';
import type { Isolation } from './shell/isolation.ts';
import { createOutputCopy, type Output, type OutputCopy, parseOutputCopy } from './shell/output-copy.ts';
import { buildSequence, sequenceSeconds } from './shell/sequence.ts';
import type { Job } from './shell/shell.ts';
import { bufferToSource, prepareUpload } from './shell/upload.ts';

const defaultTimeoutMs = 300_000;
/** The upload timeout assumes at least 50 kB/s. */
const minUploadBytesPerMs = 50;
/** Limits the attempts per call, so that a script that kills its own shell cannot loop forever. */
const maxAttempts = 5;

/** Implements `Session` on top of a reconnecting shell. */
export class HostSession implements Session {
  readonly host: string;
  readonly #reconnector: Reconnector;
  readonly #timeoutMultiplier: number;
  readonly #commandLog: CommandLog;
  readonly #outputCopy: OutputCopy;
  #hasCopiedOutput = false;
  #call: { readonly controller: AbortController; readonly settled: Promise<unknown> } | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #trips = 0;
  #isClosed = false;

  private constructor({ host, limits }: SessionConfig, reconnector: Reconnector) {
    this.host = host;
    this.#timeoutMultiplier = limits.timeoutMultiplier;
    this.#reconnector = reconnector;
    this.#commandLog = createCommandLog(limits.lockFile);
    this.#outputCopy = createOutputCopy(limits.lockFile);
  }

  /** @throws KonvergeError Unreachable, BecomeFailed */
  static async open(config: SessionConfig): Promise<Session> {
    return new HostSession(config, await Reconnector.open(config));
  }

  get trips(): number {
    return this.#trips;
  }

  run(scripts: readonly Script[], options: RunOptions = {}): Promise<readonly SessionResult[]> {
    if (isProbe(options)) return runBatched(scripts, (batch) => this.#run(batch, options));
    const [command, ...probes] = scripts;
    return command === undefined ? Promise.resolve([]) : this.#runAndProbe(command, probes, options);
  }

  async runSequence(steps: readonly SequenceStep[], probes: readonly Script[]): Promise<SequenceResults> {
    const sequence = buildSequence(steps);
    const longest = Math.max(0, ...steps.map(({ timeoutMs = defaultTimeoutMs }) => timeoutMs));
    const timeoutMs = longest + sequenceSeconds * 1000;
    const { results, probeError } = await runKeepingResult(this, [sequence.script, ...probes], { timeoutMs });
    const [result, ...probed] = results;
    return { steps: result === undefined ? [] : sequence.split(result), probes: probed, probeError };
  }

  async #runAndProbe(
    command: Script,
    probes: readonly Script[],
    options: RunOptions,
  ): Promise<readonly CommandResult[]> {
    const ofCommand: CommandResult[] = [];
    const probed = await runBatched(probes, async (batch) => {
      // The probes of a failed batch are repeated without the command.
      if (ofCommand.length > 0) return this.#run(batch, { repeatable: true });
      const results = await this.#run([command, ...batch], options);
      ofCommand.push(...results.slice(0, 1));
      return results.slice(1);
    });
    return [...ofCommand, ...probed];
  }

  #run(scripts: readonly Script[], options: RunOptions): Promise<readonly CommandResult[]> {
    if (scripts.length === 0) return Promise.resolve([]);

    const { stdin, prelude, repeatable = false, timeoutMs = defaultTimeoutMs } = options;
    const texts = scripts.map(({ text }, i) => (i === 0 && prelude !== undefined ? `${prelude.text}\n${text}` : text));
    const secretEnvs = scripts.map(({ secretEnv }) => secretEnv);
    return this.#enqueue(timeoutMs, async (signal, timer) => {
      const onLine: Job['onLine'] = (line, stream) => {
        timer.addOutput(line);
        options.onLine?.(line, stream);
      };
      const firstJob = (log?: LoggedCommand): Job => ({
        scripts: texts,
        secretEnvs,
        log,
        drainSeconds: options.outlivesConnection ? Math.ceil((timeoutMs * this.#timeoutMultiplier) / 1000) : undefined,
        isolation: selectIsolation(options),
        stdin: toJobInput(stdin),
        onStdout: options.onStdout,
        onFirstResult: options.onFirstResult,
        onLine: options.onLine && onLine,
        // The probes that follow a command are not part of its limit.
        onFirstExit: repeatable ? undefined : () => timer.start(defaultTimeoutMs),
      });

      const running =
        options.recovers === true && this.#reconnector.hasLock
          ? this.#runWithRecovery(firstJob, { ...options, timeoutMs }, signal, timer)
          : this.#runWithRetry(firstJob, repeatable, signal, timer);
      const results = [...(await running)];
      if (results[0] !== undefined) options.onFirstResult?.(results[0]);

      // A job ends early if a script leaves a process that holds the output of the following ones.
      const remainingJob = (): Job => ({
        scripts: texts.slice(results.length),
        secretEnvs: secretEnvs.slice(results.length),
        isolation: 'buffered',
      });
      while (results.length < texts.length)
        results.push(...(await this.#runWithRetry(remainingJob, true, signal, timer)));
      return results;
    });
  }

  async upload(localPath: string, remotePath: string): Promise<void> {
    let upload = await prepareUpload(this.host, localPath, remotePath);
    const timeoutMs = defaultTimeoutMs + upload.source.size / minUploadBytesPerMs;
    await this.#enqueue(timeoutMs, async (signal, timer) => {
      // Each attempt needs a fresh read stream.
      const job = async (): Promise<Job> => {
        upload = await prepareUpload(this.host, localPath, remotePath);
        return { scripts: [upload.script.text], stdin: upload.source };
      };
      const [result] = await this.#runWithRetry(job, true, signal, timer);
      upload.check(result);
    });
  }

  async lock(holder: string, hasEnded?: (holder: string) => boolean): Promise<void> {
    // A killed run leaves its copy.
    const onTaken = lines(this.#commandLog.start, this.#outputCopy.remove);
    await this.#enqueue(defaultTimeoutMs, async (signal) => {
      for (let attempt = 1; ; attempt++) {
        const active = await abortable(this.#reconnector.acquire(), signal);
        try {
          return await abortable(this.#reconnector.lock(active, holder, onTaken, hasEnded), signal);
        } catch (error) {
          if (error instanceof KonvergeError && error.code === 'Refused') throw error;
          const failure = await this.#reconnector.recover(active, error);
          if (!isConnectionLost(failure) || attempt === maxAttempts) throw failure;
        }
      }
    });
  }

  async interrupt(): Promise<void> {
    const call = this.#call;
    call?.controller.abort(interrupted(`${this.host}: interrupted`, { place: { host: this.host } }));
    await call?.settled;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.interrupt();
    await this.#reconnector.close(this.#hasCopiedOutput ? this.#outputCopy.remove : undefined);
  }

  /** Runs calls one at a time, in order. Time spent in the queue does not count towards the timeout. */
  #enqueue<T>(baseTimeoutMs: number, work: (signal: AbortSignal, timer: CallTimer) => Promise<T>): Promise<T> {
    const place = { host: this.host };
    const result = this.#queue.then(async () => {
      if (this.#isClosed) throw connectionLost(`${this.host}: the session is closed`, { place, touched: false });
      const controller = new AbortController();
      const timer = createCallTimer(this.host, this.#timeoutMultiplier, (error) => controller.abort(error));
      this.#call = { controller, settled: result.catch(() => undefined) };
      try {
        // The wait for a change of a lost connection has the limit of that change.
        if (this.#reconnector.hasOrphanedChange) await abortable(this.#reconnector.acquire(), controller.signal);
        timer.start(baseTimeoutMs);
        return await work(controller.signal, timer);
      } finally {
        timer.stop();
        this.#call = undefined;
      }
    });
    // Drop the result, or every session would retain its last output.
    this.#queue = result.then(ignore, ignore);
    return result;
  }

  /** See `RunOptions.recovers`. */
  async #runWithRecovery(
    createJob: (log: LoggedCommand) => Job,
    { timeoutMs, keepsOutput = false }: RunOptions & { readonly timeoutMs: number },
    signal: AbortSignal,
    timer: CallTimer,
  ): Promise<readonly SessionResult[]> {
    this.#hasCopiedOutput ||= keepsOutput;
    const copyTo = keepsOutput ? this.#outputCopy.files : undefined;
    for (let attempt = 1; ; attempt++) {
      const log = this.#commandLog.next();
      const marker = createMarker();
      // A failure to connect has sent nothing.
      await abortable(this.#reconnector.acquire(), signal);
      const startedAt = performance.now();
      try {
        return await this.#runWithRetry(() => ({ ...createJob(log), marker, copyTo }), false, signal, timer);
      } catch (error) {
        if (!isConnectionLost(error)) throw error;
        const progress = await this.#readProgress(log, signal, timer);
        if (typeof progress === 'number') {
          const output = keepsOutput ? await this.#fetchOutput(marker, progress, signal, timer) : undefined;
          return [{ code: progress, ms: performance.now() - startedAt, ...(output ?? lostOutput) }];
        }
        if (progress === 'unknown' || attempt === maxAttempts) throw error;
        timer.start(timeoutMs);
      }
    }
  }

  /** Reconnects, waits for the command within its own limit, and reads the log. */
  async #readProgress(log: LoggedCommand, signal: AbortSignal, timer: CallTimer): Promise<Progress> {
    const { boot } = this.#reconnector;
    try {
      timer.pause();
      await abortable(this.#reconnector.acquire(), signal);
      timer.start(defaultTimeoutMs);
      const [result] = await this.#runWithRetry(() => ({ scripts: [log.probe.text] }), true, signal, timer);
      // Without root the log is on a disk, where a crash can lose the last write.
      return this.#reconnector.boot === boot ? log.parse(result?.stdout.toString() ?? '') : 'unknown';
    } catch (error) {
      throw asKonvergeError(error).with({ touched: true });
    }
  }

  /** Returns undefined if the host has no complete copy. */
  async #fetchOutput(marker: string, code: number, signal: AbortSignal, timer: CallTimer): Promise<Output | undefined> {
    try {
      const [copy] = await this.#runWithRetry(() => ({ scripts: [this.#outputCopy.print.text] }), true, signal, timer);
      return copy && parseOutputCopy(copy, marker, code);
    } catch (error) {
      throw asKonvergeError(error).with({ touched: true });
    }
  }

  async #runWithRetry(
    createJob: () => Job | Promise<Job>,
    repeatable: boolean,
    signal: AbortSignal,
    timer: CallTimer,
  ): Promise<readonly CommandResult[]> {
    for (let attempt = 1; ; attempt++) {
      const job = await createJob();
      const active = await abortable(this.#reconnector.acquire(), signal);
      this.#trips += 1;
      try {
        const results = await abortable(active.shell.run(job), signal);
        // Do not process the results of many hosts in a single turn of the event loop.
        await yieldToEventLoop();
        return results;
      } catch (error) {
        const failure = await this.#reconnector.recover(active, error, repeatable ? undefined : timer.deadline());
        const canRetry = repeatable && attempt < maxAttempts && !signal.aborted && isConnectionLost(failure);
        if (!canRetry) throw failure;
      }
    }
  }
}

const ignore = (): void => undefined;

const lostOutput = { stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), isOutputLost: true } as const;

function toJobInput(stdin: RunOptions['stdin']): Job['stdin'] {
  if (isByteStream(stdin)) return { size: stdin.size, chunks: stdin.chunks() };
  return stdin !== undefined && stdin.length > inlineLimit ? bufferToSource(stdin) : stdin;
}

const isProbe = (options: RunOptions): boolean =>
  options.repeatable === true && options.stdin === undefined && options.onLine === undefined;

function selectIsolation(options: RunOptions): Isolation {
  if (options.onStdout !== undefined) return 'transfer';
  return isProbe(options) ? 'buffered' : 'live';
}

const isConnectionLost = (error: unknown): boolean => error instanceof KonvergeError && error.code === 'ConnectionLost';

type RunScripts = (scripts: readonly Script[]) => Promise<readonly CommandResult[]>;

/**
 * Runs probes of the same kind as one script and returns one result per probe, as if each had run alone. The probes of
 * a failed batch are rerun individually, so that each reports its own error.
 */
export async function runBatched(probes: readonly Script[], run: RunScripts): Promise<readonly CommandResult[]> {
  // The edits of one file have the same probe, which may ask a program.
  const distinct = [...new Set(probes)];
  const results = await runBatches(distinct, run);
  const remaining = distinct.filter((probe) => !results.has(probe));
  if (remaining.length > 0) recordResults(results, remaining, await run(remaining));
  return probes.map((probe) => results.get(probe)).filter((result) => result !== undefined);
}

type ResultsByScript = Map<Script, CommandResult>;

interface Batch extends ProbeBatch {
  readonly members: readonly Script[];
}

/** Runs the probes in one round trip. Those of a failed batch have no result. */
async function runBatches(probes: readonly Script[], run: RunScripts): Promise<ResultsByScript> {
  const { batches, scripts } = combineProbes(probes);
  const results: ResultsByScript = new Map();
  // The script of a batch may have a kind itself, and is then combined again.
  recordResults(results, scripts, await (batches.length === 0 ? run(scripts) : runBatched(scripts, run)));
  for (const batch of batches) recordAnswers(results, batch);
  return results;
}

/** `scripts` has those of the batches, and then the probes that are in none. */
function combineProbes(probes: readonly Script[]): { batches: readonly Batch[]; scripts: readonly Script[] } {
  const batches: Batch[] = [];
  const byKind = groupBy(probes, ({ kind }) => kind);
  for (const [kind, members] of byKind)
    if (kind !== undefined && members.length > 1) batches.push({ members, ...kind(members) });
  const unbatched = probes.filter(({ kind }) => kind === undefined || byKind.get(kind)?.length === 1);
  return { batches, scripts: [...batches.map(({ script }) => script), ...unbatched] };
}

function recordResults(results: ResultsByScript, scripts: readonly Script[], list: readonly CommandResult[]): void {
  scripts.forEach((script, i) => list[i] && results.set(script, list[i]));
}

function recordAnswers(results: ResultsByScript, { script, members, answers }: Batch): void {
  const result = results.get(script);
  if (result?.code !== 0) return;
  const outputs = answers(result.stdout) ?? [];
  members.forEach((member, i) => outputs[i] && results.set(member, { ...result, stdout: outputs[i] }));
}
