import type { KonvergeError } from '../core/errors.ts';

// Programs know every wait by the kind `gate`. Text names the function that the author has called.

/** Returns the name of a resource for people, such as `file /etc/chrony.conf`. */
export const displayTitle = ({ kind, id }: { readonly kind: string; readonly id: string }): string =>
  renameWait(`${kind} ${id}`);

/** Returns the `displayTitle` of the resource that has failed. */
export const failedResource = ({ details: { place } }: KonvergeError): string | undefined =>
  place?.resource === undefined ? undefined : renameWait(place.resource);

/** The id of an `httpCheck` is its URL. */
const renameWait = (title: string): string =>
  title.replace(/^gate (?=https?:\/\/\S+$)/, 'httpCheck ').replace(/^gate /, 'waitFor ');

/** The verbs that mark the id of a wait as a clause. */
const clauseVerb =
  / (is|are|has|have|can|accepts|answers|exists|forwards|keeps|listens|responds|runs|serves|works)( |$)/;

/** The id of a wait is a condition, such as `etcd is healthy`, or else a name, such as `socket` or a URL. */
export function describeWait(id: string): { readonly what: string; readonly isCondition: boolean } {
  const [mainClause = ''] = id.split(/ (?:that|which) /);
  return { what: id, isCondition: clauseVerb.test(mainClause) };
}
