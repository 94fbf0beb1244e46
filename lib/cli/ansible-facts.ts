// Validates a run whose vars need Ansible's facts: first without them, and again once they are gathered.

import { asKonvergeError, badInput, type Diagnostic, KonvergeError } from '../core/errors.ts';
import { groupBy } from '../core/objects.ts';
import { createHostPool } from '../engine/host-pool.ts';
import type { LoadedInventory } from '../inventory/index.ts';
import { abbreviateNames, getValidationState } from '../inventory/problems.ts';
import type { FactsGatherer, HostView } from '../inventory/types.ts';
import { findUnknownState, takePendingReads } from '../inventory/unknown-vars.ts';
import type { Play } from '../play/play.ts';
import type { Step } from '../play/role.ts';
import { printToStderr } from '../report/index.ts';
import { collectCredentials, type Prompter, rememberAnswers } from './credentials.ts';
import type { Flags } from './flags.ts';
import type { Hooks } from './hooks.ts';
import { printInventoryNotes, readVarsArguments, resolveLimit } from './inventory.ts';

interface Selected {
  readonly runnable: readonly { readonly hosts: readonly HostView[] }[];
}

export interface Validation<G extends string, V, S extends Selected> {
  readonly inventory: LoadedInventory<G, V>;
  /** An error if the playbook itself reads a pending or encrypted var, so that its plays are not known yet. */
  readonly selected: S | KonvergeError;
  /** The hosts of which a pending var was read. */
  readonly readHosts: readonly string[];
}

type Validate<G extends string, V, S> = (inventory: LoadedInventory<G, V>) => Promise<S>;

export async function validateKnownVars<G extends string, V, S extends Selected>(
  inventory: LoadedInventory<G, V>,
  validate: Validate<G, V, S>,
): Promise<Validation<G, V, S>> {
  const selected = await validate(inventory).catch((error: unknown) => {
    const state = findUnknownState(error);
    return state === 'pending' || state === 'encrypted' ? asKonvergeError(error) : Promise.reject(error);
  });
  return { inventory, selected, readHosts: takePendingReads() };
}

/** A step whose `when` reads an unknown var stays in the play. Preparing it then throws for that host alone. */
export const deferConditions = <V>(play: Play<V>): Play<V> => ({ ...play, steps: play.steps.map(deferCondition) });

const deferCondition = <V>(step: Step<V>): Step<V> => ({
  ...step,
  isFor(host) {
    try {
      return step.isFor(host);
    } catch (error) {
      if (findUnknownState(error) === undefined) throw error;
      return true;
    }
  },
  prepare(host, ...rest) {
    step.isFor(host);
    return step.prepare(host, ...rest);
  },
});

const listTargets = (selected: Selected | KonvergeError): readonly string[] =>
  selected instanceof KonvergeError ? [] : selected.runnable.flatMap(({ hosts }) => hosts.map(({ name }) => name));

const listPendingHosts = ({
  inventory,
  selected,
  readHosts,
}: Validation<string, unknown, Selected>): readonly string[] =>
  [...new Set([...listTargets(selected), ...readHosts])].filter((host) => inventory.facts?.pending.has(host));

/** Says what a command that contacts no host has left out. Returns undefined if that is nothing. */
export function describeUnchecked(validation: Validation<string, unknown, Selected>): string | undefined {
  const hosts = listPendingHosts(validation);
  if (hosts.length === 0) return undefined;
  const names = [...new Set(hosts.flatMap((host) => validation.inventory.facts?.pending.get(host) ?? []))];
  const readers = validation.selected instanceof KonvergeError ? 'the playbook, which reads' : 'the code that reads';
  return `not checked without the facts of the hosts: the vars ${abbreviateNames(names)} (${abbreviateNames(hosts)}), and ${readers} them; --check gathers the facts`;
}

/** What the stages of a run share, so that facts are gathered and passwords are asked for once. */
export interface FactsSession {
  readonly flags: Flags;
  readonly hooks: Hooks;
  readonly limit: string | undefined;
  readonly prompter: () => Prompter;
  readonly gathered: Map<string, string | Diagnostic>;
}

export const createFactsSession = (flags: Flags, hooks: Hooks, limit: string | undefined): FactsSession => ({
  flags,
  hooks,
  limit,
  prompter: rememberAnswers(),
  gathered: new Map(),
});

/** Contacts hosts only if a pending var belongs to a host of the run, or was read. @throws BadInput */
export async function validateWithFacts<G extends string, V, S extends Selected>(
  first: Validation<G, V, S>,
  validate: Validate<G, V, S>,
  session: FactsSession,
): Promise<{ readonly inventory: LoadedInventory<G, V>; readonly selected: S }> {
  const readHosts = new Set<string>();
  for (let validation = first; ;) {
    const { inventory, selected } = validation;
    const hosts = listPendingHosts(validation);
    if (inventory.facts === undefined || hosts.length === 0) {
      if (selected instanceof KonvergeError) throw selected;
      return { inventory, selected };
    }
    const targets = new Set(listTargets(selected));
    for (const host of validation.readHosts) if (!targets.has(host)) readHosts.add(host);
    getValidationState().hasContactedHosts = true;
    validation = await inventory.facts
      .resolve([...new Set([...hosts, ...listSiblings(readHosts, inventory)])], createGatherer(inventory, session))
      .then((next) => validateKnownVars(next, validate));
    printInventoryNotes(validation.inventory.notes.filter((note) => !inventory.notes.includes(note)));
  }
}

/** A loop over a group stops at each host in turn. Two hosts with the same groups are therefore taken for such a loop. */
function listSiblings(readHosts: ReadonlySet<string>, { hosts }: LoadedInventory): readonly string[] {
  return [...groupBy(hosts, ({ groups }) => JSON.stringify(groups)).values()]
    .map((siblings) => siblings.map(({ name }) => name))
    .filter((names) => names.filter((name) => readHosts.has(name)).length > 1)
    .flat();
}

function createGatherer(inventory: LoadedInventory, session: FactsSession): FactsGatherer {
  const { flags, hooks, gathered } = session;
  return async (requested) => {
    const plays = new Map([...requested].filter(([host]) => !gathered.has(host)));
    if (plays.size === 0) return gathered;
    if (hooks.gatherAnsibleFacts === undefined)
      throw badInput('this program cannot gather the facts that the vars need', { fix: "use main of 'konverge'" });

    const { hosts, options } = await collectCredentials(
      inventory.hosts,
      new Set(plays.keys()),
      flags,
      session.prompter(),
    );
    printToStderr(`Ansible gathers the facts that the vars need: ${abbreviateNames([...plays.keys()])}`);

    const limit = resolveLimit(session.limit, inventory);
    const pool = createHostPool(hosts, { check: true, connection: options });
    const vars = await readVarsArguments(flags.vars);
    const invocation = { inventory, diff: false, selection: { tags: [], skipTags: [] }, vars, pool, ask: undefined };
    const job = { plays, invocation, forks: flags.forks, isSelected: (host: string) => limit?.has(host) ?? true };

    try {
      for (const [host, result] of await hooks.gatherAnsibleFacts(job)) gathered.set(host, result);
    } finally {
      await pool.close();
    }
    return gathered;
  };
}
