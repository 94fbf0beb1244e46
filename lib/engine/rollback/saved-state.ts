// The previous state of one `withRollback` on its host, and the deadline at which the host restores it by itself.

import { randomBytes } from 'node:crypto';
import { asKonvergeError, isUnreachable } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import type { WriteOptions, Writer } from '../../resources/contract.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../../resources/exit-codes.ts';
import { safePathErrors } from '../../resources/files/safe-path.ts';
import { restorablePaths } from '../../resources/handlers/rollback.ts';
import { shortHash } from '../../resources/handlers/watch.ts';
import { stdoutUnlessLost } from '../../resources/incomplete-output.ts';
import { type GroupIdentity, type SortedEntries, sortEntries } from '../../resources/rollback/ownership.ts';
import { type PendingRollback, stateName } from '../../resources/rollback/pending.ts';
import {
  type Attempt,
  confirmScript,
  type DiscardRequest,
  deadlineGuard,
  discardScript,
  type Entry,
  entryName,
  goneExitCode,
  parseKept,
  restoreScript,
  saveScript,
} from '../../resources/rollback/store.ts';
import { markProtected } from '../../resources/rollback/undo.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { EnsureContext } from '../ensure-steps/call.ts';
import { repeatAfterLoss } from '../ensure-steps/lost-command.ts';
import { during } from '../waiting.ts';
import { createWriter, type WriterSession } from '../writer.ts';
import type { NewLogin } from './new-login.ts';

/** What an earlier run has left. A group removes the entries that it has confirmed. */
export interface EarlierState {
  pending: PendingRollback | undefined;
}

interface GroupSettings {
  readonly id: string;
  readonly login: NewLogin | undefined;
  readonly identity: GroupIdentity;
  readonly earlier: EarlierState;
}

type RestoreResult =
  | { readonly status: 'restored'; readonly keptIn?: string | undefined }
  | { readonly status: 'failed'; readonly keptIn?: string | undefined; readonly output: string }
  | { readonly status: 'unreachable' }
  | { readonly status: 'nothing-saved' };

/** The host waits longer than the controller, which can then report the cause. */
const graceSeconds = 10;

const overdueErrors: ExitCodeErrors = {
  [goneExitCode]: {
    message: 'no new login has confirmed the change in time',
    fix: 'correct the change if it has cut the connection; if it or the login is only slow, raise `seconds` of loginCheck',
  },
};

const writerOn = (session: WriterSession): Writer => createWriter(session, [], () => {});

/** For example `20270131T120000Z-1a2b3c4d`. */
const createToken = (): string =>
  `${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}-${randomBytes(4).toString('hex')}`;

export class SavedState {
  readonly #context: EnsureContext;
  readonly #id: string;
  readonly #attempt: Attempt;
  readonly #login: NewLogin | undefined;
  readonly #identity: GroupIdentity;
  readonly #earlier: EarlierState;
  /** The entries of this run, without those of services. */
  readonly #names = new Set<string>();
  #hasSaved = false;
  #hasPassed = false;
  #isWatched = false;
  #isConfirmed = false;
  #isRolledBack = false;

  constructor(context: EnsureContext, { id, login, identity, earlier }: GroupSettings) {
    const name = earlier.pending?.name ?? stateName(id);
    this.#context = context;
    this.#id = id;
    this.#attempt = { name, token: createToken(), place: identity.place, role: identity.role };
    this.#login = login;
    this.#identity = identity;
    this.#earlier = earlier;
  }

  /** Whether there is anything to roll back, also of another group. */
  get exists(): boolean {
    return !this.#hasPassed && (this.#hasSaved || this.hasEarlierChanges);
  }

  get hasEarlierChanges(): boolean {
    return this.#earlier.pending !== undefined;
  }

  /** Whether there is anything that this group's checks confirm. */
  get hasOwnState(): boolean {
    const { own, foreign } = this.#sortEarlier();
    return this.#hasSaved || own.length > 0 || (this.hasEarlierChanges && foreign.length === 0);
  }

  /** The time of the earlier changes. */
  get savedAt(): Date | undefined {
    return this.#earlier.pending?.savedAt;
  }

  /** Undefined unless the host rolls back by itself. */
  get deadlineSeconds(): number | undefined {
    return this.#isWatched ? this.#secondsToWatch() : undefined;
  }

  /** Discards the earlier state unless one of its services was running. Returns the directory of the copies that it keeps. */
  async forgetFirstInstallation(running: readonly Entry[]): Promise<string | undefined> {
    const { own, services } = this.#sortEarlier();
    if (!this.hasEarlierChanges || services.some(({ service }) => service?.wasRunning)) return undefined;

    // An enabled service was no new one, so its files may have worked.
    const wasEnabled = services.some(({ service }) => service?.wasEnabled);
    const paths = wasEnabled ? this.#identity.resources.flatMap(restorablePaths) : [];
    const toKeep = own.flatMap(({ name, copies }) =>
      paths.filter((path) => copies.includes(shortHash(path))).map((path) => ({ name, path })),
    );
    return this.#discardOwn(running, toKeep);
  }

  /** Adds the entries, and renews the deadline. */
  async save(entries: readonly Entry[], next?: Entry): Promise<void> {
    const script = this.saveScript(entries, next);
    const errors = { ...safePathErrors(next?.resource.id ?? this.#id), ...overdueErrors };
    const options = { what: 'save the previous state for a rollback' };

    this.noteSaved(entries);
    await repeatAfterLoss(() => runWithExitCodes(writerOn(this.#context.session), script, errors, options));
    this.#isWatched = this.#login !== undefined;
    this.#isConfirmed = false;
  }

  /** Returns the script of `save`. After a `save`, a batch can run it instead, and then calls `noteSaved`. */
  saveScript(entries: readonly Entry[], next?: Entry): Script {
    const deadlineSeconds = this.#secondsToWatch();
    // The watcher of an interrupted run may have restored what this run has probed.
    const earlier = this.exists && deadlineSeconds !== undefined ? 'directory' : 'nothing';
    const expects = this.#isWatched ? 'deadline' : earlier;
    return saveScript(this.#attempt, { entries, next, deadlineSeconds, expects });
  }

  noteSaved(entries: readonly Entry[]): void {
    for (const entry of entries)
      if (entry.undo.isRunning === undefined) this.#names.add(entryName(this.#attempt, entry));
    this.#hasSaved = true;
  }

  guard(prelude: Script | undefined): Script {
    return lines(markProtected, this.#isWatched ? deadlineGuard(this.#attempt) : sh``, prelude ?? sh``);
  }

  /** Does nothing unless there is a change that no login has confirmed. */
  async confirmLogin(): Promise<void> {
    const login = this.#login;
    if (login === undefined || !this.hasOwnState || this.#isConfirmed) return;

    await this.#write('a new login', async () => {
      await this.save([]);
      const session = await this.#context.logIn?.(login, () => this.#isRolledBack);
      const writer = writerOn(session ?? this.#context.session);
      try {
        await runWithExitCodes(writer, confirmScript(this.#attempt), overdueErrors, { what: 'confirm the login' });
      } finally {
        await session?.close();
      }
    });
    this.#isWatched = false;
    this.#isConfirmed = true;
  }

  /** Confirms the group's own changes. `running` are its services that are up now. */
  async discard(running: readonly Entry[]): Promise<void> {
    const { foreign, services } = this.#sortEarlier();
    const hasStarted = foreign.length > 0 && this.#selectStarted(running, services).length > 0;
    // The checks have passed, so a failure from here on is no reason for a rollback.
    this.#hasPassed = true;
    if (this.hasOwnState || hasStarted)
      await this.#write('the removal of the previous state', () => this.#discardOwn(running));
  }

  async restore(): Promise<RestoreResult> {
    const { session } = this.#context;
    // Since the earlier run, anybody may have reloaded a service.
    const script = restoreScript(
      this.#attempt,
      this.#sortEarlier().services.map(({ name }) => name),
    );
    const options: WriteOptions = { what: 'roll back', okCodes: [0, 1, goneExitCode], runsOnce: true };

    try {
      const result = await this.#write('the rollback', () =>
        repeatAfterLoss(() => writerOn(session).run(script, options)),
      );
      this.#isRolledBack = true;
      const { keptIn, rest } = parseKept(stdoutUnlessLost(result));
      if (result.code === 1) return { status: 'failed', keptIn, output: redact(rest.trim()) };
      // If the state is gone, the host has restored it.
      return result.code === 0 || this.#isWatched ? { status: 'restored', keptIn } : { status: 'nothing-saved' };
    } catch (thrown) {
      const error = asKonvergeError(thrown);
      return isUnreachable(error, session.host)
        ? { status: 'unreachable' }
        : { status: 'failed', output: error.message };
    }
  }

  #sortEarlier(): SortedEntries {
    return sortEntries(this.#earlier.pending?.entries ?? [], this.#identity);
  }

  #selectStarted(running: readonly Entry[], saved: SortedEntries['services']): readonly Entry[] {
    const wasDown = saved.filter(({ service }) => service?.wasRunning === false).map(({ name }) => name);
    return running.filter((entry) => wasDown.includes(entryName(this.#attempt, entry)));
  }

  async #discardOwn(running: readonly Entry[], toKeep: DiscardRequest['toKeep'] = []): Promise<string | undefined> {
    const { own, foreign, services } = this.#sortEarlier();
    const names = foreign.length === 0 ? undefined : [...own.map(({ name }) => name), ...this.#names];
    const started = this.#selectStarted(running, services);

    const script = discardScript(this.#attempt, { names, started, toKeep });
    const options = { what: 'discard the previous state' };
    const result = await repeatAfterLoss(() => writerOn(this.#context.session).run(script, options));

    const { pending } = this.#earlier;
    this.#earlier.pending = names && pending && { ...pending, entries: [...foreign, ...services] };
    return parseKept(stdoutUnlessLost(result)).keptIn;
  }

  #secondsToWatch(): number | undefined {
    return this.#login && this.#login.seconds + graceSeconds;
  }

  async #write<T>(activity: string, work: () => Promise<T>): Promise<T> {
    const context = this.#context;
    await context.beforeApply();
    return during(context.startActivity?.(activity), work).finally(() => context.afterApply());
  }
}
