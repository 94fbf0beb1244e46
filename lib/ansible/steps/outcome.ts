// Collects what happens in one ansible-playbook, and decides what that means for each host.

import { commandFailed, type KonvergeError } from '../../core/errors.ts';
import type { TaskEvent } from './events.ts';
import { toTaskError } from './failures.ts';
import type { ProgramResult } from './program.ts';

export interface Progress {
  readonly changedHosts: Set<string>;
  readonly taskErrors: Map<string, KonvergeError[]>;
  /** The errors of konverge's own connections and prompts. */
  readonly relayErrors: KonvergeError[];
  /** The hosts that have started a task in the latest play, or batch of its `serial`. */
  readonly batchHosts: Set<string>;
}

export type Outcome = Progress & ProgramResult;

export const createProgress = (): Progress => ({
  changedHosts: new Set(),
  taskErrors: new Map(),
  relayErrors: [],
  batchHosts: new Set(),
});

export function recordTask({ changedHosts, taskErrors, relayErrors, batchHosts }: Progress, event: TaskEvent): void {
  const { host, status } = event;
  batchHosts.add(host);
  if (event.changed) changedHosts.add(host);
  if (status !== 'failed' && status !== 'unreachable') return;
  const error = toTaskError(event);
  // konverge's own error has the fix.
  const cause = relayErrors.findLast(({ message }) => error.message.includes(message));
  taskErrors.getOrInsertComputed(host, () => []).push(cause?.at(error.details.place ?? {}) ?? error);
}

/** Returns the error that has ended the host's run, if any. */
export function findFailure(outcome: Outcome, host: string): KonvergeError | undefined {
  const { failedHosts, taskErrors, relayErrors, stderr } = outcome;
  const interruption = relayErrors.find(({ code }) => code === 'Interrupted');
  if (interruption !== undefined) return interruption;
  if (failedHosts === undefined) return commandFailed('ansible-playbook failed', { said: stderr.trim() });
  if (!failedHosts.includes(host)) return undefined;
  return (
    taskErrors.get(host)?.at(-1) ??
    commandFailed('Ansible stopped this host after a failure on another one', { fix: 'correct that failure' })
  );
}

/** Ansible starts no further play once all hosts of a batch have failed. */
export const hasEndedEarly = ({ batchHosts, failedHosts = [] }: Outcome): boolean =>
  batchHosts.size > 0 && [...batchHosts].every((host) => failedHosts.includes(host));
