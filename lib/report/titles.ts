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
