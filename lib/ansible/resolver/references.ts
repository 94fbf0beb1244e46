// Tells from the text of a var's expressions what its value may depend on.

import { isSecret } from '../../core/secret.ts';
import {
  isSensitive,
  type LeafTree,
  listChildren,
  type MapTree,
  untaggedText,
  type VarTree,
} from '../../inventory/tree.ts';
import { isPasswordVar } from '../connection-vars.ts';
import { hasJinja } from '../jinja/data.ts';
import { type EvaluationSources, listVars } from '../jinja-vars.ts';

export interface References {
  /** Every word in the expressions of the var, and of the vars that those words name. */
  readonly words: ReadonlySet<string>;
  readonly leaves: readonly LeafTree[];
}

export function openReferences(
  host: string,
  sources: EvaluationSources,
  overrides: MapTree | undefined,
): (name: string) => References {
  const vars = listVars(host, sources, true, overrides);
  const defaults = sources.schemaDefaults?.(host);
  return (name) => {
    const words = new Set([name]);
    const leaves: LeafTree[] = [];
    // The loop also visits the words that it adds.
    for (const word of words)
      for (const leaf of listLeaves(vars.get(word) ?? defaults?.get(word))) {
        leaves.push(leaf);
        const text = untaggedText(leaf) ?? '';
        if (hasJinja(text)) for (const [found] of text.matchAll(/\w+/g)) words.add(found);
      }
    return { words, leaves };
  };
}

function listLeaves(tree: VarTree | undefined): readonly LeafTree[] {
  if (tree === undefined) return [];
  return tree.kind === 'leaf' ? [tree] : listChildren(tree).flatMap(([, child]) => listLeaves(child));
}

/** With these, an expression reads values that its words do not name. */
const indirectReads = ['lookup', 'query', 'q', 'vars', 'hostvars'];

export const mayBeSecret = ({ words, leaves }: References): boolean =>
  indirectReads.some((word) => words.has(word)) ||
  [...words].some(isPasswordVar) ||
  leaves.some(
    (leaf) => isSensitive(leaf) || isSecret(leaf.value) || leaf.ciphertext !== undefined || leaf.problem !== undefined,
  );

const userFact = /^(?:env|user_(?:id|uid|gid|gecos|dir|shell)|(?:real|effective)_(?:user|group)_id)$/;

/** Returns a fact that describes the user who has gathered it, if the var may use one. */
export const findUserFact = ({ words }: References): string | undefined =>
  [...words]
    .flatMap((word) => /^ansible_(\w+)$/.exec(word)?.[1] ?? (words.has('ansible_facts') ? word : []))
    .find((fact) => userFact.test(fact));
