// The engine asks for traits, and never compares the name of a kind.

import type { AnyResource, ResourceTraits } from './contract.ts';

/** A copy such as `{ ...file(…), traits }` replaces `traits`, but still has this key. */
const origin = Symbol('origin');

type Declaration = Required<Pick<AnyResource, 'kind' | 'traits'>>;

/** Returns the `kind` and `traits` of a built-in resource, so that the traits of a copy are added to these. */
export function kindWithTraits(kind: string, traits: ResourceTraits): Declaration {
  const fields = { kind, traits, [origin]: { kind, traits } };
  return fields;
}

export function traitsOf(resource: AnyResource & { readonly [origin]?: Declaration }): ResourceTraits {
  const { kind, traits, [origin]: original } = resource;
  if (original === undefined) return traits ?? {};
  const isOverridden = traits !== undefined && traits !== original.traits;
  if (kind === original.kind && !isOverridden) return original.traits;
  // A copy does not inherit what would change the keys of its handlers, or refuse its id.
  const { hasFreeId: _freeId, ...ofSameKind } = original.traits;
  const { needsStamp: _stamp, hasOneContent: _oneContent, ...ofOtherKind } = ofSameKind;
  return { ...(kind === original.kind ? ofSameKind : ofOtherKind), ...(isOverridden && traits) };
}
