import { assumedFacts } from '../engine/offline.ts';
import type { HostView } from '../inventory/types.ts';
import type { Facts } from '../resources/facts/facts.ts';

/** A host of an inventory that a test makes up. */
export const host = (name: string, address: string, ...groups: readonly string[]): HostView => ({
  name,
  address,
  groups,
  vars: {},
});

/** Facts of an ordinary Debian or RHEL, but for what the test says. */
export const fakeFacts = (on: HostView, family: Facts['os']['family'] = 'debian', but: Partial<Facts> = {}): Facts => ({
  ...assumedFacts(family, on),
  ...but,
});

/** @throws when the inventory of the test has no such host */
export function requireHost(hosts: readonly HostView[], name: string): HostView {
  const found = hosts.find((each) => each.name === name);
  if (found === undefined)
    throw new Error(`the test has no host ${name}, only ${hosts.map((each) => each.name).join(', ')}`);
  return found;
}
