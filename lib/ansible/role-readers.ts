// Evaluates the option `roleVars` of `fromAnsible`. As in Ansible, a role has its own defaults, and its vars matter only
// on the hosts that run it.

import type { ZodObject } from 'zod';
import { memoize, memoizeWeakly } from '../core/memoize.ts';
import { type MapTree, mapLeaves, someLeaf, type VarTree } from '../inventory/tree.ts';
import type { InventorySource } from '../inventory/types.ts';
import { createEvaluator, hasSameValue } from './evaluate-vars.ts';
import { selectByName } from './ignored-vars.ts';
import { type EvaluationSources, listVars, maskVaultString } from './jinja-vars.ts';
import { openReferences } from './resolver/references.ts';
import { defaultsOf } from './role-schemas.ts';
import { asAnsibleValue } from './yaml-scalars.ts';

type RoleVarReaders = Required<Pick<InventorySource, 'readRoleVars' | 'listRoleVars' | 'listRoleVarNames'>>;

export function createRoleVarReaders(sources: EvaluationSources, file: string): RoleVarReaders {
  const {
    inventory: { notes },
    roleSchemas = () => [],
  } = sources;
  const getEvaluator = memoize((overrides: MapTree | undefined) =>
    memoizeWeakly((schema: ZodObject) => createEvaluator(sources, overrides, (name) => defaultsOf(schema).get(name))),
  );
  const readRoleVars: RoleVarReaders['readRoleVars'] = (host, schema, overrides) => {
    const evaluate = getEvaluator(overrides)(schema);
    const checkAnswer = createAnswerCheck(host, schema, sources, overrides);
    const entries = selectByName(listVars(host, sources, true, overrides), schema, () => false).map(([name, tree]) => {
      const value = evaluate(asAnsibleValue(tree, [name], { schema, notes }), host);
      return [name, checkAnswer(name, mapLeaves(value, maskVaultString))] as const;
    });
    return { kind: 'map', origin: { file }, entries: new Map(entries) };
  };
  return {
    readRoleVars,
    listRoleVars(host, overrides) {
      const entries = roleSchemas(host).flatMap((schema) => [...readRoleVars(host, schema, overrides).entries]);
      // A var needs Ansible if it does so for any role.
      const unsupported = entries.filter(([, tree]) => someLeaf(tree, (leaf) => leaf.needsAnsible === true));
      return new Map([...entries, ...unsupported]);
    },
    listRoleVarNames: (host) => roleSchemas(host).flatMap(({ shape }) => Object.keys(shape)),
  };
}

/** Ansible resolves a var once per host. Its answer does not hold for a role that has other defaults than it was given. */
function createAnswerCheck(
  host: string,
  schema: ZodObject,
  sources: EvaluationSources,
  overrides: MapTree | undefined,
): (name: string, value: VarTree) => VarTree {
  const { answers, ...context } = sources.context;
  const answered = answers?.get(host);
  if (answered === undefined) return (_name, value) => value;
  const vars = listVars(host, sources, true, overrides);
  const referencesOf = openReferences(host, { ...sources, context }, overrides);
  const differs = (word: string): boolean =>
    !vars.has(word) && !hasSameValue(defaultsOf(schema).get(word), sources.schemaDefaults?.(host).get(word));
  return (name, value) => {
    const words = [...referencesOf(name).words];
    const other = words
      .filter((word) => answered.has(word))
      .flatMap((word) => [...referencesOf(word).words])
      .find(differs);
    if (other === undefined) return value;
    const message = `is resolved by Ansible and uses ${other}, which does not have one default in all roles of this host`;
    return {
      kind: 'leaf',
      origin: value.origin,
      value: undefined,
      problem: { message, fix: `set ${other} in the inventory` },
    };
  };
}
