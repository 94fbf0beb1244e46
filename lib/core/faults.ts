// Faults: known exceptions to the declared state. Each fails, unless its id is accepted. See docs/reference/faults.md.

import { AsyncLocalStorage } from 'node:async_hooks';
import { badInput, type ErrorLocation, type KonvergeError, refused } from './errors.ts';
import { omitUndefined } from './objects.ts';
import { currentRun, wholeRunState } from './run.ts';
import { isAccepted, warn, withNoteId } from './warning.ts';

/** What the roles of a run have declared for one host. */
export interface HostDeclarations {
  /** Whether a resource with this kind and id was ensured, such as `service cron`. */
  has(title: string): boolean;
  /** Returns the last value that the `manages` of a resource gave this setting. */
  valueOf(setting: string): string | undefined;
}

/** A known exception to what the author has declared. */
export interface Fault {
  /** Names the kind of fault, so that a project or a resource can accept it. It never changes. */
  readonly id: string;
  readonly message: string;
  /** In the imperative mood. A compiler's message has none. */
  readonly fix?: string | undefined;
  /** The source location, as `file:line`. */
  readonly at?: string | undefined;
  /** For a fault that is judged at the end of the run: whether another declaration shows that the state is intended. */
  readonly isIntended?: (declared: HostDeclarations) => boolean;
}

/** Creates a built-in fault. Write the id as a literal: a test finds all ids by these calls. */
export const fault = (id: string, details: Omit<Fault, 'id'>): Fault => ({ id, ...details });

/** Where the engine is working. It decides which acceptances apply, and which host a fault fails. */
export interface FaultScope extends Pick<ErrorLocation, 'host' | 'role' | 'resource'> {
  /** The host on which the role acts. It differs from `host` with `on`. */
  readonly target?: string;
  /** The ids that the resource accepts. */
  readonly accepted?: readonly string[] | undefined;
  /** Set in a pass over a role whose results are discarded. */
  readonly isSpeculative?: boolean;
}

export interface FoundFault {
  readonly fault: Fault;
  readonly scope: FaultScope;
}

interface FaultLog {
  isCollecting: boolean;
  /** The faults that will refuse the run, by their text. */
  readonly collected: Map<string, FoundFault>;
  /** The faults despite which the run may have gone on, by their host and text. */
  readonly postponed: Map<string, FoundFault>;
}

const scopes = new AsyncLocalStorage<FaultScope>();
const getLog = wholeRunState((): FaultLog => ({ isCollecting: false, collected: new Map(), postponed: new Map() }));

export const currentFaultScope = (): FaultScope => scopes.getStore() ?? {};

/** Calls `work` in the current scope, extended by `scope`. */
export const inFaultScope = <T>(scope: FaultScope, work: () => T): T =>
  scopes.run({ ...currentFaultScope(), ...scope }, work);

export const isLifted = ({ fault: { id }, scope }: FoundFault): boolean =>
  scope.isSpeculative === true ||
  scope.accepted?.includes(id) === true ||
  isAccepted(id, scope.host) ||
  isAccepted(id, scope.target);

export const describeFault = ({ at, message, fix }: Fault): string =>
  `${at === undefined ? '' : `${at}: `}${message}${fix === undefined ? '' : `; ${fix}`}`;

/** Returns false if the fault is accepted, or if `--no-strict` postpones the failure to the end of the run. */
export function failsNow(found: Fault, scope: FaultScope = currentFaultScope()): boolean {
  if (isLifted({ fault: found, scope })) return false;
  if (currentRun().isStrict) return true;

  postpone({ fault: found, scope });
  warn(describeFault(found), found.id);
  return false;
}

function postpone(found: FoundFault): void {
  getLog().postponed.set(`${found.scope.host} ${describeFault(found.fault)}`, found);
}

/** For a fault in the project's code or vars. @throws BadInput, unless it is lifted or faults are being collected */
export function reportFault(found: Fault): void {
  const scope = currentFaultScope();
  const log = getLog();
  // While the playbook is imported, and in a command that runs none, the project's settings are not known.
  const isBeforeRun = currentRun().settings === undefined && scopes.getStore() === undefined;
  if (!log.isCollecting && !isBeforeRun) {
    if (!failsNow(found)) return;
    // A role's `catch` is meant for the failures of its host, and must not hide this one.
    postpone({ fault: found, scope });
    throw badInput(withNoteId(found.message, found.id), toDetails(found));
  }

  const text = describeFault(found);
  if (isLifted({ fault: found, scope }) || log.collected.has(text)) return;
  log.collected.set(text, { fault: found, scope });
  if (!log.isCollecting) warn(text, found.id);
}

/** For a fault that the host's state shows before the change. Returns the error, unless the fault is lifted. */
export const refuseFault = (found: Fault): KonvergeError | undefined =>
  failsNow(found) ? refused(withNoteId(found.message, found.id), toDetails(found)) : undefined;

export const toDetails = ({
  id,
  fix = 'correct it',
  at,
}: Fault): { id: string; fix: string; place?: ErrorLocation } => ({
  id,
  fix,
  ...omitUndefined({ place: at === undefined ? undefined : { at } }),
});

/** Leaves the faults of `reportFault` to the caller of `takeFaults`, which reports them together. */
export function collectFaults(): void {
  getLog().isCollecting = true;
}

/** Outside a run, these are the faults that the program has made while it was imported. They concern each of its runs. */
export const listCollectedFaults = (): readonly FoundFault[] => [...getLog().collected.values()];

/** Collects the faults that were found before this run was created. */
export function addFaults(faults: readonly FoundFault[]): void {
  for (const found of faults) getLog().collected.set(describeFault(found.fault), found);
}

/** Returns the distinct faults since the last call, and stops collecting. */
export function takeFaults(): readonly FoundFault[] {
  const log = getLog();
  const found = [...log.collected.values()];
  log.collected.clear();
  log.isCollecting = false;
  return found;
}

/** One without a host concerns every host of the run. */
export const listPostponedFaults = (): readonly FoundFault[] => [...getLog().postponed.values()];

export const clearPostponedFaults = (): void => getLog().postponed.clear();
