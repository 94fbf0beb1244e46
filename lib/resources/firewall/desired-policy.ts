import type { FirewalldState } from './firewalld-zones.ts';
import type { Policy } from './rule.ts';
import { type Firewall, type FirewallState, select } from './state.ts';

/** What `firewallEnabled` declares. */
export interface Desired extends Policy {
  readonly id: string;
  readonly firewall?: Firewall;
  readonly zone?: string | undefined;
}

/** Returns undefined unless the resource manages an installed firewalld. */
export function findZone(state: FirewallState, desired: Desired): readonly [FirewalldState, string] | undefined {
  const { firewalld } = state;
  if (select(state, desired.firewall) !== 'firewalld' || firewalld === undefined) return undefined;
  return [firewalld, desired.zone ?? firewalld.defaultZone];
}
