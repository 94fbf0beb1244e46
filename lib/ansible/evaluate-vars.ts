import { isDeepStrictEqual } from 'node:util';
import { type Diagnostic, KonvergeError } from '../core/errors.ts';
import { omitUndefined, revealAll } from '../core/objects.ts';
import { isSecret, reveal, secret } from '../core/secret.ts';
import {
  formatOrigin,
  isSensitive,
  type LeafTree,
  type MapTree,
  mapLeaves,
  toPlainValue,
  toVarTree,
  untaggedText,
  type VarTree,
} from '../inventory/tree.ts';
import { hasJinja, JinjaText } from './jinja/data.ts';
import { JinjaError } from './jinja/errors.ts';
import { evaluateVar } from './jinja/index.ts';
import { hasExpression } from './jinja.ts';
import { createJinjaVars, decryptLeaf, type EvaluationSources, type Fallback } from './jinja-vars.ts';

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

export const needsPlayFix = "remove it from the schema, and compute it in the role, which has the host's facts";

/** `roleDefaults` replace the defaults of the host's schemas. As in Ansible, they apply in spite of a `default` filter. */
export function createEvaluator(sources: EvaluationSources, overrides?: MapTree, roleDefaults?: Fallback): Evaluator {
  const { inventory, playbookFolder, context } = sources;
  const isRepository = playbookFolder !== undefined;
  const openVars = createJinjaVars(sources, overrides);
  const hasComment = (text: string, { origin }: LeafTree): boolean => {
    // `{#` without its end, as in a shell script, is text.
    if (!text.includes('{#') || !text.includes('#}')) return false;
    // People write a comment as `{# text #}`. Without the space, the characters are more likely part of a password.
    const isComment = isRepository || /\{#-?\s/.test(text);
    const note = isComment ? removedComment : keptComment;
    if (!isRepository) inventory.notes.push({ origin, path: [], ...note, isFault: true });
    return isComment;
  };
  const evaluateWith = (leaf: LeafTree, host: string, fallback: Fallback): VarTree => {
    const sensitive = isSensitive(leaf) ? [leaf] : [];
    const { forTask, files } = openVars((used) => sensitive.push(used));
    const expression = new JinjaText(untaggedText(leaf) ?? '', formatOrigin(leaf.origin), files);
    const evaluate = (): unknown => evaluateVar(expression, forTask(host, fallback), context.rules ?? '2.17');
    return evaluateLeaf(leaf, evaluate, sensitive, isRepository);
  };
  return (tree, host) =>
    mapLeaves(tree, (leaf) => {
      const text = untaggedText(leaf) ?? '';
      if (!hasExpression(text) && !hasComment(text, leaf)) return decryptLeaf(leaf, context);
      if (roleDefaults !== undefined) return evaluateWith(leaf, host, roleDefaults);
      return withSchemaDefaults((fallback) => evaluateWith(leaf, host, fallback), host, sources);
    });
}

/** An expression gets the defaults of the schemas only if it needs them. One with its own `default` keeps that. */
function withSchemaDefaults(
  evaluate: (fallback: Fallback) => VarTree,
  host: string,
  { schemaDefaults, inventory }: EvaluationSources,
): VarTree {
  const unset: string[] = [];
  const result = evaluate((name) => void unset.push(name));
  const name = unset.find((candidate) => schemaDefaults?.(host).has(candidate));
  if (name === undefined) return result;
  const withDefaults = evaluate((other) => schemaDefaults?.(host).get(other));
  if (result.kind === 'leaf' && result.problem !== undefined) return withDefaults;
  if (!hasSameValue(result, withDefaults)) {
    const message = `treats ${name} as undefined, although konverge's roles get the default of its schema`;
    const fix = `set ${name} in group_vars, or remove the expression's own default`;
    inventory.notes.push({ origin: result.origin, path: [], message, fix, isFault: true });
  }
  return result;
}

export const hasSameValue = (a: VarTree | undefined, b: VarTree | undefined): boolean =>
  isDeepStrictEqual(a && revealAll(toPlainValue(a)), b && revealAll(toPlainValue(b)));

/** `evaluate` adds to `sensitive` the values that must not be shown. */
function evaluateLeaf(
  { origin }: LeafTree,
  evaluate: () => unknown,
  sensitive: readonly LeafTree[],
  isRepository: boolean,
): VarTree {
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
    const kind = error.cause instanceof JinjaError ? error.cause.kind : undefined;
    const fix =
      kind === 'needsPlay' || kind === 'needsFacts'
        ? needsPlayFix
        : `${error.details.fix}; if the braces are text, write !unsafe before it`;
    const needsAnsible = kind === 'unsupported' || (kind === 'needsFacts' && isRepository);
    const problem = { message: `cannot be evaluated: ${reason}`, fix };
    return { kind: 'leaf', origin, value: undefined, problem, ...(needsAnsible && { needsAnsible }) };
  }
}

/** Gives a result the protection of the most sensitive value that it was computed from. */
function protectResult(leaf: LeafTree, source: LeafTree | undefined): VarTree {
  if (source === undefined && !isSecret(leaf.value)) return leaf;
  const value = isSecret(leaf.value) ? reveal(leaf.value) : leaf.value;
  const mark = (marks: Partial<LeafTree>): VarTree =>
    mapLeaves(toVarTree(value, leaf.origin), (part) => ({ ...part, ...marks }));
  if (source?.encrypted === undefined) return mark({ env: source?.env ?? 'lookup' });
  const vault = omitUndefined({ vault: source.vault, fromPlugin: source.fromPlugin });
  const isSecretString = source.encrypted === 'value' && isSecret(leaf.value) && typeof value === 'string';
  return mark(
    isSecretString ? { ...vault, encrypted: 'value', value: secret(value) } : { ...vault, encrypted: 'file' },
  );
}
