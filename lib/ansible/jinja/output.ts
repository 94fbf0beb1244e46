// Turns what a template prints into its result.

import { unsupported } from './errors.ts';
import { repeat, toText } from './format.ts';
import { countCharacters, countSteps } from './limits.ts';
import { isNative } from './rules.ts';
import type { Body, Scope } from './scope.ts';
import { strip } from './strings.ts';
import { Attributes, isTuple, itemsOf, missingElse, Sequence, type Value } from './values.ts';

function withoutTuples(value: Value): Value {
  countSteps();
  if (value instanceof Map) return new Map([...value].map(([key, item]) => [key, withoutTuples(item)]));
  return Array.isArray(value) || isTuple(value) ? itemsOf(value).map(withoutTuples) : value;
}

/** Converts a part of the output to text. Since 2.19, Ansible first converts its tuples to lists. */
export const partText = (part: Value): string => toText(withoutTuples(part ?? ''));

/** Joins the parts of an output. Since 2.19, a single part keeps its type, and no part gives none. */
export function concat(parts: readonly Value[]): Value {
  if (!isNative() || parts.length > 1) return parts.map(partText).join('');
  return parts[0] === missingElse ? unsupported('a false `if` without `else` as the whole result') : (parts[0] ?? null);
}

const isView = (value: Value): boolean => value instanceof Sequence && value.kind === 'view';

function printText(value: Value, scope: Scope, output: Value[]): void {
  const text = toText(isView(value) ? itemsOf(value) : (value ?? ''));
  if (typeof value !== 'string') scope.environment.keptStrings.delete(text);
  countCharacters(text.length);
  output.push(text);
}

function printValue(value: Value, scope: Scope, output: Value[]): void {
  if (isView(value)) unsupported('printing a range without `| list`');
  // The reader of a var may use only a part of its value. Elsewhere, an error must get the place of this tag.
  const isPartial =
    value instanceof Attributes || value instanceof Sequence || Array.isArray(value) || value instanceof Map;
  if (!(isPartial && scope.environment.isVar)) countCharacters(partText(value).length);
  // A later change of the list or dict has no effect on the output.
  if (value !== null) output.push(Array.isArray(value) ? [...value] : value instanceof Map ? new Map(value) : value);
}

export const print =
  (expression: (scope: Scope) => Value): Body =>
  (scope, output) => {
    countSteps();
    (isNative() ? printValue : printText)(expression(scope), scope, output);
  };

/** Ansible ends a string with at least as many newlines as its source. */
export function restoreNewlines(result: Value, source: string): Value {
  const count = (text: string): number => text.length - strip(text, 'end', '\n').length;
  return typeof result === 'string' ? result + repeat('\n', count(source) - count(result)) : result;
}
