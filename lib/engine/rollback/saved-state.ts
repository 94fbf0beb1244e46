// The previous state of one `withRollback` on its host, and the deadline at which the host restores it by itself.

import { asKonvergeError, isUnreachable } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import type { ScriptOptions, Writer } from '../../resources/contract.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../../resources/exit-codes.ts';
import { safePathErrors } from '../../resources/files/safe-path.ts';
import { stdoutUnlessLost } from '../../resources/incomplete-output.ts';
import {
  confirmScript,
  deadlineGuard,
  discardFirstInstallationScript,
  discardScript,
  type Entry,
  goneExitCode,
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

interface GroupSettings {
  readonly id: string;
  readonly login: NewLogin | undefined;
  /** Whether an interrupted run has left its state. */
  readonly isPending: boolean;
}

type RestoreResult =
  | { readonly status: 'restored' }
  | { readonly status: 'failed'; readonly output: string }
  | { readonly status: 'unreachable' }
  | { readonly status: 'nothing-saved' };

/** The host waits longer than the controller, which can then report the cause. */
const graceSeconds = 10;

const overdueErrors: ExitCodeErrors = {
  [goneExitCode]: {
    message: 'no new login has confirmed the change in time',
    fix: 'run again; if a change or the login is slow, raise `seconds` of loginCheck',
  },
};

const writerOn = (session: WriterSession): Writer => createWriter(session, [], () => {});

export class SavedState {
  readonly wasPending: boolean;
  readonly #context: EnsureContext;
  readonly #id: string;
  readonly #login: NewLogin | undefined;
  #exists: boolean;
  #isWatched = false;
  #isConfirmed = false;

  constructor(context: EnsureContext, { id, login, isPending }: GroupSettings) {
    this.wasPending = isPending;
    this.#context = context;
    this.#id = id;
    this.#login = login;
    this.#exists = isPending;
  }

  get exists(): boolean {
    return this.#exists;
  }

  /** Undefined unless the host rolls back by itself. */
  get deadlineSeconds(): number | undefined {
    return this.#isWatched ? this.#secondsToWatch() : undefined;
  }

  /** A running service is a better state to return to than the empty host that an interrupted first installation has saved. */
  async forgetFirstInstallation(): Promise<void> {
    if (!this.wasPending || this.#login !== undefined) return;
    const script = discardFirstInstallationScript(this.#id);
    await repeatAfterLoss(() => writerOn(this.#context.session).run(script, { what: 'read the previous state' }));
  }

  /** Adds the entries, and renews the deadline. */
  async save(entries: readonly Entry[], next?: Entry): Promise<void> {
    const deadlineSeconds = this.#secondsToWatch();
    // The watcher of an interrupted run may have restored what this run has probed.
    const earlier = this.#exists && deadlineSeconds !== undefined ? 'directory' : 'nothing';
    const script = saveScript(this.#id, {
      entries,
      next,
      deadlineSeconds,
      expects: this.#isWatched ? 'deadline' : earlier,
    });
    const errors = { ...safePathErrors(next?.resource.id ?? this.#id), ...overdueErrors };
    const options = { what: 'save the previous state for a rollback' };

    this.#exists = true;
    await repeatAfterLoss(() => runWithExitCodes(writerOn(this.#context.session), script, errors, options));
    this.#isWatched = deadlineSeconds !== undefined;
    this.#isConfirmed = false;
  }

  guard(prelude: Script | undefined): Script {
    return lines(markProtected, this.#isWatched ? deadlineGuard(this.#id) : sh``, prelude ?? sh``);
  }

  /** Does nothing unless there is a change that no login has confirmed. */
  async confirmLogin(): Promise<void> {
    const login = this.#login;
    if (login === undefined || !this.#exists || this.#isConfirmed) return;

    await this.#write('a new login', async () => {
      await this.save([]);
      const session = await this.#context.logIn?.(login);
      const writer = writerOn(session ?? this.#context.session);
      try {
        await runWithExitCodes(writer, confirmScript(this.#id), overdueErrors, { what: 'confirm the login' });
      } finally {
        await session?.close();
      }
    });
    this.#isWatched = false;
    this.#isConfirmed = true;
  }

  async discard(): Promise<void> {
    if (!this.#exists) return;
    // The checks have passed, so a failure from here on is no reason for a rollback.
    this.#exists = false;
    const what = 'discard the previous state';
    await this.#write('the removal of the previous state', () =>
      repeatAfterLoss(() => writerOn(this.#context.session).run(discardScript(this.#id), { what })),
    );
  }

  async restore(): Promise<RestoreResult> {
    const { session } = this.#context;
    const options: ScriptOptions = { what: 'roll back', okCodes: [0, 1, goneExitCode], runsOnce: true };
    try {
      const result = await this.#write('the rollback', () =>
        repeatAfterLoss(() => writerOn(session).run(restoreScript(this.#id), options)),
      );
      if (result.code === 1) return { status: 'failed', output: redact(stdoutUnlessLost(result).trim()) };
      // If the state is gone, the host has restored it.
      return result.code === 0 || this.#isWatched ? { status: 'restored' } : { status: 'nothing-saved' };
    } catch (thrown) {
      const error = asKonvergeError(thrown);
      return isUnreachable(error, session.host)
        ? { status: 'unreachable' }
        : { status: 'failed', output: error.message };
    }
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
