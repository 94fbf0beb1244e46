import { KonvergeError } from '../core/errors.ts';
import type { AnyResource, PriorChanges } from '../resources/contract.ts';

// `apply(host, changes, state)` cannot be supported beside `apply(host, state, seen)`: both have three parameters, and
// playbooks run without a type check. It is recognised by its parameter names, or by what it reads from its third argument.

function olderForm({ kind, id }: AnyResource): KonvergeError {
  return new KonvergeError('BadInput', 'apply(host, changes, state) has become apply(host, state, seen)', {
    fix: 'write apply(host, state), and call diff(state, seen) in it if it needs the changes; see node_modules/konverge/docs/compatibility.md',
    place: { resource: `${kind} ${id}` },
  });
}

/** The second and third parameter names, without the digits that a compiler appends; '' for a destructured one. */
function parametersOf({
  apply,
}: {
  readonly apply: (...given: never) => unknown;
}): readonly [string, string | undefined] {
  if (apply.length < 2) return ['', undefined];
  const [, list = ''] = /^[^(]*\(([^)]*)\)/.exec(apply.toString()) ?? [];
  const names = list.replaceAll(/\{[^}]*\}|\[[^\]]*\]/g, '').split(',');
  const [, second = '', third] = names.map((name) => name.trim().replace(/\d+$/, ''));
  return [second, third];
}

/**
 * @param probed - once the state is known: a state that is itself a list may well be called `changes`
 * @throws BadInput if the parameter names of `apply` are those of the older form
 */
export function refuseLegacyApply(resource: AnyResource, probed?: { readonly state: unknown }): void {
  const [second, third] = parametersOf(resource);
  const isOlder =
    third === undefined
      ? second === 'changes' && probed !== undefined && !Array.isArray(probed.state)
      : /^_?state$/.test(third) || (/^_?changes$/.test(second) && !/^_?seen$/.test(third));
  if (isOlder) throw olderForm(resource).with({ touched: false });
}

/** `seen` for an `apply`: reading a field of the state from it throws, where it would silently give undefined. */
export const guardPriorChanges = (resource: AnyResource, seen: PriorChanges, state: unknown): PriorChanges =>
  new Proxy(seen, {
    get(target, name) {
      if (!(name in target) && name in Object(state)) throw olderForm(resource);
      return Reflect.get(target, name);
    },
  });
