// No library fits: minijinja-js, nunjucks and @huggingface/jinja print values differently from Python. The first has no public
// parser, the second misparses `2 * 3 // 2` and slices, and the parser of the third lacks line numbers, `include` and `raw`.

import { composedSecret, isSecret, secret } from '../../core/secret.ts';
import type { Rules } from '../version.ts';
import { JinjaText, type LookUp } from './data.ts';
import { locate, reportErrors } from './errors.ts';
import { Evaluation, isRecord, loneReference } from './evaluation.ts';
import { countSteps, withinLimits } from './limits.ts';
import { withRules } from './rules.ts';
import { Attributes, defined, itemsOf, Sequence, type Value, wrongType } from './values.ts';

/**
 * Evaluates the string value of a var to plain data, as Ansible does. `lookUp` returns other vars unevaluated, with a
 * `JinjaText` for each string that contains Jinja. A result that has read a secret is a secret as a whole, except that
 * `{{ name }}` keeps the secrets of a list or dict where they are.
 * @throws BadInput, and what `lookUp` throws
 */
export const evaluateVar = (text: JinjaText, lookUp: LookUp, rules: Rules): unknown =>
  reportErrors(() =>
    withRules(rules, () =>
      withinLimits(() =>
        locate(
          () => text.place,
          () => resolve(text, lookUp),
        ),
      ),
    ),
  );

function resolve(data: unknown, lookUp: LookUp): unknown {
  let hasSecret = false;
  const value = new Evaluation(lookUp, () => {
    hasSecret = true;
  }).toValue(data);
  if (!hasSecret) return toData(value);
  if (Array.isArray(data)) return data.map((item) => resolve(item, lookUp));
  if (data instanceof Map || isRecord(data)) {
    const entries = data instanceof Map ? [...data] : Object.entries(data);
    return Object.fromEntries(entries.map(([key, item]) => [key, resolve(item, lookUp)]));
  }
  if (typeof value === 'string') return composedSecret(value);
  const name = data instanceof JinjaText ? loneReference(data.text) : undefined;
  const target = name === undefined ? undefined : lookUp(name);
  return target === undefined || isSecret(target) ? secret(toData(value)) : resolve(target, lookUp);
}

function toData(value: Value): unknown {
  countSteps();
  if (value instanceof Attributes || typeof value === 'function') wrongType('plain data', value);
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (value instanceof Map) return Object.fromEntries([...value].map(([key, item]) => [key, toData(item)]));
  return Array.isArray(value) || value instanceof Sequence ? itemsOf(value).map(toData) : defined(value);
}
