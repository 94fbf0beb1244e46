// Runs the resources of one `withRollback` on one host. lib/resources/rollback/README.md describes the steps.

import { asKonvergeError, type KonvergeError } from '../../core/errors.ts';
import { type AnyResource, effectOf, type Outcome } from '../../resources/contract.ts';
import { shortHash } from '../../resources/handlers/watch.ts';
import type { Note } from '../../resources/note-ids.ts';
import { loginOf } from '../../resources/rollback/login-check.ts';
import { listFurtherPaths } from '../../resources/rollback/ownership.ts';
import { settingsOf } from '../../resources/rollback/settings.ts';
import type { Entry } from '../../resources/rollback/store.ts';
import { undoOf } from '../../resources/rollback/undo.ts';
import {
  findGroups,
  isRollbackMarker,
  listStateNames,
  pendingOf,
  shortSpelling,
} from '../../resources/rollback/with-rollback.ts';
import { traitsOf } from '../../resources/traits.ts';
import type { Script } from '../../script/sh.ts';
import {
  type BatchedSave,
  type EnsureCall,
  type Item,
  type Rollback,
  resourcesOf,
  unchanged,
} from '../ensure-steps/call.ts';
import { resourceTitle } from '../results.ts';
import { during } from '../waiting.ts';
import { listWatched } from '../watches.ts';
import { checkWatchersRan } from './check-order.ts';
import { failedRollbackError, rolledBackError, unreachedError } from './errors.ts';
import { chooseResponse, type Failure, judgeTrial } from './failure.ts';
import type { NewLogin } from './new-login.ts';
import { forgottenNote, overwrittenNote, pendingNote } from './notes.ts';
import { findFailingCheck, selectPassingChecks } from './recheck.ts';
import { type EarlierState, SavedState } from './saved-state.ts';
import type { EndTurn, Turn } from './turns.ts';

/** Sets `rollback` of each item within `withRollback`. Call it before the first apply, which replaces their states. */
export function startRollbacks(call: EnsureCall): void {
  /** Groups with the same service, or the same state of an earlier run, share it. */
  const earlierStates = new Map<string, EarlierState>();

  for (const { first, last } of findGroups(resourcesOf(call.items))) {
    const marker = call.items[last];
    if (marker === undefined) continue;

    const pending = pendingOf(marker.state);
    const earlier = earlierStates.getOrInsertComputed(pending?.name ?? shortSpelling(marker.resource.id), () => ({
      pending,
    }));
    const members = call.items.slice(first, last);
    const group = new Group(call, members, marker, earlier);
    for (const item of [...members, marker]) item.rollback = group;
  }
}

const isMarker = ({ resource }: Item): boolean => isRollbackMarker(resource);
const isChange = (item: Item): boolean => effectOf(item.resource) === 'change' && !isMarker(item);
/** An error can follow a finished apply: that of the next probes, or of an earlier item of its batch. */
const hasFinishedApply = (item: Item): boolean =>
  isChange(item) && (item.probeError !== undefined || item.sent?.hasSucceeded === true);
const toEntry = ({ resource, state }: Item): Entry => ({ resource, undo: undoOf(resource, state) });

/** Later options replace earlier ones, such as those of the check that `firewallEnabled` brings. */
function findLogin(members: readonly Item[]): NewLogin | undefined {
  const checks = members.flatMap(({ resource }) => loginOf(resource) ?? []);
  if (checks.length === 0) return undefined;
  const { seconds = 60, ...login } = checks.reduce((all, options) => ({ ...all, ...options }));
  return { ...login, seconds };
}

class Group implements Rollback {
  readonly #call: EnsureCall;
  readonly #members: readonly Item[];
  readonly #marker: Item;
  readonly #id: string;
  /** The names that its saved state may have on the host. */
  readonly #stateNames: readonly string[];
  /** Where the group is in the playbook. */
  readonly #position: string;
  readonly #login: NewLogin | undefined;
  readonly #services: readonly Entry[];
  readonly #saved: SavedState;
  /** The resources whose apply has started, or would with `--check`. */
  readonly #applied = new Set<AnyResource>();
  /** The checks that passed before the first change. */
  #passingChecks: readonly Item[] = [];
  #hasChanged = false;
  #watchersChecked: Promise<void> | undefined;
  #endTurn: EndTurn | undefined;

  constructor(call: EnsureCall, members: readonly Item[], marker: Item, earlier: EarlierState) {
    const { turns } = call.context;
    this.#call = call;
    this.#members = members;
    this.#marker = marker;
    this.#id = marker.resource.id;
    this.#stateNames = [...listStateNames(this.#id), ...(earlier.pending ? [earlier.pending.name] : [])];
    this.#position = turns?.nextPosition() ?? '';
    this.#login = findLogin(members);
    this.#services = members
      .filter((item) => isChange(item) && traitsOf(item.resource).isHandler === true)
      .map(toEntry)
      .filter(({ undo }) => undo.isRunning !== undefined);

    const checks = resourcesOf(members.filter((item) => !isChange(item))).map(resourceTitle);
    const changes = members.filter(isChange);
    const identity = {
      resources: resourcesOf(changes),
      furtherPaths: earlier.pending ? changes.flatMap(({ resource, state }) => listFurtherPaths(resource, state)) : [],
      place: shortHash(this.#position, ...checks),
      role: turns?.role ?? '',
    };
    this.#saved = new SavedState(call.context, { id: this.#id, login: this.#login, identity, earlier });
  }

  async protect(item: Item, converge: () => Promise<Outcome<unknown>>): Promise<Outcome<unknown>> {
    if (this.#call.context.check) return this.#predict(item, converge);

    if (this.#endTurn === undefined && this.#differs(item))
      await this.#takeTurn(item).catch((thrown: unknown) => this.#failWithoutTurn(asKonvergeError(thrown)));

    try {
      if (this.#isLoginCheck(item)) await this.#reportFailure(item, this.#confirmLogin());
      if (item === this.#marker) await this.#keep();
      const outcome = isMarker(item) ? unchanged : await converge();
      this.#hasChanged ||= outcome.status === 'changed';
      return outcome;
    } catch (thrown) {
      this.#hasChanged ||= this.#members.some(hasFinishedApply);
      const failure = this.#describeFailure(item, asKonvergeError(thrown));
      this.#call.context.turns?.reject(failure.host, this.#stateNames);
      throw await this.#respondTo(failure).finally(() => this.#endTurn?.(judgeTrial(failure)));
    }
  }

  async beforeApply(item: Item): Promise<void> {
    if (!isChange(item)) return;
    const next = toEntry(item);
    const services = this.#applied.size === 0 ? this.#services : [];
    if (this.#applied.size === 0) await this.#observeWorkingState();
    await this.#forgetFirstInstallation(services);
    await this.#saved.save([...services, next], next);
    this.#applied.add(item.resource);
  }

  saveInBatch(item: Item): BatchedSave {
    const next = toEntry(item);
    return {
      script: this.#saved.saveScript([next], next),
      onSaved: () => {
        this.#saved.noteSaved([next]);
        this.#applied.add(item.resource);
      },
    };
  }

  guard(prelude: Script | undefined): Script {
    return this.#saved.guard(prelude);
  }

  async #observeWorkingState(): Promise<void> {
    // What an interrupted run has left is not the state to which a rollback returns.
    if (!this.#saved.hasEarlierChanges) this.#passingChecks = selectPassingChecks(this.#members);
    if (this.#login !== undefined) await this.#call.context.logIn?.prepare?.();
  }

  async #predict(item: Item, converge: () => Promise<Outcome<unknown>>): Promise<Outcome<unknown>> {
    const outcome = isMarker(item) ? unchanged : await converge();
    if (outcome.status === 'would-change') this.#applied.add(item.resource);
    if (item !== this.#marker) return outcome;

    await this.#reportFailure(item, checkWatchersRan(this.#call, this.#members));
    if (this.#applied.size > 0)
      this.#call.context.reportRollback?.(this.#id, 'planned', [...this.#applied].map(resourceTitle));
    if (this.#saved.hasOwnState) this.#note(pendingNote(this.#id));
    return outcome;
  }

  #differs(item: Item): boolean {
    return isChange(item) && item.resource.diff(item.state, this.#call.prior).length > 0;
  }

  /** It waits outside the apply queue, which the host that has the turn may need. */
  async #takeTurn(item: Item): Promise<void> {
    const { context } = this.#call;
    // A pass on cached probes ends here.
    await context.beforeApply();

    const isFirstInstallation =
      !this.#saved.exists && this.#services.length > 0 && this.#services.every(({ undo }) => !undo.isRunning);
    const trial = isFirstInstallation ? { change: undefined } : this.#describeChange();
    const turn = { host: context.session.host, group: shortSpelling(this.#id), ...trial };

    const end = context.startActivity?.('another host to try the change');
    const take = async (): Promise<void> => {
      this.#endTurn = await context.turns?.take(turn);
    };
    await this.#reportFailure(item, during(end, take)).catch((error: unknown) => {
      // Ctrl-C fails the trial too.
      context.throwIfInterrupted();
      throw error;
    });
  }

  #describeChange(): Pick<Turn, 'change' | 'subject'> {
    const settings = resourcesOf(this.#members).flatMap(settingsOf);
    if (settings.length > 0)
      return { change: JSON.stringify(settings), subject: settings.map(({ name }) => name).join() };

    // If only a service differs, it may load any of the files.
    const differing = resourcesOf(this.#members.filter((member) => this.#differs(member)));
    const own = differing.every((resource) => this.#isService(resource)) ? resourcesOf(this.#members) : differing;
    const changing = [...own, ...this.#listKept()].map((each) => [resourceTitle(each), each.evidence?.digest]);
    return { change: JSON.stringify(changing), subject: this.#position };
  }

  #isService(resource: AnyResource): boolean {
    return this.#services.some((service) => service.resource === resource);
  }

  /** A check that a change follows would prove nothing. If there is no other, the marker takes its place. */
  #isLoginCheck(item: Item): boolean {
    if (item === this.#marker) return true;
    return loginOf(item.resource) !== undefined && !this.#members.slice(this.#members.indexOf(item)).some(isChange);
  }

  async #confirmLogin(): Promise<void> {
    await (this.#watchersChecked ??= checkWatchersRan(this.#call, this.#members));
    await this.#saved.confirmLogin();
  }

  async #reportFailure(item: Item, work: Promise<void>): Promise<void> {
    const startedAt = performance.now();
    try {
      await work;
    } catch (error) {
      this.#call.context.report(item.resource, 'failed', [], performance.now() - startedAt);
      throw asKonvergeError(error).at({ resource: resourceTitle(item.resource) });
    }
  }

  #note({ text, id }: Note): void {
    this.#call.context.note?.(text, id);
  }

  /** A running service is a better state to return to than the empty host that an interrupted first installation has saved. */
  async #forgetFirstInstallation(services: readonly Entry[]): Promise<void> {
    const running = services.filter(({ undo }) => undo.isRunning);
    if (running.length === 0 || this.#login !== undefined) return;

    const { savedAt } = this.#saved;
    const keptIn = await this.#saved.forgetFirstInstallation(running);
    if (keptIn !== undefined) this.#note(forgottenNote(this.#id, savedAt, keptIn));
  }

  async #keep(): Promise<void> {
    const { session, turns } = this.#call.context;
    const services = this.#members.filter(({ resource }) => this.#isService(resource)).map(toEntry);
    await this.#saved.discard(services.filter(({ undo }) => undo.isRunning));

    if (!this.#saved.hasEarlierChanges) turns?.confirm(session.host, this.#stateNames);
    this.#endTurn?.('passed');
  }

  /** Lists the changed resources outside the group that a service of it loads. */
  #listKept(): readonly AnyResource[] {
    const own = resourcesOf(this.#members);
    const watched = this.#members.filter(isChange).flatMap(({ resource, state }) => listWatched(resource, state));
    const isOwn = (other: AnyResource): boolean => own.some((each) => resourceTitle(each) === resourceTitle(other));
    return [...new Set(watched)].filter((other) => !isOwn(other) && this.#call.prior.changed(other));
  }

  /** A host that may not try the change stays as it is, unless an interrupted run has left its service down. */
  async #failWithoutTurn(error: KonvergeError): Promise<never> {
    // That includes a service that should be stopped: its replacement may not have started.
    const isLeftDown = this.#saved.hasEarlierChanges && this.#services.some(({ undo }) => !undo.isRunning);
    throw isLeftDown ? await this.#rollBack(error) : error;
  }

  #describeFailure(item: Item, error: KonvergeError): Failure {
    const changeStage = this.#applied.has(item.resource) ? 'apply' : 'before-apply';
    const needsService = this.#services.length > 0 && this.#login === undefined;
    const wasServiceTold = [...this.#applied].some((resource) => this.#isService(resource));
    return {
      host: this.#call.context.session.host,
      error,
      stage: isChange(item) ? changeStage : 'check',
      hasChanged: this.#hasChanged,
      isInEffect: wasServiceTold || (this.#hasChanged && !needsService),
      hasSavedState: this.#saved.exists,
      hasEarlierChanges: this.#saved.hasEarlierChanges,
      hasDeadline: this.#saved.deadlineSeconds !== undefined,
    };
  }

  /** Returns the error to report. */
  async #respondTo(failure: Failure): Promise<KonvergeError> {
    const { error } = failure;
    const response = chooseResponse(failure);
    if (response === 'roll-back') return this.#rollBack(error);
    if (response === 'postpone') return unreachedError(error, undefined);
    if (response === 'clean-up') await this.#saved.restore();
    return error;
  }

  /** Returns the error to report. */
  async #rollBack(error: KonvergeError): Promise<KonvergeError> {
    const { context } = this.#call;
    const { hasEarlierChanges, deadlineSeconds, savedAt } = this.#saved;

    const result = await this.#saved.restore();
    if (result.status === 'unreachable') return unreachedError(error, deadlineSeconds);
    if (result.status === 'nothing-saved') return error;

    const restored = [...this.#applied].map(resourceTitle);
    const kept = this.#listKept().map(resourceTitle);
    for (const resource of this.#applied) context.changed.delete(resource);

    context.reportRollback?.(this.#id, result.status, restored);
    if (result.keptIn !== undefined) this.#note(overwrittenNote(this.#id, savedAt, result.keptIn));
    if (result.status !== 'restored') return failedRollbackError(error, result.output);

    const failingCheck = await findFailingCheck(this.#call, this.#passingChecks);
    return rolledBackError(error, context.session.host, { restored, kept, hasEarlierChanges, failingCheck });
  }
}
