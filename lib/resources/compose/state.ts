import type { Change } from '../contract.ts';
import type { Configuration } from './configuration.ts';
import type { Container } from './containers.ts';
import type { Receipt } from './receipt.ts';

export interface ComposeState {
  /** Undefined if Compose or a file is missing, or the configuration is invalid. */
  readonly configuration: Configuration | undefined;
  readonly containers: readonly Container[];
  readonly receipt: Receipt | undefined;
  /** For each mounted file that has been replaced since its container started: the container's name, and the path. */
  readonly replacedMounts?: readonly string[];
}

/** A project that Compose can read. */
export type ReadableState = ComposeState & { readonly configuration: Configuration };

/** What the code for each engine finds in a project. */
export interface Assessment {
  readonly changes: readonly Change[];
  /** The containers, or else services, that should be running and are not. */
  readonly stopped: readonly string[];
  /** The containers that belong to no active service, and stay. */
  readonly unmanaged: readonly Container[];
}

export const changesFor = (action: string, names: readonly string[]): readonly Change[] =>
  names.map((name) => ({ path: `${action} ${name}` }));

export const namesOf = (items: readonly { readonly name: string }[]): readonly string[] =>
  items.map(({ name }) => name);
