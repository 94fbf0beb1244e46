import { asKonvergeError, type ErrorLocation, type KonvergeError } from '../core/errors.ts';
import type { HostView } from '../inventory/types.ts';
import type { Context, HostHandle } from '../play/role.ts';
import { templatesOf } from '../play/template.ts';
import type { AnyResource, Change, Outcome, Outcomes } from '../resources/contract.ts';
import { factsOfAll } from './all-facts.ts';
import type { EnsureContext } from './ensure.ts';
import { type Caller, captureCaller } from './caller.ts';
import { ensureAll } from './ensure.ts';
import { type UnderWay, underWayIn } from './guards.ts';
import type { ConnectedHost, HostPool } from './host-pool.ts';
import type { ProbeCache } from './prefetch/probe-cache.ts';
import { askingAnew, type Inquiry } from './prefetch/probe-source.ts';
import { parseProbeResult } from './results.ts';
import type { Emit } from './emit.ts';
import { twinGuard } from './twins.ts';

/** One resource that a role wants to change. */
export interface ResourceChange {
  readonly host: string;
  /** the host it happens on, where the role reaches another one */
  readonly on?: string | undefined;
  readonly role: string;
  readonly kind: string;
  readonly id: string;
}

/** What all roles of a run share. */
export interface RunState {
  readonly check: boolean;
  readonly pool: HostPool;
  readonly inventory: readonly HostView[];
  readonly failedHosts: ReadonlySet<string>;
  readonly emit: Emit;
  readonly probeCache: ProbeCache;
  /** resources changed so far, or that would be */
  readonly changed: WeakSet<AnyResource>;
  /** with `--plan`: @throws Refused for a change that is not in it */
  readonly assertPlanned?: (change: ResourceChange) => void;
  /** @throws Interrupted once the operator has asked to stop */
  throwIfInterrupted(): void;
}

/** A Context for one role on one host, and what the role has set going with it. */
export interface RoleContext {
  readonly context: Context;
  readonly underWay: UnderWay;
}

/** Who works here: the role, the host whose turn it is, and how its questions are answered. */
interface Worker {
  readonly role: string;
  readonly home: HostView;
  readonly inquiry: Inquiry;
  readonly underWay: UnderWay;
}

export function contextFor(
  run: RunState,
  opened: ConnectedHost,
  { role, dir }: { readonly role: string; readonly dir: string | undefined },
  inquiry: Inquiry = askingAnew,
): RoleContext {
  const underWay = underWayIn();
  const reach = (to: ConnectedHost): HostHandle => reachOf(run, to, { role, home: opened.host, inquiry, underWay });
  const context: Context = {
    ...reach(opened),
    check: run.check,
    inventory: run.inventory,
    failedHosts: run.failedHosts,
    on: (name) => underWay.track({ kind: 'on', host: name }, async () => reach(await run.pool.open(name))),
    factsOfAll: () =>
      underWay.track({ kind: 'factsOfAll', host: opened.host.name }, () => factsOfAll(run.pool, run.inventory)),
    ...templatesOf(dir),
    note: (text, options) =>
      run.emit({ type: options?.summary ? 'summary' : 'note', host: opened.host.name, role, text }),
  };
  return { context, underWay };
}

function reachOf(run: RunState, to: ConnectedHost, worker: Worker): HostHandle {
  const { role, inquiry, underWay } = worker;
  const host = to.host.name;
  const bench = benchFor(run, to, worker);
  const place = (error: unknown, by?: Caller): KonvergeError => {
    const at = by?.();
    const where: ErrorLocation = { host, role, ...(at === undefined ? {} : { at }) };
    return asKonvergeError(error).at(where);
  };
  const refuseTwins = twinGuard();
  function ensure<const Rs extends readonly AnyResource[]>(...resources: Rs): Promise<Outcomes<Rs>>;
  function ensure(...resources: readonly AnyResource[]): Promise<readonly Outcome<unknown>[]> {
    const by = captureCaller(ensure);
    return underWay.track({ kind: 'ensure', host, by }, async () => {
      try {
        refuseTwins(resources);
        return await ensureAll(bench, resources);
      } catch (error) {
        throw place(error, by);
      }
    });
  }
  return {
    host: to.host,
    facts: to.facts,
    ensure,
    read: (probe) =>
      underWay.track({ kind: 'read', host }, () =>
        inquiry
          .read(to, probe.script)
          .then((result) => parseProbeResult(probe, result, 'read'))
          .catch((error: unknown) => Promise.reject(place(error))),
      ),
  };
}

function benchFor(run: RunState, to: ConnectedHost, { role, home, inquiry }: Worker): EnsureContext {
  const host = home.name;
  const on = to.host.name === host ? {} : { on: to.host.name };
  return {
    session: to.session,
    check: run.check,
    probe: (scripts) => inquiry.ask(to, scripts),
    async beforeApply() {
      await inquiry.beforeApply();
      run.probeCache.wrote(host, to.host.name);
    },
    afterApply: () => run.probeCache.wrote(host, to.host.name),
    changed: run.changed,
    throwIfInterrupted: () => run.throwIfInterrupted(),
    assertPlanned: ({ kind, id }) => run.assertPlanned?.({ host, role, ...on, kind, id }),
    report: (resource, status, changes, ms) => {
      const { kind, id } = resource;
      const told = status === 'changed' ? changes.map(done) : changes;
      run.emit({ type: 'resource', host, role, ...on, kind, id, status, changes: told, ms });
    },
    reportOutput: (what, line) => run.emit({ type: 'output', host, role, what, line }),
  };
}

/** What was changed depends on nothing any more. */
function done(change: Change): Change {
  const { dependsOn: _, ...rest } = change;
  return rest;
}
