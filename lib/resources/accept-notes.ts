import type { AnyResource } from './contract.ts';

/**
 * Hides the notes and lifts the faults with these ids for one resource, and returns that resource.
 * @example
 * ```ts
 * await ensure(acceptNotes(service('worker', { enabled: false }), 'service-started-by-other'));
 * ```
 */
export const acceptNotes = <R extends AnyResource>(resource: R, ...ids: readonly string[]): R =>
  Object.assign(resource, { acceptedNotes: [...(resource.acceptedNotes ?? []), ...ids] });
