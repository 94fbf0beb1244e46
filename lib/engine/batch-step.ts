// A step that acts on all hosts of a batch together, as another program does.

import { fault, reportFault } from '../core/faults.ts';
import type { HostView } from '../inventory/types.ts';
import type { Play } from '../play/play.ts';
import type { PreparedStep } from '../play/role.ts';
import type { RunState } from './context.ts';
import type { Invocation } from './invocation.ts';

export type { AskOperator, Invocation, VarsArgument } from './invocation.ts';

/** The hosts wait for each other before `action`. Afterwards `run` is called for each, as for any role. */
export interface BatchStep extends PreparedStep {
  readonly action: BatchAction<unknown>;
}

export const isBatchStep = (step: PreparedStep): step is BatchStep => 'action' in step;

/** Whether the step is a program with plays of its own. */
export const hasOwnPlays = (step: PreparedStep): boolean => isBatchStep(step) && step.action.hasOwnPlays;

/** `stopped`: the program has ended early because of other hosts, and the run must end too. */
export type Completion = 'completed' | 'stopped';

export interface BatchAction<Result> {
  /** Such a program selects and batches its hosts. The engine does not connect to them, or call the step's `run`. */
  readonly hasOwnPlays: boolean;
  /** Reports faults before the first connection. */
  validate?(validation: Validation): Promise<void>;
  /** Returns those of `tags` that the program does not have either. Only a step that accepts any tag has this. */
  findUnknownTags?(tags: readonly string[], validation: Validation): Promise<readonly string[]>;
  /** Prepares one host, and returns what completes it. An error of either fails only that host. */
  join(
    run: RunState,
    host: string,
    role: string,
    invocation: Invocation,
  ): Promise<{ finish(result: Result): Promise<Completion> }>;
  /** Called once, also with `--check`. An error fails all members. */
  run(batch: Batch): Promise<Result>;
}

/** A run that has not contacted any host yet. */
export interface Validation extends Pick<Invocation, 'inventory' | 'selection' | 'vars'> {
  /** All plays of the playbook, including those that the tags do not select. */
  readonly plays: readonly Play[];
  /** The tags of `--tags` that no play or step has. */
  readonly foreignTags: readonly string[];
}

interface ValidatedPlay {
  readonly hosts: readonly HostView[];
  stepsOn(host: HostView): readonly { readonly prepared: PreparedStep }[];
}

/** Lets each step that will run check the command line once. */
export async function validateBatchSteps(plays: readonly ValidatedPlay[], validation: Validation): Promise<void> {
  const actions = new Set<BatchAction<unknown>>();
  for (const play of plays)
    for (const host of play.hosts)
      for (const { prepared } of play.stepsOn(host)) if (isBatchStep(prepared)) actions.add(prepared.action);
  for (const action of actions) await action.validate?.(validation);

  for (const tag of await findUnknownTags([...actions], validation)) {
    reportFault(
      fault('unknown-tag', {
        message: `--tags ${tag} selects nothing, because no step and no task of Ansible has that tag`,
        fix: 'correct the tag; --list-tags shows those of the steps, and ansible-playbook --list-tags those of a playbook',
      }),
    );
  }
}

async function findUnknownTags(
  actions: readonly BatchAction<unknown>[],
  validation: Validation,
): Promise<readonly string[]> {
  const askable = actions.filter((action) => action.findUnknownTags !== undefined);
  const steps = new Set(validation.plays.flatMap((play) => play.steps.filter(({ acceptsAnyTag }) => acceptsAnyTag)));
  // A tag may belong to a step that this run leaves out.
  if (askable.length < steps.size) return [];

  let tags = validation.foreignTags;
  for (const action of askable) if (tags.length > 0) tags = (await action.findUnknownTags?.(tags, validation)) ?? [];
  return tags;
}

export interface Batch {
  readonly run: RunState;
  /** Aborted when the action must stop at once. */
  readonly signal: AbortSignal;
  readonly invocation: Invocation;
  readonly role: string;
  /** The same object for each batch of a play. */
  readonly play: { readonly title: string };
  /** The tags of the play and the step, without the step's name. */
  readonly tags: readonly string[];
  /** All hosts of the play that have the step, including those that are in another batch, have failed or are done. */
  readonly hosts: readonly string[];
  /** How many hosts may run at once. */
  readonly forks: number;
  /** Each host with the step's vars for it. */
  readonly members: readonly { readonly host: HostView; readonly vars: unknown }[];
}
