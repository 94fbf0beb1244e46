import { type core, z } from 'zod';
import { getOwn } from '../core/objects.ts';
import { didYouMean } from '../core/suggest.ts';
import { descriptionAt, schemasAt } from './schema-paths.ts';
import { isSensitive, type LeafTree, type VarTree } from './tree.ts';

type Issue = core.$ZodIssue;

interface IssueText {
  readonly message: string;
  /** Undefined if there is no more specific fix than `describeExpectedValue` gives. */
  readonly fix?: string | undefined;
}

/** Tests whether the var would accept a value. */
type Validator = (value: unknown) => boolean;

/** Turns a zod issue into a message and a fix. Sensitive values are never quoted. */
export function describeIssue(issue: Issue, node: VarTree | undefined, isValid: Validator): IssueText {
  switch (issue.code) {
    case 'invalid_union':
      return describeUnion(issue, node, isValid);
    case 'invalid_type':
      return describeWrongType(issue.expected, node, isValid);
    case 'invalid_value':
      return describeWrongChoice(issue.values, node);
    case 'custom':
      return describeCustom(issue, node);
    case 'invalid_key':
      return issue.issues[0] === undefined
        ? { message: issue.message }
        : describeIssue(issue.issues[0], undefined, isValid);
    case 'too_small':
    case 'too_big':
      return { message: withValue(node, describeSize(issue)) };
    default:
      return { message: withValue(node, lowerFirst(issue.message)) };
  }
}

/** zod's built-in messages start with a capital letter. */
const lowerFirst = (text: string): string => text.replace(/^[A-Z]/, (letter) => letter.toLowerCase());

function describeSize({ code, origin, ...limits }: core.$ZodIssueTooSmall | core.$ZodIssueTooBig): string {
  if (origin === 'number') return code === 'too_small' ? 'is too small' : 'is too large';
  if ('minimum' in limits && limits.minimum === 1) return 'is empty';
  return code === 'too_small' ? 'is too short' : 'is too long';
}

function withValue(node: VarTree | undefined, message: string): string {
  return node?.kind === 'leaf' ? `${formatValue(node)}${message.startsWith('is ') ? '' : ':'} ${message}` : message;
}

/** A custom check sets `params.repeats` if its message and fix quote the value. */
function describeCustom(issue: core.$ZodIssueCustom, node: VarTree | undefined): IssueText {
  const { fix, repeats }: Readonly<Record<string, unknown>> = issue.params ?? {};
  if (repeats === true && node?.kind === 'leaf' && isSensitive(node))
    return { message: issue.message.replaceAll(`'${String(node.value)}'`, formatValue(node)) };
  return { message: issue.message, fix: typeof fix === 'string' ? fix : undefined };
}

function describeWrongType(expected: string, node: VarTree | undefined, isValid: Validator): IssueText {
  if (node === undefined) return { message: 'is missing' };
  if (node.kind === 'leaf' && node.value === null)
    return { message: 'has no value', fix: isValid(undefined) ? 'set a value, or remove the line' : undefined };
  if (node.kind === 'leaf' && node.file !== undefined) {
    const fix = `write the content of ${node.file} here instead; !file does not parse a file`;
    return { message: `expected ${typeName(expected)}, but !file gives a string`, fix };
  }
  const message = `expected ${typeName(expected)}, got ${describeType(node)}`;
  return { message, fix: node.kind === 'leaf' ? suggestLiteral(expected, node, isValid) : undefined };
}

const typeNames: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a number',
  int: 'an integer',
  boolean: 'a boolean',
  object: 'a map',
  record: 'a map',
  array: 'a list',
};

const typeName = (type: string): string => getOwn(typeNames, type) ?? type;

const describeType = (node: VarTree): string => (node.kind === 'leaf' ? typeName(typeof node.value) : `a ${node.kind}`);

/** Suggests the same value written as the expected type, if that would be valid. */
function suggestLiteral(expected: string, leaf: LeafTree, isValid: Validator): string | undefined {
  if (isSensitive(leaf)) return undefined;
  const text = leaf.source ?? String(leaf.value);
  if (expected === 'string') return isValid(text) ? suggestQuotes(leaf, text) : undefined;
  if (expected === 'boolean' && /^(?:yes|on|y)$/i.test(text)) return 'set it to true';
  if (expected === 'boolean' && /^(?:no|off|n)$/i.test(text)) return 'set it to false';
  const isQuotedNumber =
    (expected === 'number' || expected === 'int') && typeof leaf.value === 'string' && text.trim() !== '';
  return isQuotedNumber && isValid(Number(text)) ? `remove the quotes: ${text}` : undefined;
}

/** The origin of a value of `-e NAME=VALUE` is `-e NAME`. */
const suggestQuotes = ({ origin: { file } }: LeafTree, text: string): string =>
  file.startsWith('-e ')
    ? `quote it twice, because the shell removes one pair: -e '${file.slice(3)}="${text}"'`
    : `quote it: '${text}'`;

function describeWrongChoice(values: readonly unknown[], node: VarTree | undefined): IssueText {
  const choices = values.map(String);
  const message = `${node?.kind === 'leaf' ? formatValue(node) : 'the value'} is not one of ${choices.join(', ')}`;
  if (node?.kind !== 'leaf' || isSensitive(node)) return { message };
  return { message, fix: didYouMean(String(node.value), choices) };
}

/** Lists why each branch of a union failed. */
function describeUnion(issue: core.$ZodIssueInvalidUnion, node: VarTree | undefined, isValid: Validator): IssueText {
  if (node === undefined) return { message: 'is missing' };
  const branches = issue.errors.flat().map((branchIssue) => describeIssue(branchIssue, node, isValid));
  const messages = [...new Set(branches.map(({ message }) => message))];
  return { message: messages.join('; or '), fix: branches.find(({ fix }) => fix !== undefined)?.fix };
}

function formatValue(leaf: LeafTree): string {
  if (leaf.env !== undefined) return `the value of ${leaf.env}`;
  if (leaf.encrypted !== undefined) return 'the encrypted value';
  if (leaf.file !== undefined) return `the text of ${leaf.file}`;
  return `'${leaf.source ?? String(leaf.value)}'`;
}

/** Builds the default fix from the schema at `path`: `set it to an integer from 1 to 255 (DESCRIPTION)`. */
export function describeExpectedValue(schema: unknown, path: readonly PropertyKey[]): string {
  const alternatives = [...new Set(schemasAt(schema, path).map(describeSchema))];
  const description = descriptionAt(schema, path);
  return `set it to ${alternatives.join(' or ') || 'another value'}${description === undefined ? '' : ` (${description})`}`;
}

/** Uses JSON Schema, which has the same form however the zod schema was built or wrapped. */
function describeSchema(schema: unknown): string {
  if (!(schema instanceof z.ZodType)) return 'another value';
  if (schema instanceof z.ZodObject || schema instanceof z.ZodRecord) return 'a map';
  const json = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' });
  if (json.enum !== undefined) return json.enum.join(' or ');
  if (json.const !== undefined) return String(json.const);
  if (json.type === 'integer') return `an integer${describeRange(json)}`;
  if (json.type === 'number') return `a number${describeRange(json)}`;
  if (json.type === 'boolean') return 'true or false';
  if (json.type === 'array') return `a list${json.minItems === undefined ? '' : ` of ${json.minItems} or more items`}`;
  if (json.format === 'uri') return 'a URL such as https://example.com/file';
  const [example] = json.examples ?? [];
  if (typeof example === 'string') return `a string such as ${example}`;
  return json.pattern === undefined ? 'a string' : `a string that matches ${json.pattern}`;
}

type Range = Pick<z.core.JSONSchema.BaseSchema, 'minimum' | 'exclusiveMinimum' | 'maximum'>;

/** Omits the safe-integer bounds, which zod adds to every integer. */
function describeRange({ minimum = -Infinity, exclusiveMinimum, maximum = Infinity }: Range): string {
  const hasMinimum = minimum > Number.MIN_SAFE_INTEGER;
  const hasMaximum = maximum < Number.MAX_SAFE_INTEGER;
  if (typeof exclusiveMinimum === 'number') return ` above ${exclusiveMinimum}`;
  if (hasMinimum && hasMaximum) return ` from ${minimum} to ${maximum}`;
  if (hasMaximum) return ` of ${maximum} or less`;
  return hasMinimum ? ` of ${minimum} or more` : '';
}
