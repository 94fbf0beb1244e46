// A firewall rule as data, and what the code for ufw and for firewalld have in common. Pure.

import { familyOf, networkContains, parseNetwork } from '../../core/ip.ts';
import type { Script } from '../../script/sh.ts';

export type Action = 'allow' | 'deny' | 'reject';

export interface PortRange {
  readonly first: number;
  readonly last: number;
}

/** The incoming traffic that a rule applies to. */
export interface Traffic extends PortRange {
  readonly protocol: string;
  /** A network in its canonical notation. Undefined for any source. */
  readonly from: string | undefined;
}

export interface Rule extends Traffic {
  /** Undefined if there must be no rule for this traffic. */
  readonly action: Action | undefined;
  readonly zone: string | undefined;
}

/** The SSH connection of this run, as the host sees it. */
export interface LoginConnection {
  readonly client: string;
  readonly port: number;
}

export interface Step {
  /** The change line. */
  readonly what: string;
  readonly script: Script;
}

/** How one firewall gets to the desired state. */
export interface Plan {
  readonly steps: readonly Step[];
  /** Set if the steps remove a rule that admits the login, and no other rule is known to admit it. */
  readonly endsLogin: boolean;
}

/** Reads `80`, `80-90` or ufw's `80:90`. */
export function parsePortRange(text: string): PortRange {
  const [first = Number.NaN, last = first] = text.split(/[-:]/).map(Number);
  return { first, last };
}

export const formatPortRange = ({ first, last }: PortRange, separator = '-'): string =>
  first === last ? `${first}` : `${first}${separator}${last}`;

export const hasPort = ({ first, last }: PortRange, port: number): boolean => first <= port && port <= last;

/** Returns an address or a network as a canonical network, or undefined if it is neither. */
export const toNetwork = (text: string): string | undefined =>
  parseNetwork(text.includes('/') ? text : `${text}/${familyOf(text) === 'IPv6' ? 128 : 32}`)?.text;

export const appliesToLogin = (traffic: Traffic, { client, port }: LoginConnection): boolean =>
  traffic.protocol === 'tcp' &&
  hasPort(traffic, port) &&
  (traffic.from === undefined || networkContains(traffic.from, client));

/** Parses SSH_CONNECTION. A socket for both families reports an IPv4 client as `::ffff:ADDRESS`. */
export function parseLoginConnection(text: string): LoginConnection | undefined {
  const [, client, port] = /^(?:::ffff:(?=\d+\.))?([^\s%]+)\S* \d+ \S+ (\d+)$/.exec(text.trim()) ?? [];
  return client === undefined ? undefined : { client, port: Number(port) };
}
