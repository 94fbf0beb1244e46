// Compares a configuration of the kubelet or kube-proxy with what a new cluster would have.

import { type Document, isMap, parse, parseDocument } from 'yaml';
import { getAtPath, isPlainMap, memoize } from '../../lib/internal.ts';
import { isSameValue, mergeConfigFields } from '../api/component-config.ts';
import type { Drift } from '../drift/decision.ts';
import { describeDrift } from './drift.ts';

type Fields = Readonly<Record<string, unknown>>;

export interface Difference {
  /** The path with dots, such as `authorization.mode`. */
  readonly name: string;
  readonly path: readonly string[];
  readonly current: unknown;
  readonly desired: unknown;
}

export interface PlanInput {
  /** Empty if it is missing. */
  readonly current: string;
  /** What kubeadm writes without any vars. If that is unknown, the vars are only merged. */
  readonly defaults: string | undefined;
  /** The names of the settings that the vars once had. */
  readonly leftovers: readonly string[];
  readonly repairDrift?: boolean | undefined;
}

export interface Plan {
  /** Identical to the current text unless a setting changes. */
  readonly text: string;
  /** The differences that the vars do not explain. `text` corrects them only with `repairDrift`. */
  readonly drift: readonly string[] | 'missing';
}

/** The `drift` of a text that cannot be parsed. */
export const invalidSyntax: readonly string[] = ['its syntax'];

export const toDrift = (subject: string, { drift }: Plan): Drift => ({
  subject,
  problems: describeDrift(subject, drift),
  kind: drift === 'missing' || drift === invalidSyntax ? 'damage' : 'edit',
});

/** Returns the record entries of the fields that the vars set. */
export const listFieldEntries = (fields: Fields, prefix = ''): readonly { type: string; name: string }[] =>
  Object.entries(fields).flatMap(([key, value]) =>
    hasKeys(value) ? listFieldEntries(value, `${prefix}${key}.`) : { type: 'field', name: `${prefix}${key}` },
  );

const hasKeys = (value: unknown): value is Fields => isPlainMap(value) && Object.keys(value).length > 0;

/** Most nodes have the same text. */
const parseOnce = memoize((text: string): { readonly fields?: Fields } => {
  try {
    const fields: unknown = parse(text, { logLevel: 'error' });
    return isPlainMap(fields) ? { fields } : {};
  } catch {
    return {};
  }
});

/** Returns undefined unless the text is a YAML map. */
export const parseConfig = (text: string): Fields | undefined => parseOnce(text).fields;

const merge = memoize(([text, fields]: readonly [string, Fields]) => mergeConfigFields(text, fields), JSON.stringify);

/** Sets the fields, gives the leftovers kubeadm's value again, and finds or repairs all other differences. */
export function planConfig(
  { current, defaults, leftovers, repairDrift = false }: PlanInput,
  fields: Fields,
  isHarmless: (difference: Difference) => boolean = () => false,
): Plan {
  const desiredText = defaults === undefined ? undefined : merge([defaults, fields]);
  if (current === desiredText) return { text: current, drift: [] };
  if (parseConfig(current) === undefined)
    return {
      text: repairDrift ? (desiredText ?? current) : current,
      drift: current === '' ? 'missing' : invalidSyntax,
    };
  const merged = merge([current, fields]);
  if (desiredText === undefined) return { text: merged, drift: [] };

  const desired = parseConfig(desiredText);
  const differences = listDifferences(parseConfig(merged), desired);
  const undone = differences.filter(({ name }) => leftovers.some((other) => `${name}.`.startsWith(`${other}.`)));
  const drift = differences.filter((difference) => !undone.includes(difference) && !isHarmless(difference));
  const corrected = repairDrift ? [...undone, ...drift] : undone;
  const names = drift.map(({ name }) => name);
  if (corrected.length === 0) return { text: merged, drift: names };
  const document = parseDocument(merged);
  for (const { path } of corrected) restoreField(document, path, desired);
  return { text: document.toString({ lineWidth: 0 }), drift: names };
}

/** kubeadm writes Go's zero value for a field that is not set, and each version has other fields. */
const isZero = (value: unknown): boolean =>
  isPlainMap(value) ? Object.values(value).every(isZero) : !value || value === '0' || value === '0s';

export function listDifferences(
  current: unknown,
  desired: unknown,
  path: readonly string[] = [],
): readonly Difference[] {
  if (isSameValue(current, desired) || (current === undefined && isZero(desired))) return [];
  const areMaps = isPlainMap(desired) ? isPlainMap(current) : desired === undefined && hasKeys(current);
  if (!areMaps) return [{ name: path.join('.'), path, current, desired }];
  const keys = new Set([current, desired].flatMap((map) => (isPlainMap(map) ? Object.keys(map) : [])));
  return [...keys].flatMap((key) =>
    listDifferences(getAtPath(current, [key]) ?? undefined, getAtPath(desired, [key]) ?? undefined, [...path, key]),
  );
}

/** A map that loses its last key goes too: `evictionHard: {}` would turn off the default thresholds. */
function restoreField(document: Document, path: readonly string[], desired: unknown): void {
  const value = getAtPath(desired, path);
  if (value !== undefined) {
    document.setIn(path, value);
    return;
  }
  document.deleteIn(path);
  const parentPath = path.slice(0, -1);
  const parent: unknown = document.getIn(parentPath);
  if (isMap(parent) && parent.items.length === 0 && !isPlainMap(getAtPath(desired, parentPath)))
    restoreField(document, parentPath, desired);
}
