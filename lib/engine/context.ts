import { asKonvergeError, badInput, type KonvergeError } from '../core/errors.ts';
import { type FaultScope, inFaultScope } from '../core/faults.ts';
import { omitUndefined } from '../core/objects.ts';
import { masked, reportPendingConversions } from '../core/secret-mask.ts';
import type { HostView } from '../inventory/types.ts';
import { isBuiltInStep } from '../play/built-in.ts';
import type { Context, HostHandle, RoleContext } from '../play/role.ts';
import { renderSecretTemplate, renderTemplate } from '../play/template.ts';
import type {
  AnyResource,
  Change,
  CommandResult,
  DeclaredPackage,
  Ensurable,
  Outcomes,
  ProgramOutcome,
} from '../resources/contract.ts';
import { isList, listResources } from '../resources/ensurable.ts';
import { findFamily } from '../resources/facts/unavailable.ts';
import { leftoverNote } from '../resources/incomplete-output.ts';
import type { Script } from '../script/sh.ts';
import { type ApplyQueue, createApplyQueue } from './apply-queue.ts';
import { type Caller, captureCaller } from './caller.ts';
import { createConflictTracker, type EnsuredResource } from './conflicts.ts';
import { removeChange } from './earlier-resources.ts';
import type { Emit } from './emit.ts';
import type { EnsureContext } from './ensure.ts';
import type { ChangeHistory } from './ensure-steps/call.ts';
import { createFailureLog, type FailureLog } from './failures.ts';
import { reportOwnFaults } from './fault-scope.ts';
import { type CallTracker, createCallTracker, createConflictCheck } from './guards.ts';
import { createHandlerCheck, type HandlerCheck } from './handler-hosts.ts';
import type { PreviewSkipped } from './host-declarations.ts';
import { type ConnectedHost, gatherAllFacts, type HostPool } from './host-pool.ts';
import type { ProgramRun } from './invocation.ts';
import { checkOnceScripts, type OnceScripts } from './once-scripts.ts';
import { liveProbes, type ProbeSource } from './prefetch/probe-cache.ts';
import { ensureInOrder } from './program-resource.ts';
import { type FixFinder, parseProbeResult } from './results.ts';
import type { RoleTurns, Turns } from './rollback/turns.ts';
import type { DeclarationTracker, RoleTracker } from './undeclared/tracker.ts';
import { describeRead, duringProbes, type StartActivity } from './waiting.ts';
import type { Watches } from './watches.ts';
import { explainDenial } from './without-root.ts';

/** Identifies a resource that a role is about to change. */
export interface ResourceChange {
  readonly host: string;
  /** The target host, if the role acts on another host. */
  readonly on?: string | undefined;
  readonly role: string;
  readonly kind: string;
  readonly id: string;
}

/** The packages that the roles of a run declare. */
export interface PackageDeclarations {
  record(target: ConnectedHost, role: string, resources: readonly AnyResource[]): void;
  list(target: ConnectedHost): Promise<readonly DeclaredPackage[]>;
}

/** The state that all roles of a run share. */
export interface RunState extends ProgramRun {
  readonly pool: HostPool;
  readonly inventory: readonly HostView[];
  readonly emit: Emit;
  readonly history: RunHistory;
  /** Set with `--plan`. @throws Refused if the change is not in the plan */
  readonly assertPlanned?: (change: ResourceChange, isRollback: boolean) => void;
  /** Set with `--plan`. */
  readonly changeHistoryOf?: (host: string) => ChangeHistory;
  /** Set with `--plan`. Lists the `path` of each change that is planned for a host. */
  readonly listPlanned?: (host: string) => readonly string[];
  /** Absent while a plan is checked, and with `konverge/testing` unless it names a playbook. */
  readonly declarations?: DeclarationTracker | undefined;
  readonly packages?: PackageDeclarations;
  /** Absent in a complete run. */
  readonly previewSkipped?: PreviewSkipped | undefined;
  readonly plays?: readonly { stepsOn(host: HostView): readonly { readonly watches?: Watches }[] }[];
  readonly turns?: Turns;
  readonly startActivity?: StartActivity;
  readonly suggestProgramFix?: FixFinder | undefined;
}

/** Builds the context for one pass over a role: offline, prefetch or live. The passes differ in `operations`. */
export function buildContext(
  run: Pick<RunState, 'check' | 'inventory' | 'failedHosts'> & { readonly tracker?: RoleTracker | undefined },
  { dir = '.' }: { readonly dir: string | undefined },
  operations: HostHandle & Pick<Context, 'on' | 'factsOfAll' | 'note'>,
  depth = 0,
): RoleContext {
  const { check, inventory, failedHosts, tracker } = run;
  const { host } = operations;

  const context: RoleContext = {
    ...operations,
    check,
    inventory,
    failedHosts,
    note: (text, options) => operations.note(masked(text), options),
    template: (name, data) => renderTemplate(dir, name, data, operations),
    secretTemplate: (name, data) => renderSecretTemplate(dir, name, data, operations),
    async use(step) {
      if (depth === maxRoleDepth)
        throw badInput(`role ${step.role} uses itself without end`, { fix: 'remove the cycle of `use` calls' });
      if (!step.isFor(host)) return;

      const nested = buildContext(run, step, operations, depth + 1);
      const prepared = step.prepare(host, inventory);
      if ('action' in prepared)
        throw badInput(`${step.role} runs for all hosts together, so a role cannot use it`, {
          fix: 'list it in the play, or run a module with ensure(ansibleTask(MODULE, ARGS))',
        });

      await prepared.run(nested);
    },
  };

  return tracker?.observe(context) ?? context;
}

const maxRoleDepth = 50;

/** Gives `handler` the typed signature of `ensure`. The handler also receives `ensure` itself, for `captureCaller`. */
export function createEnsure(
  handler: (
    resources: readonly AnyResource[],
    ensure: HostHandle['ensure'],
  ) => Promise<readonly ProgramOutcome<unknown>[]>,
  scope: FaultScope = {},
): HostHandle['ensure'] {
  function ensure<const Rs extends readonly Ensurable[]>(...items: Rs): Promise<Outcomes<Rs>>;
  function ensure(...items: readonly Ensurable[]): Promise<unknown> {
    const resources = listResources(items);
    reportPendingConversions();
    const outcomes = inFaultScope(scope, () => {
      for (const resource of resources) reportOwnFaults(resource);
      return handler(resources, ensure);
    });
    const isFlat = resources.length === items.length && !items.some(isList);
    if (isFlat) return outcomes;
    const arranged = outcomes.then((flat) => arrangeOutcomes(items, [...flat]));
    // A missing `await` is reported by the call tracker, and must not end the process.
    arranged.catch(() => undefined);
    return arranged;
  }
  return ensure;
}

/** Takes outcomes from the front of `remaining`, and arranges them like `items`. */
const arrangeOutcomes = (items: readonly Ensurable[], remaining: ProgramOutcome<unknown>[]): readonly unknown[] =>
  items.map((item) => {
    if (isList(item)) return arrangeOutcomes(item, remaining);
    return item ? remaining.shift() : undefined;
  });

/** One execution of a role for `host`. */
interface RoleExecution {
  readonly role: string;
  readonly dir: string | undefined;
  readonly host: string;
  readonly probes: ProbeSource;
  readonly calls: CallTracker;
  readonly failures: FailureLog;
  readonly checkHandlers: HandlerCheck;
  readonly turns: RoleTurns | undefined;
  readonly watches: Watches | undefined;
  readonly tracker: RoleTracker | undefined;
  readonly isBuiltIn: boolean;
}

/** Creates the context in which a role acts on real hosts, with the records of its calls and their failures. */
export function createLiveContext(
  run: RunState,
  connected: ConnectedHost,
  step: {
    readonly role: string;
    readonly dir: string | undefined;
    readonly watches?: Watches;
    readonly prepared?: object;
  },
  probes: ProbeSource = liveProbes,
): Pick<RoleExecution, 'calls' | 'failures' | 'turns'> & { readonly context: Context } {
  const { role, dir, watches } = step;
  const host = connected.host.name;
  const isBuiltIn = isBuiltInStep(step.prepared);

  const calls = createCallTracker();
  const failures = createFailureLog();
  const checkHandlers = createHandlerCheck();
  const turns = run.turns?.startRole(host, role);
  const tracker = run.declarations?.startRole(connected, role, failures);

  const toHandle = (target: ConnectedHost): HostHandle =>
    createHandle(run, target, {
      role,
      dir,
      host,
      probes,
      calls,
      failures,
      checkHandlers,
      turns,
      watches,
      tracker,
      isBuiltIn,
    });
  const context = buildContext({ ...run, tracker }, step, {
    ...toHandle(connected),
    on: (name) =>
      calls.track({ kind: 'on', host: name }, () =>
        run.pool.open(name).then(toHandle, (error: unknown) => {
          failures.record();
          throw error;
        }),
      ),
    factsOfAll: (hosts = run.inventory) =>
      calls.track({ kind: 'factsOfAll', host }, () => gatherAllFacts(run.pool, hosts)),
    note: (text, { summary, id } = {}) =>
      run.emit(
        summary ? { type: 'summary', host, role, text } : { type: 'note', host, role, ...omitUndefined({ id }), text },
      ),
  });

  return { context, calls, failures, turns };
}

function createHandle(run: RunState, target: ConnectedHost, execution: RoleExecution): HostHandle {
  const { role, dir, probes, calls, failures, checkHandlers } = execution;
  const host = target.host.name;
  const ensureContext = createEnsureContext(run, target, execution);
  const { changes: earlierChanges, onceScripts } = historyOf(run.history, host, host);
  const hasPlan = run.assertPlanned !== undefined;
  const call = { run, context: ensureContext, host: target.host, role, dir, hasPlan, earlierChanges };
  const assertNoConflicts = createConflictCheck(failures);

  const locate = (error: unknown, caller?: Caller): KonvergeError =>
    asKonvergeError(explainDenial(error, target.unprivileged)).at({ host, role, ...omitUndefined({ at: caller?.() }) });

  function read(script: Script): Promise<CommandResult | undefined> {
    const what = describeRead(script, host === execution.host ? undefined : host);
    const end = run.startActivity?.({ host: execution.host, role, what, isRead: true });
    return duringProbes(end, what, () => probes.read(target, script));
  }

  return {
    host: target.host,
    facts: target.facts,
    ensure: createEnsure(
      (resources, ensure) => {
        const caller = captureCaller(ensure);
        return calls.track({ kind: 'ensure', host, caller }, async () => {
          try {
            assertNoConflicts(resources);
            checkHandlers(host, resources, caller);
            checkOnceScripts(onceScripts, resources, caller, execution.probes);
            run.packages?.record(target, role, resources);
            return await ensureInOrder(call, resources);
          } catch (thrown) {
            const error = locate(thrown, caller);
            failures.record(error);
            throw error;
          }
        });
      },
      { target: host },
    ),
    read: (probe) =>
      calls.track({ kind: 'read', host }, () =>
        read(probe.script)
          .then((result) => {
            if (result?.leftover !== undefined) ensureContext.note?.(leftoverNote('a `read`', result.leftover));
            return parseProbeResult(probe, result, 'read');
          })
          .catch((error: unknown) => {
            failures.record();
            throw locate(error);
          }),
      ),
  };
}

function createEnsureContext(run: RunState, target: ConnectedHost, execution: RoleExecution): EnsureContext {
  const { role, host, probes, failures, watches, tracker } = execution;
  const { changed, changes: earlierChanges, applyQueue, stamped } = historyOf(run.history, host, target.host.name);
  const note = (text: string, id?: string): void =>
    run.emit({ type: 'note', host, role, ...omitUndefined({ id }), text });
  const on = target.host.name === host ? {} : { on: target.host.name };

  return {
    session: target.session,
    check: run.check,
    unprivileged: target.unprivileged,
    probe: (scripts) => probes.probe(target, scripts),
    async beforeApply() {
      await probes.beforeApply();
      run.probeCache.recordWrite(host, target.host.name);
    },
    recordSubjects: (items) => tracker?.beforeChange(target, items),
    markStart: (resource) => tracker?.markStart(target, resource),
    readStarts: () => tracker?.readStarts(target),
    afterApply: () => run.probeCache.recordWrite(host, target.host.name),
    applyQueue,
    changed,
    watches,
    listWatchesOfRoles: () =>
      (run.plays ?? []).flatMap((play) => play.stepsOn(target.host)).flatMap((step) => step.watches ?? []),
    stamped,
    role,
    conflicts: createConflictTracker(earlierChanges, role, note, failures, {
      family: findFamily(target.facts),
      isWithoutRoot: target.unprivileged !== undefined,
      isBuiltIn: execution.isBuiltIn,
    }),
    note: (text, id) => note(target.host.name === host ? text : `on ${target.host.name}: ${text}`, id),
    // What follows a failed `ensure` is a rollback or a fallback, which may replace what the role has declared.
    declaredPackages: async () =>
      ((await run.packages?.list(target)) ?? []).filter(
        (item) => item.role !== role || failures.rescued().length === 0,
      ),
    previewSkipped: run.previewSkipped,
    refreshFacts: () => target.refreshFacts?.(),
    throwIfInterrupted: () => run.throwIfInterrupted(),
    assertPlanned: ({ kind, id }, isRollback = false) =>
      run.assertPlanned?.({ host, role, ...on, kind, id }, isRollback),
    listPlanned: run.listPlanned?.bind(run, target.host.name),
    changeHistory: run.changeHistoryOf?.(target.host.name),
    startActivity: (what, isCondition = false) => run.startActivity?.({ host, role, what, isCondition }),
    report: (resource, status, changes, ms) => {
      const { kind, id } = resource;
      tracker?.report(target, resource, status);
      if (status === 'changed') run.pool.recordChange?.(target.host.name);
      const reported = status === 'changed' ? changes.map(withoutDependency) : changes;
      run.emit({ type: 'resource', host, role, ...on, kind, id, status, changes: reported, ms });
    },
    reportOutput: (what, line) => run.emit({ type: 'output', host, role, what, line }),
    reportRollback: (id, status, resources) => run.emit({ type: 'rollback', host, role, ...on, id, status, resources }),
    turns: execution.turns,
    logIn: target.logIn,
  };
}

/** `dependsOn` qualifies a prediction, so it is dropped once the change has been applied. */
function withoutDependency(change: Change): Change {
  const { dependsOn: _, ...rest } = change;
  return rest;
}

/** What has changed so far in a run, or would have with `--check`, by host name. */
type RunHistory = Map<string, HostHistory>;

interface HostHistory {
  /** The resources that the roles of this host have changed, on any host. */
  readonly changed: WeakSet<AnyResource>;
  /** The changes on this host, by the roles of any host, in order. */
  readonly changes: EnsuredResource[];
  /** Orders those changes. */
  readonly applyQueue: ApplyQueue;
  readonly onceScripts: OnceScripts;
  readonly stamped: NonNullable<EnsureContext['stamped']>;
}

/** Returns the history that a role of `host` sees when it acts on `target`. */
export function historyOf(history: RunHistory, host: string, target: string): HostHistory {
  const get = (name: string): HostHistory =>
    history.getOrInsertComputed(name, () => ({
      changed: new WeakSet(),
      changes: [],
      applyQueue: createApplyQueue(),
      stamped: new Map(),
      onceScripts: new Map(),
    }));
  return { ...get(target), changed: get(host).changed };
}

type ResourceEvent = Extract<Parameters<Emit>[0], { type: 'resource' }>;

/** Takes a resource's `would-change` event out of the history, so that its role can run again. */
export function forgetPrediction(history: RunHistory, { host, on = host, role, kind, id }: ResourceEvent): void {
  const { changed, changes } = historyOf(history, host, on);
  const entry = changes.findLast(
    (each) => each.role === role && each.resource.kind === kind && each.resource.id === id,
  );
  if (entry === undefined) return;

  removeChange(changes, entry);
  if (!changes.some(({ resource }) => resource === entry.resource)) changed.delete(entry.resource);
}
