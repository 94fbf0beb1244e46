import { isUtf8 } from 'node:buffer';
import { badInput, type Diagnostic, KonvergeError } from '../core/errors.ts';
import { getOrAdd, getOwn } from '../core/objects.ts';
import { isSecret, reveal, secret } from '../core/secret.ts';
import { refuseVault, type VaultDecryptor } from '../inventory/decryption.ts';
import {
  formatOrigin,
  isSensitive,
  type LeafTree,
  type MapTree,
  mapLeaves,
  mergeMaps,
  toVarTree,
  untaggedText,
  type VarTree,
} from '../inventory/tree.ts';
import { Float, hasJinja, JinjaText, type LookUp } from './jinja/data.ts';
import { evaluateVar } from './jinja/index.ts';
import { hasExpression } from './jinja.ts';
import type { Membership } from './membership.ts';
import type { ParsedInventory } from './parsed-inventory.ts';
import { defineSpecialVars } from './special-vars.ts';
import type { VarsResolver } from './vars-files.ts';
import { asAnsibleScalar, readAnsibleScalar } from './yaml-scalars.ts';

/** Decrypts and evaluates a value for a host. A leaf for which that fails gets a `problem` and no value. */
export type Evaluator = (tree: VarTree, host: string) => VarTree;

export interface EvaluationSources {
  readonly inventory: ParsedInventory;
  readonly membership: Membership;
  readonly vars: VarsResolver;
  readonly decryptVault: VaultDecryptor | undefined;
  /** Whether the project shares a repository with Ansible, so that every value follows Ansible's rules. */
  readonly isRepository: boolean;
}

const removedComment: Diagnostic = {
  message: 'the value has a Jinja comment, which is removed as in Ansible',
  fix: 'write it as a comment of the file; if the braces are text, write !unsafe before the value',
};
const keptComment: Diagnostic = {
  message: 'the value is used as it is written, but Ansible would remove a Jinja comment from it',
  fix: 'remove the comment; if the braces are text, write !unsafe before the value',
};

export function createEvaluator(
  { inventory, membership, vars, decryptVault = refuseVault, isRepository }: EvaluationSources,
  overrides?: MapTree,
): Evaluator {
  const specialVars = defineSpecialVars(inventory, membership);
  const varsByHost = new Map<string, MapTree>();
  const readVars = (host: string): MapTree => {
    const tree: MapTree = { kind: 'map', origin: { file: '' }, entries: vars.forHost(host) };
    const [missing] = vars.unreadable;
    if (missing !== undefined)
      throw badInput(`${formatOrigin(missing.origin)} ${missing.message}`, { fix: missing.fix });
    return overrides === undefined ? tree : mergeMaps(tree, overrides);
  };
  const decrypt = (leaf: LeafTree): LeafTree =>
    leaf.ciphertext === undefined ? leaf : decryptLeaf(leaf, decryptVault(leaf.ciphertext));
  const createLookUp =
    (host: string, sensitive: LeafTree[]): LookUp =>
    (name) => {
      if (name === 'hostvars')
        return (other: string) => (inventory.hosts.has(other) ? createLookUp(other, sensitive) : undefined);
      const special = getOwn(specialVars, name);
      if (special !== undefined) return special(host);
      const tree = getOrAdd(varsByHost, host, () => readVars(host)).entries.get(name);
      return tree && toData(mapLeaves(tree, decrypt), sensitive);
    };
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
      if (!hasExpression(text) && !hasComment(text, leaf)) return decrypt(leaf);
      const sensitive = isSensitive(leaf) ? [leaf] : [];
      return evaluateLeaf(leaf, createLookUp(host, sensitive), sensitive);
    });
}

/** `lookUp` adds to `sensitive` the values that must not be shown. */
function evaluateLeaf({ origin, value }: LeafTree, lookUp: LookUp, sensitive: readonly LeafTree[]): VarTree {
  const place = formatOrigin(origin);
  try {
    const result = toVarTree(evaluateVar(String(value), lookUp, place), origin);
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

/** Converts a var to an input of Jinja, with the types that it has in Python. @throws BadInput if it has no value */
function toData(tree: VarTree, sensitive: LeafTree[]): unknown {
  if (tree.kind === 'list') return tree.items.map((item) => toData(item, sensitive));
  if (tree.kind === 'map')
    return new Map(
      [...tree.entries].map(([key, child]) => [
        child.hasUnquotedKey ? readAnsibleScalar(key) : key,
        toData(child, sensitive),
      ]),
    );
  const place = formatOrigin(tree.origin);
  const { value, source = '', unquoted = '', problem } = asAnsibleScalar(tree);
  if (value === undefined)
    throw badInput(`${place} ${problem?.message ?? 'has no value'}`, { fix: problem?.fix ?? 'set it' });
  if (/^\d{4}-\d\d?-\d\d?[Tt ]+\d\d?:\d\d:\d\d/.test(unquoted))
    throw badInput(`${place} is a timestamp, which Ansible would reformat`, { fix: 'quote it' });
  if (isSensitive(tree)) sensitive.push(maskVaultString(tree));
  if (typeof value === 'number') return toNumber(value, source, unquoted);
  const text = untaggedText(tree) ?? '';
  return hasJinja(text) ? new JinjaText(text, place) : value;
}

function toNumber(value: number, source: string, unquoted: string): number | bigint | Float {
  if (/^[-+]?\d+$/.test(source)) return BigInt(source);
  return /\.|^[-+]?\d+e/i.test(source || unquoted) ? new Float(value) : value;
}

/** A vault file may also hold ordinary settings, so its strings are masked in all output but remain strings. */
export function maskVaultString(leaf: LeafTree): LeafTree {
  if (leaf.vault === true) secret(leaf.value);
  return leaf;
}

function decryptLeaf(stored: LeafTree, result: ReturnType<VaultDecryptor>): LeafTree {
  const leaf = { ...stored, encrypted: 'value' } as const;
  if (!Buffer.isBuffer(result)) return { ...leaf, problem: { message: result.problem, fix: result.fix } };
  if (isUtf8(result)) return { ...leaf, value: secret(result.toString('utf8')) };
  return { ...leaf, problem: { message: 'is not UTF-8 text when decrypted', fix: 'encrypt its base64 encoding' } };
}
