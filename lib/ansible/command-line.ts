// Gives the vars of `-e` the values that they have for konverge's roles.

import { refuseVault } from '../inventory/decryption.ts';
import { isValidAt, keysAt } from '../inventory/schema-paths.ts';
import {
  isSensitive,
  type LeafTree,
  type MapTree,
  mapLeaves,
  someLeaf,
  toPlainValue,
  untaggedText,
  type VarTree,
} from '../inventory/tree.ts';
import type { CommandLineRules } from '../inventory/types.ts';
import { stateOf } from '../inventory/unknown-vars.ts';
import { isConnectionVar } from './connection-vars.ts';
import { type Evaluator, hasSameValue } from './evaluate-vars.ts';
import { hasExpression } from './jinja.ts';
import { decryptLeaf, type EvaluationSources, maskVaultString } from './jinja-vars.ts';
import { asAnsibleValue } from './yaml-scalars.ts';

export const hasJinjaText = (tree: VarTree): boolean =>
  someLeaf(tree, (leaf) => hasExpression(untaggedText(leaf) ?? ''));

export function createCommandLineRules(
  { inventory: { notes }, context, playbookFolder }: EvaluationSources,
  schema: unknown,
  getEvaluator: (overrides: MapTree | undefined) => Evaluator,
): CommandLineRules {
  const isRepository = playbookFolder !== undefined;
  /** A value that is valid by konverge's rules of YAML keeps them. */
  const readScalars = (name: string, tree: VarTree): VarTree => {
    const theirs = asAnsibleValue(tree, [name], { schema, notes: [] });
    if (hasSameValue(tree, theirs)) return tree;
    if (someLeaf(tree, ({ vault }) => vault === true) || !isValidAt(schema, [name], toPlainValue(tree))) return theirs;
    const message =
      "has an unquoted value or key, such as yes or 0644, that Ansible and konverge's roles read differently";
    const fix = 'quote it, or write true, false or a decimal number';
    notes.push({ origin: tree.origin, path: [name], message, fix, isFault: true });
    return tree;
  };
  /** Text that is no valid expression for Ansible either may be meant for another program. */
  const keepText = (name: string, leaf: LeafTree, result: VarTree): VarTree => {
    if (result.kind !== 'leaf' || result.problem === undefined || result.needsAnsible || isSensitive(leaf))
      return result;
    const { message, fix } = result.problem;
    notes.push({
      origin: leaf.origin,
      path: [name],
      message: `is used as text, because it ${message}`,
      fix,
      isFault: true,
    });
    return leaf;
  };
  /** A lookup is certainly meant for Ansible, and its text could become a password. */
  const keepUnresolvedText = (name: string, tree: VarTree, answer: VarTree): VarTree => {
    const hasLookup = someLeaf(tree, (leaf) => /\b(?:lookup|query|q)\s*\(/.test(untaggedText(leaf) ?? ''));
    return tree.kind === 'leaf' && !hasLookup && stateOf(answer) === undefined ? keepText(name, tree, answer) : answer;
  };
  const evaluateVar = (name: string, tree: VarTree, host: string, evaluate: Evaluator): VarTree => {
    const answer = context.answers?.get(host)?.get(name);
    if (answer !== undefined) return keepUnresolvedText(name, tree, answer);
    return mapLeaves(isRepository ? readScalars(name, tree) : tree, (leaf) =>
      isRepository && hasJinjaText(leaf) ? keepText(name, leaf, evaluate(leaf, host)) : decryptLeaf(leaf, context),
    );
  };
  return {
    decryptVault: context.decryptVault ?? refuseVault,
    isDeclared: (name) => keysAt(schema, [])?.includes(name) ?? !isConnectionVar(name),
    isConnectionVar,
    evaluate(own, host, overrides) {
      if (own.entries.size === 0) return own;
      const entries = [...own.entries].map(
        ([name, tree]) =>
          [name, mapLeaves(evaluateVar(name, tree, host, getEvaluator(overrides)), maskVaultString)] as const,
      );
      const result = { ...own, entries: new Map(entries) };
      return hasSameValue(own, result) && !someLeaf(result, ({ problem }) => problem !== undefined) ? own : result;
    },
  };
}
