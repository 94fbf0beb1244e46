import { vi } from 'vitest';
import { labInventory } from '../e2e/site.ts';
import { type ContainerName, selectedMachine } from '../lab/layout.ts';

/** For the tests of resources that need no cluster, and run on each of the lab's systems. */

type Hosts = readonly [ContainerName, ...ContainerName[]];

/** Returns the given hosts, or only the one that KONVERGE_LAB_MACHINE names. */
export function testHosts(...defaults: Hosts): Hosts {
  const only = selectedMachine();
  return only === undefined ? defaults : [only];
}

/** Returns the arguments that run a playbook on these hosts, as root or as a sudo user. */
export function plainInventory(hosts: Hosts, sudo?: { user: string; password?: string }): readonly string[] {
  vi.stubEnv('LAB_PLAIN', JSON.stringify({ hosts, sudo }));
  return labInventory('plain');
}
