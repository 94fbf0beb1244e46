// Asks the installed Ansible for the values of vars.

import { z } from 'zod';
import type { Diagnostic } from '../../core/errors.ts';
import { getOwn } from '../../core/objects.ts';
import { type LeafTree, mapLeaves, type Origin, toVarTree, type VarTree } from '../../inventory/tree.ts';
import { connectionVarNames, isConnectionVar } from '../connection-vars.ts';
import type { RunInput } from '../context.ts';
import { needsPlayFix } from '../evaluate-vars.ts';
import { playOnlyNames, taskOnlyNames } from '../jinja/errors.ts';
import { type EvaluationSources, listVars, refuseSopsValue } from '../jinja-vars.ts';
import type { Vars } from '../parsed-inventory.ts';
import type { Reading } from '../reading.ts';
import { findTaskVar } from '../special-vars.ts';
import type { Layer } from '../vars-files.ts';
import { type AnsibleProcess, type Reply, summarize } from './process.ts';
import { mayBeSecret, openReferences } from './references.ts';
import { preferOwn, protect, toYaml } from './values.ts';

export type Answers = NonNullable<RunInput['answers']>;

export interface Question {
  readonly host: string;
  readonly names: readonly string[];
  /** What konverge has evaluated itself. */
  readonly own: Vars;
  /** The names whose values are known not to be secrets. */
  readonly plain?: readonly string[];
}

const answerSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('value'), value: z.unknown() }),
  z.object({ type: z.literal('unset') }),
  z.object({ type: z.literal('needsLookup') }),
  z.object({ type: z.literal('error'), message: z.string() }),
  z.object({ type: z.literal('needsPlay'), name: z.string() }),
  z.object({ type: z.literal('needsFacts'), name: z.string(), hosts: z.array(z.string()) }),
]);

type Answer = z.infer<typeof answerSchema>;

export const unknownValue = (origin: Origin, problem: Diagnostic): LeafTree => ({
  kind: 'leaf',
  origin,
  value: undefined,
  problem,
});

interface AskOptions {
  readonly overrides: RunInput['overrides'];
  readonly facts?: object;
  /** The hosts for which lookups may run. Default: all. */
  readonly lookupHosts?: readonly string[] | undefined;
}

export async function askForValues(
  questions: readonly Question[],
  { inventory: { sources, file }, source }: Reading,
  ansible: AnsibleProcess,
  { overrides, facts = {}, lookupHosts }: AskOptions,
): Promise<Reply<Answers>> {
  const reply = await ansible.ask(
    { ...buildRequest(questions, sources), facts, lookupHosts },
    z.record(z.string(), z.record(z.string(), answerSchema)),
  );
  if ('failure' in reply) return reply;
  const answers = Object.values(reply.result).flatMap((byName) => Object.values(byName));
  // The message of a lookup may quote its arguments.
  if (answers.some(({ type }) => type === 'error')) source.maskVaults?.(sources.context.overrides);
  const readHost = ({ host, own, plain }: Question): ReadonlyMap<string, VarTree | undefined> => {
    const layers = sources.vars.listLayers(host).map((layer) => new Map(layer));
    const referencesOf = openReferences(host, sources, overrides);
    return new Map(
      Object.entries(getOwn(reply.result, host) ?? {}).map(([name, answer]) => {
        const ownTree = own.get(name);
        const tree = toTree(answer, name, ownTree?.origin ?? { file });
        const stored = layers.flatMap((layer) => layer.get(name) ?? []);
        const references = referencesOf(name);
        const inputs = mayBeSecret(references) ? [] : references.leaves;
        const marked =
          tree && (plain?.includes(name) === true ? tree : protect(name, tree, sources.inventory, stored, inputs));
        return [name, marked && asEvaluated(preferOwn(marked, ownTree))];
      }),
    );
  };
  return { result: new Map(questions.map((question) => [question.host, readHost(question)])) };
}

/** Many hosts have the same layers, so each is sent once. */
function buildRequest(questions: readonly Question[], sources: EvaluationSources): object {
  const layers = new Map<string, number>();
  const add = (layer: Layer): number => layers.getOrInsertComputed(toYaml(layer), () => layers.size);
  const hosts = questions.map(({ host, names }) => [
    host,
    { names, defaults: add(listDefaults(host, sources)), plays: (sources.playLayers?.(host) ?? []).map(add) },
  ]);
  return {
    type: 'values',
    hosts: Object.fromEntries(hosts),
    layers: [...layers.keys()],
    playOnly: playOnlyNames.source,
    taskOnly: taskOnlyNames.source,
    settings: [...connectionVarNames, 'ansible_python_interpreter'],
  };
}

/** Returns the vars that a task has if nothing sets them. */
function listDefaults(host: string, sources: EvaluationSources): Layer {
  const vars = listVars(host, sources, true);
  const settings = [...connectionVarNames].flatMap((name) => {
    const tree = vars.has(name) ? undefined : findTaskVar(name, host, vars, sources.context.config);
    return tree === undefined ? [] : [[name, tree] as const];
  });
  return [...(sources.schemaDefaults?.(host) ?? []), ...settings];
}

function toTree(answer: Answer, name: string, origin: Origin): VarTree | undefined {
  if (answer.type === 'unset') return undefined;
  if (answer.type === 'value') return mapLeaves(toVarTree(answer.value, origin), refuseSopsValue);
  if (answer.type === 'error')
    return unknownValue(origin, {
      message: `cannot be evaluated by Ansible: ${summarize(answer.message)}`,
      fix: 'correct the expression, or what it reads; the vars of roles and loops are not available here',
    });
  if (answer.type === 'needsLookup') {
    const problem = { message: 'uses a lookup, which a listing does not run', fix: 'run --validate instead' };
    // A listing connects to no host.
    return isConnectionVar(name) ? undefined : { ...unknownValue(origin, problem), unknown: 'pending' };
  }
  // Gathering facts needs the connection vars.
  if (answer.type === 'needsFacts' && !isConnectionVar(name)) {
    const message = `needs the fact ${answer.name}, which has not been gathered`;
    const fix = 'include that host in the run, or read its var in the playbook and pass it to the role';
    return { ...unknownValue(origin, { message, fix }), unknown: 'pending', factsOf: answer.hosts };
  }
  return unknownValue(origin, {
    message: `cannot be evaluated: ${answer.name} is known only while a play runs`,
    fix: needsPlayFix,
  });
}

/** A result is never evaluated again. */
const asEvaluated = (tree: VarTree): VarTree =>
  mapLeaves(tree, ({ unquoted: _unquoted, ...leaf }) => ({ ...leaf, unsafe: true }));

/** Adds to the problem of each var why Ansible has not resolved it. */
export function refuseQuestions(questions: readonly Question[], failure: Diagnostic): Answers {
  const explain = ({ origin, problem, ...leaf }: LeafTree): LeafTree =>
    problem === undefined
      ? { ...leaf, origin }
      : unknownValue(origin, {
          message: `${problem.message}, and ${failure.message}`,
          fix: failure.fix,
        });
  return new Map(
    questions.map(({ host, names, own }) => [
      host,
      new Map(
        [...own]
          .filter(([name]) => names.includes(name))
          .map(([name, tree]) => [name, asEvaluated(mapLeaves(tree, explain))]),
      ),
    ]),
  );
}
