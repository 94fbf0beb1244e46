// Finds what a playbook no longer declares. docs/operations/undeclared.md has the rules.

import { withPause } from '../../play/recording.ts';
import type { RoleContext } from '../../play/role.ts';
import type { ResourceStatus } from '../../report/events.ts';
import type { AnyResource } from '../../resources/contract.ts';
import { traitsOf } from '../../resources/traits.ts';
import type { Script } from '../../script/sh.ts';
import type { Item } from '../ensure-steps/call.ts';
import type { FailureLog } from '../failures.ts';
import type { ConnectedHost } from '../host-pool.ts';
import type { Declarer } from './declarations.ts';
import { HostRecord, type RecordOptions } from './host-record.ts';
import { type Leftovers, noLeftovers } from './leftovers.ts';

export interface DeclarationTracker {
  /** Follows one execution of a role for the host. */
  startRole(host: ConnectedHost, role: string, failures: FailureLog): RoleTracker;
  /** Saves the host's record. Returns what is no longer declared, if the run was complete there. */
  finish(host: ConnectedHost, isComplete: boolean): Promise<Leftovers>;
}

export interface RoleTracker {
  /** Returns the context to run the role in. */
  observe(context: RoleContext): RoleContext;
  /** Called before an apply, with its item and those that may be written in one batch with it. */
  beforeChange(target: ConnectedHost, items: readonly Item[]): Promise<void>;
  markStart(target: ConnectedHost, resource: AnyResource): Script | undefined;
  readStarts(target: ConnectedHost): Promise<void>;
  report(target: ConnectedHost, resource: AnyResource, status: ResourceStatus): void;
}

export function createDeclarationTracker(options: RecordOptions): DeclarationTracker {
  const records = new Map<string, HostRecord>();
  const recordOf = ({ host, session }: ConnectedHost): HostRecord =>
    records.getOrInsertComputed(host.name, () => new HostRecord(host.name, session, options));
  return {
    startRole: (host, role, failures) => trackRole(recordOf, host, role, failures),
    async finish(host, isComplete) {
      const record = recordOf(host);
      const leftovers = isComplete && record.declarations.isComplete ? await record.findUndeclared() : noLeftovers;
      await record.save();
      return leftovers;
    },
  };
}

function trackRole(
  recordOf: (host: ConnectedHost) => HostRecord,
  connected: ConnectedHost,
  role: string,
  failures: FailureLog,
): RoleTracker {
  const record = recordOf(connected);
  let declarer: Declarer = { role };
  let pauses = 0;
  const pause = (): (() => void) => {
    pauses += 1;
    return () => void (pauses -= 1);
  };
  const onIncomplete = (): void => {
    if (pauses === 0) record.declarations.isComplete = false;
  };
  const onUncertain = (): void => {
    if (pauses === 0) record.declarations.uncertainRoles.add(role);
  };
  // What follows a failed `ensure` is a rollback or a fallback.
  const isRecorded = (target: ConnectedHost): boolean =>
    pauses === 0 && target.host.name === connected.host.name && failures.rescued().length === 0;
  failures.subscribe(onIncomplete);
  return {
    observe: (context) => withPause(watchContext(context, onIncomplete, onUncertain), pause),
    async beforeChange(target, items) {
      const recorded = items.filter(({ resource }) => !mayStay(resource));
      if (isRecorded(target)) await record.writeAhead(recorded, declarer);
    },
    markStart: (target, resource) => recordOf(target).markStart(resource),
    readStarts: (target) => recordOf(target).readStarts(),
    report(target, resource, status) {
      const { declarations } = recordOf(target);
      const isOwn = isRecorded(target) && !mayStay(resource);
      if (!isOwn) declarations.handOver(resource);
      if (status === 'failed') return recordOf(target).noteFailure(resource);

      if (isOwn) record.declare(resource, declarer, status === 'ok');
      declarations.declareAbsent(resource);
      if (status === 'would-change') declarations.predictRemovals(resource);

      if (status === 'changed' && traitsOf(resource).returnsOutput === true) declarer = { role, followsOutput: true };
      // The role may build resources from the output of a command, which `--check` does not run.
      if (status === 'would-change' && traitsOf(resource).hasFreeId === true) onUncertain();
    },
  };
}

const mayStay = ({ acceptedNotes = [] }: AnyResource): boolean => acceptedNotes.includes('undeclared');

/** A role may declare less if it learns that another host is down, or that this is a dry run. */
function watchContext(context: RoleContext, onIncomplete: () => void, onUncertain: () => void): RoleContext {
  return {
    ...context,
    get check() {
      if (context.check) onUncertain();
      return context.check;
    },
    get failedHosts() {
      if (context.failedHosts.size > 0) onIncomplete();
      return context.failedHosts;
    },
    async factsOfAll(hosts) {
      const all = await context.factsOfAll(hosts);
      if (all.some(({ facts }) => facts === undefined)) onIncomplete();
      return all;
    },
  };
}
