// Lets a playbook check or fetch a resource's download long before that resource is applied.

import type { AnyResource, Probe } from './contract.ts';

/** A source that cannot be asked is `unknown`. `reason` contains no credentials. */
export type Availability =
  { readonly status: 'available' } | { readonly status: 'missing' | 'unknown'; readonly reason: string };

export type ReadProbe = <State>(probe: Probe<State>) => Promise<State>;

/** What the `apply` of a resource downloads. */
export interface Download {
  /** For messages, such as `containerd`. */
  readonly title: string;
  /** Whether the host still needs it. It uses the resource's own probe, so that both share one result. */
  isPending(read: ReadProbe): Promise<boolean>;
  /** Asks the source from the host, and changes nothing. */
  checkSource(read: ReadProbe): Promise<Availability>;
  /** Returns a resource that puts it into a cache, from which `apply` needs no network. */
  staged(): AnyResource;
}

/** A copy such as `{ ...archive(…) }` keeps this key. */
const key = Symbol('download');

/** Returns the fields that declare a resource's download. */
export const declareDownload = (download: Download): object => ({ [key]: download });

export const downloadOf = (resource: AnyResource & { readonly [key]?: Download }): Download | undefined =>
  resource[key];
