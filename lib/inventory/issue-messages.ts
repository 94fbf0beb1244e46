import type { core } from 'zod';
import { getOwn } from '../core/objects.ts';
import { didYouMean } from '../core/suggest.ts';
import { isSensitive, type LeafTree, type VarTree } from './tree.ts';

type Issue = core.$ZodIssue;

export interface Words {
  readonly message: string;
  /** undefined = nothing better than what the schema asks for anyway */
  readonly fix?: string | undefined;
}

/** Whether a value would have been right there. */
export type Fits = (value: unknown) => boolean;

/** What is wrong with a value, in the operator's words. What is hidden is never repeated. */
export function wordsOf(issue: Issue, node: VarTree | undefined, fits: Fits): Words {
  switch (issue.code) {
    case 'invalid_union':
      return ofUnion(issue, node, fits);
    case 'invalid_type':
      return wrongType(issue.expected, node, fits);
    case 'invalid_value':
      return notOneOf(issue.values, node);
    case 'custom':
      return ofRule(issue, node);
    case 'invalid_key':
      return issue.issues[0] === undefined ? { message: issue.message } : wordsOf(issue.issues[0], undefined, fits);
    case 'too_small':
    case 'too_big':
      return { message: withValue(node, sizeOf(issue)) };
    default:
      return { message: withValue(node, lowered(issue.message)) };
  }
}

/** zod's own words begin with a capital; what a schema says itself is kept. */
const lowered = (text: string): string => text.replace(/^[A-Z]/, (letter) => letter.toLowerCase());

function sizeOf({ code, origin, ...limits }: core.$ZodIssueTooSmall | core.$ZodIssueTooBig): string {
  if (origin === 'number') return code === 'too_small' ? 'is too small' : 'is too large';
  if ('minimum' in limits && limits.minimum === 1) return 'is empty';
  return code === 'too_small' ? 'is too short' : 'is too long';
}

function withValue(node: VarTree | undefined, said: string): string {
  return node?.kind === 'leaf' ? `${valueText(node)}${said.startsWith('is ') ? '' : ':'} ${said}` : said;
}

/** A rule of a schema's own has its own words, which may repeat the value. */
function ofRule(issue: core.$ZodIssueCustom, node: VarTree | undefined): Words {
  const { mend, fix: said = mend, repeats }: Readonly<Record<string, unknown>> = issue.params ?? {};
  const fix = typeof said === 'string' ? said : undefined;
  if (repeats !== true || node?.kind !== 'leaf' || !isSensitive(node)) return { message: issue.message, fix };
  return { message: issue.message.replaceAll(`'${String(node.value)}'`, valueText(node)) };
}

function wrongType(expected: string, node: VarTree | undefined, fits: Fits): Words {
  if (node === undefined) return { message: 'is missing' };
  const wanted = getOwn(nouns, expected) ?? expected;
  if (node.kind !== 'leaf') return { message: `is a ${node.kind} where ${wanted} is wanted` };
  if (node.value === null) {
    return { message: 'has no value', fix: fits(undefined) ? 'give it one, or remove the line' : undefined };
  }
  return { message: `is ${kindOf(node.value)} where ${wanted} is wanted`, fix: retype(expected, node, fits) };
}

const nouns: Readonly<Record<string, string>> = {
  string: 'text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  object: 'a map',
  record: 'a map',
  array: 'a list',
};

function kindOf(value: unknown): string {
  return getOwn(nouns, typeof value) ?? typeof value;
}

/** The same value as it is meant, unless that is wrong as well. */
function retype(expected: string, leaf: LeafTree, fits: Fits): string | undefined {
  if (isSensitive(leaf)) return undefined;
  const text = leaf.source ?? String(leaf.value);
  if (expected === 'string') return fits(text) ? `write it in quotes: '${text}'` : undefined;
  if (expected === 'boolean' && /^(?:yes|on|y)$/i.test(text)) return 'write true';
  if (expected === 'boolean' && /^(?:no|off|n)$/i.test(text)) return 'write false';
  const isNumber =
    (expected === 'number' || expected === 'int') && typeof leaf.value === 'string' && text.trim() !== '';
  return isNumber && fits(Number(text)) ? `write it without quotes: ${text}` : undefined;
}

function notOneOf(values: readonly unknown[], node: VarTree | undefined): Words {
  const known = values.map(String);
  const message = `${node?.kind === 'leaf' ? valueText(node) : 'this'} is not one of ${known.join(', ')}`;
  if (node?.kind !== 'leaf' || isSensitive(node)) return { message };
  return { message, fix: didYouMean(String(node.value), known) };
}

/** All that would have been right. */
function ofUnion(issue: core.$ZodIssueInvalidUnion, node: VarTree | undefined, fits: Fits): Words {
  if (node === undefined) return { message: 'is missing' };
  const branches = issue.errors.flatMap((branch) => branch.map((each) => wordsOf(each, node, fits)));
  const messages = [...new Set(branches.map(({ message }) => message))];
  return { message: messages.join('; or '), fix: branches.find(({ fix }) => fix !== undefined)?.fix };
}

function valueText(leaf: LeafTree): string {
  if (leaf.env !== undefined) return `the value of ${leaf.env}`;
  if (leaf.age !== undefined) return 'the encrypted value';
  return `'${leaf.source ?? String(leaf.value)}'`;
}
