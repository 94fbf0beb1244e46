// Runs the resources of one `withRollback` on one host. lib/resources/rollback/README.md describes the steps.

import { asKonvergeError, isUnreachable, type KonvergeError } from '../../core/errors.ts';
import { type AnyResource, effectOf, type Outcome } from '../../resources/contract.ts';
import { loginOf } from '../../resources/rollback/login-check.ts';
import { settingsOf } from '../../resources/rollback/settings.ts';
import type { Entry } from '../../resources/rollback/store.ts';
import { undoOf } from '../../resources/rollback/undo.ts';
import { findGroups, isRollbackMarker } from '../../resources/rollback/with-rollback.ts';
import { traitsOf } from '../../resources/traits.ts';
import type { Script } from '../../script/sh.ts';
import { type EnsureCall, type Item, type Rollback, resourcesOf, unchanged } from '../ensure-steps/call.ts';
import { resourceTitle } from '../results.ts';
import { during } from '../waiting.ts';
import { listWatched } from '../watches.ts';
import { failedRollbackError, rolledBackError, unreachedError } from './errors.ts';
import type { NewLogin } from './new-login.ts';
import { SavedState } from './saved-state.ts';
import type { EndTurn, Turn } from './turns.ts';

/** Sets `rollback` of each item within `withRollback`. Call it before the first apply, which replaces their states. */
export function startRollbacks(call: EnsureCall): void {
  for (const { first, last } of findGroups(resourcesOf(call.items))) {
    const marker = call.items[last];
    if (marker === undefined) continue;
    const members = call.items.slice(first, last);
    const group = new Group(call, members, marker);
    for (const item of [...members, marker]) item.rollback = group;
  }
}

const isMarker = ({ resource }: Item): boolean => isRollbackMarker(resource);
const isChange = (item: Item): boolean => effectOf(item.resource) === 'change' && !isMarker(item);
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
  readonly #services: readonly Entry[];
  readonly #saved: SavedState;
  /** The resources whose apply has started, or would with `--check`. */
  readonly #applied = new Set<AnyResource>();
  #hasChanged = false;
  #endTurn: EndTurn | undefined;

  constructor(call: EnsureCall, members: readonly Item[], marker: Item) {
    this.#call = call;
    this.#members = members;
    this.#marker = marker;
    this.#services = members
      .filter((item) => isChange(item) && traitsOf(item.resource).isHandler === true)
      .map(toEntry)
      .filter(({ undo }) => undo.isRunning !== undefined);
    const isPending = marker.state === true;
    this.#saved = new SavedState(call.context, { id: marker.resource.id, login: findLogin(members), isPending });
  }

  async protect(item: Item, converge: () => Promise<Outcome<unknown>>): Promise<Outcome<unknown>> {
    if (this.#call.context.check) return this.#predict(item, converge);

    if (this.#endTurn === undefined && this.#differs(item))
      await this.#takeTurn(item).catch((thrown: unknown) => this.#failWithoutTurn(asKonvergeError(thrown)));
    try {
      if (this.#isLoginCheck(item)) await this.#reportFailure(item, this.#saved.confirmLogin());
      if (item === this.#marker) await this.#keep();
      const outcome = isMarker(item) ? unchanged : await converge();
      this.#hasChanged ||= outcome.status === 'changed';
      return outcome;
    } catch (thrown) {
      throw await this.#rollBack(item, asKonvergeError(thrown)).finally(() => this.#endTurn?.(false));
    }
  }

  async beforeApply(item: Item): Promise<void> {
    if (!isChange(item)) return;
    const next = toEntry(item);
    const services = this.#applied.size === 0 ? this.#services : [];
    if (services.some(({ undo }) => undo.isRunning)) await this.#saved.forgetFirstInstallation();
    await this.#saved.save([...services, next], next);
    this.#applied.add(item.resource);
  }

  guard(prelude: Script | undefined): Script {
    return this.#saved.guard(prelude);
  }

  async #predict(item: Item, converge: () => Promise<Outcome<unknown>>): Promise<Outcome<unknown>> {
    const outcome = isMarker(item) ? unchanged : await converge();
    if (outcome.status === 'would-change') this.#applied.add(item.resource);
    if (item !== this.#marker) return outcome;

    const { context } = this.#call;
    const { id } = item.resource;
    if (this.#applied.size > 0) context.reportRollback?.(id, 'planned', [...this.#applied].map(resourceTitle));
    if (this.#saved.exists) {
      const text = `an earlier run left changes of ${id} unconfirmed; the next run keeps them if its checks pass, and rolls them back otherwise`;
      context.note?.(text, 'rollback-pending');
    }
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
    const turn = { host: context.session.host, group: this.#marker.resource.id, ...trial };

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

  /** A host that may not try the change stays as it is, unless an interrupted run has left its service down. */
  async #failWithoutTurn(error: KonvergeError): Promise<never> {
    // That includes a service that should be stopped: its replacement may not have started.
    const isLeftDown = this.#saved.wasPending && this.#services.some(({ undo }) => !undo.isRunning);
    throw isLeftDown ? await this.#restore(error, false) : error;
  }

  #describeChange(): Pick<Turn, 'change' | 'subject'> {
    const settings = resourcesOf(this.#members).flatMap(settingsOf);
    if (settings.length > 0)
      return { change: JSON.stringify(settings), subject: settings.map(({ name }) => name).join() };

    const changing = [...resourcesOf(this.#members.filter((member) => this.#differs(member))), ...this.#listKept()];
    return { change: JSON.stringify(changing.map((resource) => [resourceTitle(resource), resource.evidence?.digest])) };
  }

  /** A check that a change follows would prove nothing. If there is no other, the marker takes its place. */
  #isLoginCheck(item: Item): boolean {
    if (item === this.#marker) return true;
    return loginOf(item.resource) !== undefined && !this.#members.slice(this.#members.indexOf(item)).some(isChange);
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

  async #keep(): Promise<void> {
    await this.#saved.discard();
    this.#endTurn?.(true);
  }

  /** Lists the changed resources outside the group that a service of it loads. */
  #listKept(): readonly AnyResource[] {
    const own = resourcesOf(this.#members);
    const watched = this.#members.filter(isChange).flatMap(({ resource, state }) => listWatched(resource, state));
    const isOwn = (other: AnyResource): boolean => own.some((each) => resourceTitle(each) === resourceTitle(other));
    return [...new Set(watched)].filter((other) => !isOwn(other) && this.#call.prior.changed(other));
  }

  /** Returns the error to report. */
  async #rollBack(item: Item, error: KonvergeError): Promise<KonvergeError> {
    const { host } = this.#call.context.session;
    const { exists, wasPending, deadlineSeconds } = this.#saved;
    // A rejected change, such as an invalid file, says nothing about the changes of an interrupted run.
    const isRejected = isChange(item) && !this.#hasChanged && error.details.touched === false;
    if (!exists || (isRejected && wasPending && deadlineSeconds === undefined)) return error;
    if (isUnreachable(error, host) && deadlineSeconds === undefined) return unreachedError(error, undefined);

    return this.#restore(error, isRejected);
  }

  async #restore(error: KonvergeError, isRejected: boolean): Promise<KonvergeError> {
    const { context } = this.#call;
    const { host } = context.session;
    const { wasPending, deadlineSeconds } = this.#saved;

    const result = await this.#saved.restore();
    if (result.status === 'unreachable') return unreachedError(error, deadlineSeconds);
    if (result.status === 'nothing-saved') return error;

    const scope = { restored: [...this.#applied].map(resourceTitle), kept: this.#listKept().map(resourceTitle) };
    for (const resource of this.#applied) context.changed.delete(resource);
    if (result.status === 'restored' && isRejected && !wasPending) return error;

    context.reportRollback?.(this.#marker.resource.id, result.status, scope.restored);
    return result.status === 'restored'
      ? rolledBackError(error, host, scope)
      : failedRollbackError(error, result.output);
  }
}
