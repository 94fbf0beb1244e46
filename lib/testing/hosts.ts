import { assumedFacts } from '../engine/offline.ts';
import type { HostView } from '../inventory/types.ts';
import type { Facts } from '../resources/facts/facts.ts';

/** Creates an inventory host for a test. */
export const host = (name: string, address: string, ...groups: readonly string[]): HostView => ({
  name,
  address,
  groups,
  vars: {},
});

/** Returns the facts of a typical Debian or RHEL host, with overrides. */
export const fakeFacts = (
  on: HostView,
  family: Facts['os']['family'] = 'debian',
  overrides: Partial<Facts> = {},
): Facts => ({
  ...assumedFacts(family, on),
  ...overrides,
});

/** @throws if there is no host with this name */
export function requireHost(hosts: readonly HostView[], name: string): HostView {
  const match = hosts.find((candidate) => candidate.name === name);
  if (match !== undefined) return match;
  throw new Error(`unknown test host ${name}; available: ${hosts.map((candidate) => candidate.name).join(', ')}`);
}
