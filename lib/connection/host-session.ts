import { abortable } from '../core/async.ts';
import { connectionLost, interrupted, KonvergeError, timedOut } from '../core/errors.ts';
import { yieldToEventLoop } from '../core/event-loop.ts';
import type { CommandResult } from '../resources/contract.ts';
import type { Script } from '../script/sh.ts';
import type { SessionConfig } from './active-shell.ts';
import { runBatched } from './batch.ts';
import { Reconnector } from './reconnector.ts';
import type { RunOptions, Session } from './session.ts';
import { inlineLimit } from './shell/frame.ts';
import type { Job } from './shell/shell.ts';
import { bufferToSource, prepareUpload, type Upload } from './shell/upload.ts';

const defaultTimeoutMs = 300_000;
/** Bytes a millisecond that even a poor line carries: 50 kB/s. */
const slowestUpload = 50;
/** A lost connection is made anew this often within one call: a script that kills its shell must not go on for ever. */
const mostAttempts = 5;
/** Characters: so little prints too seldom to be worth two more programs that gather it. */
const shortQuestions = 1000;

interface Task {
  readonly controller: AbortController;
  readonly settled: Promise<unknown>;
}

/** See the contract in session.ts. */
export class HostSession implements Session {
  readonly host: string;
  readonly #keeper: Reconnector;
  readonly #patience: number;
  #task: Task | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #trips = 0;
  #isClosed = false;

  private constructor({ host, limits }: SessionConfig, keeper: Reconnector) {
    this.host = host;
    this.#patience = limits.patience;
    this.#keeper = keeper;
  }

  /** @throws KonvergeError Unreachable, BecomeFailed */
  static async open(standing: SessionConfig): Promise<Session> {
    return new HostSession(standing, await Reconnector.open(standing));
  }

  get trips(): number {
    return this.#trips;
  }

  run(scripts: readonly Script[], options: RunOptions = {}): Promise<readonly CommandResult[]> {
    return isQuestion(options) ? runBatched(scripts, (some) => this.#run(some, options)) : this.#run(scripts, options);
  }

  #run(scripts: readonly Script[], options: RunOptions): Promise<readonly CommandResult[]> {
    if (scripts.length === 0) return Promise.resolve([]);
    const { stdin, repeatable = false, timeoutMs = defaultTimeoutMs } = options;
    const job = (): Promise<Job> =>
      Promise.resolve({
        scripts: scripts.map(({ text }) => text),
        gathered: isQuestion(options) && scripts.reduce((sum, { text }) => sum + text.length, 0) > shortQuestions,
        stdin: stdin !== undefined && stdin.length > inlineLimit ? bufferToSource(stdin) : stdin,
        onLine: options.onLine && ((line, stream) => options.onLine?.(line, stream)),
      });
    return this.#enqueue(timeoutMs, (signal) => this.#attempts(job, repeatable, signal));
  }

  async upload(localPath: string, remotePath: string): Promise<void> {
    const first = await prepareUpload(this.host, localPath, remotePath);
    const timeoutMs = defaultTimeoutMs + first.source.size / slowestUpload;
    await this.#enqueue(timeoutMs, async (signal) => {
      let upload: Upload = first;
      const job = async (): Promise<Job> => {
        upload = await prepareUpload(this.host, localPath, remotePath);
        return { scripts: [upload.script.text], stdin: upload.source };
      };
      const [result] = await this.#attempts(job, true, signal);
      upload.check(result);
    });
  }

  async lock(holder: string): Promise<void> {
    await this.#enqueue(defaultTimeoutMs, async (signal) => {
      for (let attempt = 1; ; attempt++) {
        const footing = await abortable(this.#keeper.stand(), signal);
        try {
          return await abortable(this.#keeper.lock(footing, holder), signal);
        } catch (thrown) {
          if (thrown instanceof KonvergeError && thrown.code === 'Refused') throw thrown;
          const told = await this.#keeper.fall(footing, thrown, true);
          if (!isLost(told) || attempt === mostAttempts) throw told;
        }
      }
    });
  }

  async interrupt(): Promise<void> {
    const task = this.#task;
    task?.controller.abort(interrupted(`${this.host}: interrupted`, { place: { host: this.host } }));
    await task?.settled;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.interrupt();
    await this.#keeper.close();
  }

  /** One at a time, in the order of the calls; the time a call waits for its turn does not count. */
  #enqueue<T>(usualMs: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const place = { host: this.host };
    const timeoutMs = usualMs * this.#patience;
    const mine = this.#queue.then(async () => {
      if (this.#isClosed) throw connectionLost(`${this.host}: the session is closed`, { place, touched: false });
      const controller = new AbortController();
      const timer = setTimeout(() => {
        const message = `${this.host}: no end within ${timeoutMs / 1000} s`;
        controller.abort(
          timedOut(message, { place, fix: 'see what it waits for; a slow host: its `patience` in hosts.ts' }),
        );
      }, timeoutMs);
      this.#task = { controller, settled: mine.catch(() => undefined) };
      try {
        return await work(controller.signal);
      } finally {
        clearTimeout(timer);
        this.#task = undefined;
      }
    });
    // Without its value: else each host would keep its last answers.
    this.#queue = mine.then(nothing, nothing);
    return mine;
  }

  async #attempts(
    makeJob: () => Promise<Job>,
    repeatable: boolean,
    signal: AbortSignal,
  ): Promise<readonly CommandResult[]> {
    for (let attempt = 1; ; attempt++) {
      const job = await makeJob();
      const footing = await abortable(this.#keeper.stand(), signal);
      this.#trips += 1;
      try {
        const results = await abortable(footing.shell.run(job), signal);
        // Hosts that answer at the same time are not all read in the same turn.
        await yieldToEventLoop();
        return results;
      } catch (thrown) {
        const told = await this.#keeper.fall(footing, thrown, repeatable);
        const again = repeatable && attempt < mostAttempts && !signal.aborted && isLost(told);
        if (!again) throw told;
      }
    }
  }
}

const nothing = (): void => undefined;

const isQuestion = (options: RunOptions): boolean =>
  options.repeatable === true && options.stdin === undefined && options.onLine === undefined;

function isLost(thrown: unknown): boolean {
  return thrown instanceof KonvergeError && thrown.code === 'ConnectionLost';
}
