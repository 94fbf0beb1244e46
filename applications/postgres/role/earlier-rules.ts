// Finds out which rule of pg_hba.conf decides a login. The server lists its rules, but cannot be asked that.

import { isIP } from 'node:net';
import { z } from '../../../lib/index.ts';
import { blockNames, selectRules } from '../hba.ts';
import { literal } from '../sql.ts';
import { contains, type Network, overlap, parseNetwork, splitAt } from './networks.ts';
import { coversDatabase, type Entry } from './rules.ts';

export const earlierRule = z.object({
  /** Its file and line. */
  place: z.string(),
  type: z.string(),
  databases: z.array(z.string()),
  /** With the members of each `+group`. */
  users: z.array(z.string()),
  address: z.string(),
  netmask: z.string().nullable(),
  method: z.string(),
  needsCertificate: z.boolean(),
});
export type EarlierRule = z.infer<typeof earlierRule>;

/** Selects the rules for TCP above konverge's block. Their options stay on the host, because they may hold passwords. */
export const selectEarlierRules = `WITH rule AS (${selectRules})
SELECT jsonb_build_object('place', file || ':' || line_number, 'type', type, 'databases', database,
  'users', user_name || ARRAY(WITH RECURSIVE members (id) AS (
    SELECT oid FROM pg_roles WHERE '+' || rolname = ANY (user_name)
    UNION SELECT member FROM pg_auth_members JOIN members ON roleid = id) SELECT pg_get_userbyid(id)::text COLLATE "default" FROM members),
  'address', address, 'netmask', netmask, 'method', auth_method,
  'needsCertificate', EXISTS (SELECT FROM unnest(options) option WHERE option ~ '^clientcert='))
FROM rule WHERE block IS NULL AND error IS NULL AND type <> 'local'
  AND position < ALL (SELECT position FROM rule WHERE block = ${literal(blockNames.access)}) ORDER BY position`;

export interface RuleContext {
  readonly rules: readonly EarlierRule[];
  readonly hasTls: boolean;
  /** The host's own addresses, each with the length of its prefix. */
  readonly addresses: readonly string[];
}

/** A rule with a host name gives none, because that depends on DNS at the time of the login. */
function listNetworks({ address, netmask }: EarlierRule, own: readonly string[]): readonly Network[] {
  if (address === 'all') return ['0.0.0.0/0', '::/0'].map(parseNetwork);
  if (address === 'samenet') return own.map(parseNetwork);
  if (address === 'samehost') return own.map((each) => parseNetwork(each.replace(/\/.*/, '')));
  return isIP(address) === 0 || address.includes('%') || netmask === null
    ? []
    : [parseNetwork(`${address}/${netmask}`)];
}

/** From version 16, a name that starts with a slash is a regular expression. */
function matches(token: string, name: string): boolean {
  if (!token.startsWith('/') || ['all', 'replication'].includes(name)) return token === name;
  try {
    return new RegExp(token.slice(1)).test(name);
  } catch {
    return false;
  }
}

function coversNames({ databases, users }: EarlierRule, { database, user }: Entry): boolean {
  const isOwnDatabase = database === user && user !== 'all';
  const hasDatabase = (token: string): boolean =>
    coversDatabase(token, database) || matches(token, database) || (isOwnDatabase && /^same(?:user|role)$/.test(token));
  return databases.some(hasDatabase) && users.some((token) => token === 'all' || matches(token, user));
}

const appliesTo = ({ type }: EarlierRule, isEncrypted: boolean): boolean =>
  ['host', 'hostnogssenc', isEncrypted ? 'hostssl' : 'hostnossl'].includes(type);

/** With `md5`, the server uses SCRAM for a user who has such a hash. */
const asksForPassword = ({ method, needsCertificate }: EarlierRule): boolean =>
  ['scram-sha-256', 'md5'].includes(method) && !needsCertificate;

interface Candidate {
  readonly rule: EarlierRule;
  readonly network: Network;
}

/** Lists the rule that decides for each part of the network, or undefined for a part that none matches. */
function listWinners(network: Network, all: readonly Candidate[]): readonly (EarlierRule | undefined)[] {
  const candidates = all.filter((each) => overlap(each.network, network));
  const [first] = candidates;
  if (first === undefined || contains(first.network, network)) return [first?.rule];
  return splitAt(network, first.network).flatMap((half) => listWinners(half, candidates));
}

/** Returns the earlier rules that decide all logins of the entry in another way, or none if a password decides any. */
export function findHidingRules(entry: Entry, { rules, hasTls, addresses }: RuleContext): readonly EarlierRule[] {
  const encryptions = entry.tls ? [true] : [false, ...(hasTls ? [true] : [])];
  const winners = encryptions.flatMap((isEncrypted) => {
    const candidates = rules
      .filter((rule) => appliesTo(rule, isEncrypted) && coversNames(rule, entry))
      .flatMap((rule) => listNetworks(rule, addresses).map((network) => ({ rule, network })));
    return listWinners(entry.network, candidates);
  });

  const hiding = winners.flatMap((rule) => (rule === undefined || asksForPassword(rule) ? [] : rule));
  // The client chooses the encryption, so it can always get to a rule that trusts it.
  const isTrusted = hiding.some((rule) => rule.method === 'trust' && coversAddresses(rule, entry, addresses));
  return hiding.length === winners.length || isTrusted ? [...new Set(hiding)] : [];
}

const coversAddresses = (rule: EarlierRule, entry: Entry, own: readonly string[]): boolean =>
  listNetworks(rule, own).some((network) => contains(network, entry.network));

/** Returns an earlier rule that restricts some plain logins of the entry, which it would no longer do from below. */
export function findOverruledRule(entry: Entry, { rules, addresses }: RuleContext): EarlierRule | undefined {
  const sharesNames = (rule: EarlierRule): boolean =>
    coversNames(
      {
        ...rule,
        ...(entry.database === 'all' && { databases: ['all'] }),
        ...(entry.user === 'all' && { users: ['all'] }),
      },
      entry,
    );

  const relevant = rules.filter((rule) => appliesTo(rule, false) && sharesNames(rule));
  const last = relevant.findIndex((rule) => coversNames(rule, entry) && coversAddresses(rule, entry, addresses));
  return (last === -1 ? relevant : relevant.slice(0, last + 1)).find(
    (rule) =>
      !asksForPassword(rule) &&
      rule.method !== 'trust' &&
      listNetworks(rule, addresses).some((network) => overlap(network, entry.network)),
  );
}
