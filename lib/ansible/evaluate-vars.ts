import { type Diagnostic, KonvergeError } from '../core/errors.ts';
import { isSecret, reveal, secret } from '../core/secret.ts';
import {
  formatOrigin,
  isSensitive,
  type LeafTree,
  type MapTree,
  mapLeaves,
  toVarTree,
  untaggedText,
  type VarTree,
} from '../inventory/tree.ts';
import { hasJinja, JinjaText } from './jinja/data.ts';
import { evaluateVar } from './jinja/index.ts';
import { hasExpression } from './jinja.ts';
import { createJinjaVars, decryptLeaf, type EvaluationSources } from './jinja-vars.ts';

/** Decrypts and evaluates a value for a host. A leaf for which that fails gets a `problem` and no value. */
export type Evaluator = (tree: VarTree, host: string) => VarTree;

const removedComment: Diagnostic = {
  message: 'the value has a Jinja comment, which is removed as in Ansible',
  fix: 'write it as a comment of the file; if the braces are text, write !unsafe before the value',
};
const keptComment: Diagnostic = {
  message: 'the value is used as it is written, but Ansible would remove a Jinja comment from it',
  fix: 'remove the comment; if the braces are text, write !unsafe before the value',
};

export function createEvaluator(sources: EvaluationSources, overrides?: MapTree): Evaluator {
  const { inventory, playbookFolder, context } = sources;
  const isRepository = playbookFolder !== undefined;
  const openVars = createJinjaVars(sources, overrides);
  const hasComment = (text: string, { origin }: LeafTree): boolean => {
    // `{#` without its end, as in a shell script, is text.
    if (!text.includes('{#') || !text.includes('#}')) return false;
    // People write a comment as `{# text #}`. Without the space, the characters are more likely part of a password.
    const isComment = isRepository || /\{#-?\s/.test(text);
    if (!isRepository) inventory.notes.push({ origin, path: [], ...(isComment ? removedComment : keptComment) });
    return isComment;
  };
  return (tree, host) =>
    mapLeaves(tree, (leaf) => {
      const text = untaggedText(leaf) ?? '';
      if (!hasExpression(text) && !hasComment(text, leaf)) return decryptLeaf(leaf, context);
      const sensitive = isSensitive(leaf) ? [leaf] : [];
      const { forTask, files } = openVars((used) => sensitive.push(used));
      const expression = new JinjaText(text, formatOrigin(leaf.origin), files);
      return evaluateLeaf(leaf, () => evaluateVar(expression, forTask(host), context.rules ?? '2.17'), sensitive);
    });
}

/** `evaluate` adds to `sensitive` the values that must not be shown. */
function evaluateLeaf({ origin }: LeafTree, evaluate: () => unknown, sensitive: readonly LeafTree[]): VarTree {
  const place = formatOrigin(origin);
  try {
    const result = toVarTree(evaluate(), origin);
    const source =
      sensitive.find((leaf) => leaf.encrypted === 'value') ??
      sensitive.find((leaf) => leaf.encrypted !== undefined) ??
      sensitive[0];
    return mapLeaves(result, (leaf) => protectResult(leaf, source));
  } catch (error) {
    if (!(error instanceof KonvergeError)) throw error;
    // The error may quote the text, which may be a password that happens to contain braces.
    const isHidden = sensitive.some((leaf) => hasJinja(untaggedText(leaf) ?? ''));
    const reason = isHidden ? 'it uses Jinja from an encrypted file' : error.message.replace(`${place}: `, '');
    const fix = `${error.details.fix}; if the braces are text, write !unsafe before it`;
    return { kind: 'leaf', origin, value: undefined, problem: { message: `cannot be evaluated: ${reason}`, fix } };
  }
}

/** Gives a result the protection of the most sensitive value that it was computed from. */
function protectResult(leaf: LeafTree, source: LeafTree | undefined): VarTree {
  if (source === undefined && !isSecret(leaf.value)) return leaf;
  const value = isSecret(leaf.value) ? reveal(leaf.value) : leaf.value;
  const mark = (marks: Partial<LeafTree>): VarTree =>
    mapLeaves(toVarTree(value, leaf.origin), (part) => ({ ...part, ...marks }));
  if (source?.encrypted === undefined) return mark({ env: source?.env ?? 'lookup' });
  const vault = source.vault && { vault: source.vault };
  const isSecretString = source.encrypted === 'value' && isSecret(leaf.value) && typeof value === 'string';
  return mark(
    isSecretString ? { ...vault, encrypted: 'value', value: secret(value) } : { ...vault, encrypted: 'file' },
  );
}
