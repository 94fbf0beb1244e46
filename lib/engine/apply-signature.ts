import { KonvergeError } from '../core/errors.ts';
import { memoize } from '../core/memoize.ts';
import type { AnyResource, PriorChanges } from '../resources/contract.ts';

// `apply(host, changes, state)` cannot be supported beside `apply(host, state, prior)`: both have three parameters, and
// playbooks run without a type check. It is recognised by its parameter names, or by what it reads from its third argument.

function legacySignatureError({ kind, id }: AnyResource): KonvergeError {
  return new KonvergeError('BadInput', 'apply(host, changes, state) has become apply(host, state, prior)', {
    fix: 'write apply(host, state), and call diff(state, prior) in it if it needs the changes; see node_modules/konverge/docs/earlier-upgrades.md',
    place: { resource: `${kind} ${id}` },
  });
}

type ParameterNames = readonly [second: string, third: string | undefined];

/** The second and third parameter names, without the digits that a compiler appends; '' for a destructured one. */
const getParameterNames = (resource: AnyResource): ParameterNames =>
  resource.apply.length < 2 ? ['', undefined] : parseParameterNames(resource.apply.toString());

/** All resources of one factory have the same source text. */
const parseParameterNames = memoize((source: string): ParameterNames => {
  const [, list = ''] = /^[^(]*\(([^)]*)\)/.exec(source) ?? [];
  const names = list.replaceAll(/\{[^}]*\}|\[[^\]]*\]/g, '').split(',');
  const [, second = '', third] = names.map((name) => name.trim().replace(/\d+$/, ''));
  return [second, third];
});

/**
 * @param probed - the probed state, once known; a state that is itself a list may legitimately be named `changes`
 * @throws BadInput if the parameter names of `apply` are those of the older form
 */
export function refuseLegacyApply(resource: AnyResource, probed?: { readonly state: unknown }): void {
  const [second, third] = getParameterNames(resource);
  const isLegacy =
    third === undefined
      ? second === 'changes' && probed !== undefined && !Array.isArray(probed.state)
      : /^_?state$/.test(third) || (/^_?changes$/.test(second) && !/^_?(?:seen|prior)$/.test(third));
  if (isLegacy) throw legacySignatureError(resource).with({ touched: false });
}

/** Wraps the third argument of `apply`, so that reading a state field from it throws instead of returning undefined. */
export const guardPriorChanges = (resource: AnyResource, priorChanges: PriorChanges, state: unknown): PriorChanges =>
  new Proxy(priorChanges, {
    get(target, name) {
      if (!(name in target) && name in Object(state)) throw legacySignatureError(resource);
      return Reflect.get(target, name);
    },
  });
