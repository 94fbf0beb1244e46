import { konvergeVersion } from '../core/package-version.ts';
import type { HostStep } from '../engine/prepare.ts';
import type { HostView } from '../inventory/types.ts';
import { fingerprint } from './fingerprint.ts';

/** What all roles of a run have in common. */
export interface Surroundings {
  readonly inventory: readonly HostView[];
  /** see `codeOf` */
  readonly code: string;
}

/**
 * Fingerprints of all that makes a role do what it does: its vars on that host, what every role sees of the inventory
 * (`/etc/hosts` and the members of etcd are made from it), the code. Another version of konverge makes others.
 */
export function inputsWith(
  salt: string,
  { inventory, code }: Surroundings,
): (step: Pick<HostStep, 'prepared'>) => string {
  const hosts = inventory.map(({ name, address, groups, state }) => ({ name, address, groups, state }));
  const shared = fingerprint(salt, { version: konvergeVersion, hosts, code });
  return ({ prepared }) => fingerprint(salt, [shared, prepared.vars]);
}
