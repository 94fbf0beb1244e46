// A firewall rule as data, and what the code for ufw and for firewalld have in common. Pure.

import { familyOf, networkContains, parseNetwork } from '../../core/ip.ts';

export type Action = 'allow' | 'deny' | 'reject';

/** What happens to the traffic that no rule matches. */
export interface Policy {
  readonly incoming: Action;
  /** Undefined if the author has not declared it. `deny` stands for dropping and for rejecting. */
  readonly forwarded?: Forwarded | undefined;
}

export type Forwarded = 'allow' | 'deny';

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
  /** Set if it allows with a rate limit. */
  readonly isLimited?: boolean;
  /** Set if it allows, and ends a rate limit that the host has. Otherwise that stays. */
  readonly endsLimit?: boolean;
  readonly zone: string | undefined;
}

/** Returns the action as its author and ufw write it. */
export const actionOf = ({ action, isLimited }: Rule): string | undefined => (isLimited === true ? 'limit' : action);

export const isBlocking = ({ action }: Rule): boolean => action === 'deny' || action === 'reject';

/** The SSH connection of this run, as the host sees it. */
export interface LoginConnection {
  readonly client: string;
  readonly port: number;
}

export const anywhere = { IPv4: '0.0.0.0/0', IPv6: '::/0' } as const;

export const sourcesOf = ({ from }: Traffic): readonly string[] =>
  from === undefined ? Object.values(anywhere) : [from];

/** Reads `80`, `80-90` or ufw's `80:90`. */
export function parsePortRange(text: string): PortRange {
  const [first = Number.NaN, last = first] = text.split(/[-:]/).map(Number);
  return { first, last };
}

export const formatPortRange = ({ first, last }: PortRange, separator = '-'): string =>
  first === last ? `${first}` : `${first}${separator}${last}`;

export const formatPort = (traffic: Traffic): string => `${formatPortRange(traffic)}/${traffic.protocol}`;

export const formatRuleId = (rule: Omit<Rule, 'action'>): string =>
  `${formatPort(rule)}${rule.from === undefined ? '' : ` from ${rule.from}`}${rule.zone === undefined ? '' : ` in ${rule.zone}`}`;

const hasPort = ({ first, last }: PortRange, port: number): boolean => first <= port && port <= last;

/** Returns an address or a network as a canonical network, or undefined if it is neither. */
export const toNetwork = (text: string): string | undefined =>
  parseNetwork(text.includes('/') ? text : `${text}/${familyOf(text) === 'IPv6' ? 128 : 32}`)?.text;

export const appliesToLogin = (traffic: Traffic, { client, port }: LoginConnection): boolean =>
  ['tcp', 'any'].includes(traffic.protocol) &&
  hasPort(traffic, port) &&
  (traffic.from === undefined || networkContains(traffic.from, client));

/** Parses SSH_CONNECTION. A socket for both families reports an IPv4 client as `::ffff:ADDRESS`. */
export function parseLoginConnection(text: string): LoginConnection | undefined {
  const [, client, port] = /^(?:::ffff:(?=\d+\.))?([^\s%]+)\S* \d+ \S+ (\d+)$/.exec(text.trim()) ?? [];
  return client === undefined ? undefined : { client, port: Number(port) };
}

export const describeLogin = (login: LoginConnection | undefined): string =>
  `this SSH login, from ${login?.client} to port ${login?.port}`;
