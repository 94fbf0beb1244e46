// Completes the vars that need facts. The caller gathers those, because only it can connect to hosts.

import type { Diagnostic } from '../../core/errors.ts';
import type { LocatedNote } from '../../inventory/problems.ts';
import type { LeafTree, MapTree, VarTree } from '../../inventory/tree.ts';
import type { FactsGatherer } from '../../inventory/types.ts';
import { stateOf } from '../../inventory/unknown-vars.ts';
import type { Reading } from '../reading.ts';
import { type Answers, askForValues, type Question, unknownValue } from './answers.ts';
import type { FactsPlay } from './fact-plays.ts';
import type { AnsibleProcess } from './process.ts';
import { findUserFact, mayBeSecret, openReferences } from './references.ts';

export interface FactSources {
  /** The reading that Ansible was first asked about. */
  readonly reading: Reading;
  readonly playOf: (host: string) => FactsPlay;
  readonly ownValuesOf: (host: string) => Question['own'];
  readonly openAnsible: () => AnsibleProcess;
  readonly hasVarsPlugins: boolean;
  readonly overrides: MapTree | undefined;
}

/** The facts of each host that was asked for, or why it has none. */
export type Gathered = Awaited<ReturnType<FactsGatherer>>;

export interface Progress {
  readonly answers: Answers;
  readonly gathered: Gathered;
}

type PendingVar = { readonly host: string; readonly name: string; readonly leaf: LeafTree };

export const listPending = (answers: Answers, hosts: Iterable<string> = answers.keys()): readonly PendingVar[] =>
  [...hosts].flatMap((host) =>
    [...(answers.get(host) ?? [])].flatMap(([name, leaf]) =>
      leaf?.kind === 'leaf' && stateOf(leaf) === 'pending' ? [{ host, name, leaf }] : [],
    ),
  );

/** Evaluates the pending vars of `hosts`. With the facts of one host, a var may turn out to need those of another. */
export async function resolvePending(
  progress: Progress,
  hosts: readonly string[],
  gather: FactsGatherer,
  sources: FactSources,
): Promise<Progress> {
  const pending = listPending(progress.answers, hosts);
  if (pending.length === 0) return progress;
  const needed = new Set(pending.flatMap(({ leaf }) => leaf.factsOf ?? []));
  const missing = [...needed].filter((host) => !progress.gathered.has(host));
  const added = await gather(new Map(missing.map((host) => [host, sources.playOf(host).keywords])));
  const gathered = new Map([...progress.gathered, ...added]);
  const answers = new Map([...progress.answers].map(([host, vars]) => [host, new Map(vars)]));
  const questions = new Map<string, string[]>();
  for (const { host, name, leaf } of pending) {
    const failure = findFailure(leaf, gathered);
    if (failure === undefined) questions.set(host, [...(questions.get(host) ?? []), name]);
    else answers.get(host)?.set(name, { ...unknownValue(leaf.origin, failure), unknown: 'unavailable' });
  }
  for (const [host, vars] of await evaluate(questions, gathered, sources))
    for (const [name, tree] of vars) answers.get(host)?.set(name, deferProblem(tree));
  return resolvePending({ answers, gathered }, hosts, gather, sources);
}

function findFailure({ factsOf = [] }: LeafTree, gathered: Gathered): Diagnostic | undefined {
  for (const host of factsOf) {
    const result = gathered.get(host);
    if (typeof result === 'object')
      return { ...result, message: `needs the facts of ${host}, which could not be gathered: ${result.message}` };
  }
  return undefined;
}

/** As in Ansible, a host that lacks a fact fails only if a role uses the var there. */
const deferProblem = (tree: VarTree | undefined): VarTree | undefined =>
  tree?.kind === 'leaf' && tree.problem !== undefined ? { unknown: 'invalid', ...tree } : tree;

async function evaluate(
  names: ReadonlyMap<string, readonly string[]>,
  gathered: Gathered,
  { reading, ownValuesOf, openAnsible, hasVarsPlugins, overrides }: FactSources,
): Promise<Answers> {
  if (names.size === 0) return new Map();
  const questions = [...names].map(([host, asked]) => {
    const referencesOf = openReferences(host, reading.inventory.sources, overrides);
    const plain = hasVarsPlugins ? [] : asked.filter((name) => !mayBeSecret(referencesOf(name)));
    return { host, names: asked, own: ownValuesOf(host), plain };
  });
  const facts = Object.fromEntries([...gathered].filter(([, result]) => typeof result === 'string'));
  const ansible = openAnsible();
  const reply = await askForValues(questions, reading, ansible, { facts, overrides }).finally(() => ansible.close());
  if ('result' in reply) return reply.result;
  const { message, fix } = reply.failure;
  const problem = { message: `cannot be evaluated, because ${message}`, fix };
  const origin = { file: reading.inventory.file };
  return new Map(
    [...names].map(([host, own]) => [host, new Map(own.map((name) => [name, unknownValue(origin, problem)]))]),
  );
}

/** Reports the vars that depend on the user who gathers the facts, if Ansible's plays may use another one. */
export function findAmbiguousUsers(
  answers: Answers,
  { reading, playOf, overrides }: FactSources,
): readonly LocatedNote[] {
  return [...answers.keys()].flatMap((host) => {
    const pending = listPending(answers, [host]);
    const referencesOf = openReferences(host, reading.inventory.sources, overrides);
    return pending.flatMap(({ name, leaf: { origin, factsOf = [] } }) => {
      const fact = findUserFact(referencesOf(name));
      if (fact === undefined || factsOf.every((other) => playOf(other).isUserKnown)) return [];
      const message = `uses the fact ${fact}, which depends on the become, remote_user and environment of a play, so konverge's roles may get another value than Ansible's`;
      const fix = 'pass fromAnsible a playbook whose plays agree on these, or set the var without that fact';
      return [{ origin, path: [name], host, message, fix, isFault: true } as const];
    });
  });
}
