import { composedSecret, isSecret, secret } from '../../core/secret.ts';
import { JinjaText, type LookUp } from './data.ts';
import { reportErrors } from './errors.ts';
import { Evaluation, isRecord, loneReference } from './evaluation.ts';
import { withinLimits } from './limits.ts';
import { itemsOf, Sequence, type Value } from './values.ts';

/**
 * Evaluates the string value of a var to plain data, as Ansible does. `lookUp` returns other vars unevaluated, with a
 * `JinjaText` for each string that contains Jinja. A result that has read a secret is a secret as a whole, except that
 * `{{ name }}` keeps the secrets of a list or dict where they are.
 * @param place where the text was written, as `file:line`
 * @throws BadInput, and what `lookUp` throws
 */
export const evaluateVar = (text: string, lookUp: LookUp, place: string): unknown =>
  reportErrors(() => withinLimits(() => resolve(new JinjaText(text, place), lookUp)));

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
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (value instanceof Map) return Object.fromEntries([...value].map(([key, item]) => [key, toData(item)]));
  return Array.isArray(value) || value instanceof Sequence ? itemsOf(value).map(toData) : value;
}
