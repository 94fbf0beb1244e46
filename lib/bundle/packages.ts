import type { Gathering, Here } from './context.ts';
import { type DebianSystem, debianPackages } from './debian.ts';
import { type RpmSystem, rpmPackages } from './rpm.ts';

/** What a host runs on, as far as its packages are concerned. */
export type System = DebianSystem | RpmSystem;

/**
 * Afterwards the store has all packages that hosts of this system need, and the lists by which they find them: chosen by the hosts'
 * own package manager, with all that these depend on, and found good by their signatures.
 */
export const packagesOf = (system: System, gathering: Gathering): Promise<Here> =>
  system.family === 'debian' ? debianPackages(system, gathering) : rpmPackages(system, gathering);
