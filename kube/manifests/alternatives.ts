import { compareObjects, type FieldDifference } from './kube-compare.ts';
import { asRecord, isBuiltIn, isRecord, type KubeObject } from './kube-object.ts';

/**
 * Matches a path up to a map whose fields exclude each other: `value` and `valueFrom` of a variable, the sources of a
 * volume, the handlers of a probe or hook, and `Recreate` and `rollingUpdate`.
 */
const alternatives =
  /^spec\.(?:strategy|.*?\.(?:(?:env|volumes)\[[^\]]*\]|(?:liveness|readiness|startup)Probe|postStart|preStop))(?=\.)/;

/** Matches what the API server reports when an object has two alternatives. */
export const twoAlternatives = /may not (?:be specified when|specify more than 1|have more than one field)/;

/**
 * An apply cannot remove a field of another manager, so after `kubectl set env` it would leave both `value` and
 * `valueFrom`, which the API server rejects. Returns a strategic merge patch that replaces each such map that differs,
 * or undefined if none does.
 */
export function replaceAlternatives(desired: KubeObject, live: KubeObject): unknown {
  if (!isBuiltIn(desired)) return undefined;
  const places = compareObjects(desired, live).flatMap(({ path, keys }) => {
    const [prefix] = alternatives.exec(path) ?? [];
    // A name in brackets may contain dots.
    return prefix === undefined ? [] : [keys.slice(0, prefix.replaceAll(/\[[^\]]*\]/g, '.item').split('.').length)];
  });
  return places.length === 0 ? undefined : select(desired, places);
}

/** Returns the parts of `value` at `places`, with the names by which the server finds the items of a list. */
function select(value: unknown, places: readonly FieldDifference['keys'][]): unknown {
  if (places.some((keys) => keys.length === 0)) return withoutOtherKeys(value);
  const below = (key: string | number): readonly FieldDifference['keys'][] =>
    places.filter(([first]) => first === key).map((keys) => keys.slice(1));
  if (Array.isArray(value)) {
    return value.flatMap((item, i) =>
      below(i).length === 0 ? [] : { name: asRecord(item)['name'], ...asRecord(select(item, below(i))) },
    );
  }
  const selected = Object.entries(asRecord(value)).filter(([key]) => below(key).length > 0);
  return Object.fromEntries(selected.map(([key, inner]) => [key, select(inner, below(key))]));
}

/** `$patch: replace` would be shorter, but in an item of a list it replaces the whole list. */
function withoutOtherKeys(value: unknown): unknown {
  if (!isRecord(value)) return value;
  const entries = Object.entries(value).map(([key, inner]) => [key, withoutOtherKeys(inner)]);
  return { ...Object.fromEntries(entries), $retainKeys: Object.keys(value) };
}
