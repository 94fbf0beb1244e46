// Writes the access rules to pg_hba.conf, where the first matching rule decides.

import { type AnyResource, block, blockAbsent, type Change } from '../../../lib/index.ts';
import { blockNames } from '../hba.ts';
import { identifier } from '../sql.ts';
import { contains, type Network, parseNetwork, prefixLength } from './networks.ts';
import type { PostgresVars } from './vars.ts';

/** An access rule for one address or network. */
export interface Entry {
  readonly database: string;
  readonly user: string;
  readonly from: string;
  readonly network: Network;
  readonly tls: boolean;
}

export const listEntries = (access: PostgresVars['access']): readonly Entry[] =>
  access.flatMap((rule) => rule.from.map((from) => ({ ...rule, from, network: parseNetwork(from) })));

/** The database `all` does not include the connections of standbys. */
export const coversDatabase = (outer: string, inner: string): boolean =>
  outer === inner || (outer === 'all' && inner !== 'replication');

const covers = (outer: Entry, inner: Entry): boolean =>
  coversDatabase(outer.database, inner.database) &&
  [inner.user, 'all'].includes(outer.user) &&
  contains(outer.network, inner.network);

/** Lists the rules without `tls` that are narrower than one with it, whose rejection would hide them. */
export const listExceptions = (entries: readonly Entry[]): readonly Entry[] =>
  entries.filter(
    (entry) => !entry.tls && entries.some((other) => other.tls && covers(other, entry) && !covers(entry, other)),
  );

/** It is larger than that of each rule that covers this one. */
const specificity = ({ database, user, network }: Entry): number =>
  Number(database !== 'all') + Number(user !== 'all') + prefixLength(network);

const toToken = (name: string, keywords: readonly string[]): string =>
  keywords.includes(name) ? name : identifier(name);

function render(type: string, { database, user, from, network }: Entry, method: string): string {
  const address = from.includes('/') ? from : `${from}/${network.bits}`;
  return `${type} ${toToken(database, ['all', 'replication'])} ${toToken(user, ['all'])} ${address} ${method}`;
}

/** The block at the end leaves the existing rules in force. Those must not admit what `tls` forbids, so the other is first. */
export function accessBlocks(path: string, entries: readonly Entry[]): readonly AnyResource[] {
  const access = entries.map((entry) => render(entry.tls ? 'hostssl' : 'host', entry, 'scram-sha-256'));
  const rejections = [...entries.filter(({ tls }) => tls), ...listExceptions(entries)]
    .toSorted((a, b) => specificity(b) - specificity(a))
    .map((entry) => render('hostnossl', entry, entry.tls ? 'reject' : 'scram-sha-256'));

  // Within another block, it would be lost when that is written.
  const isFirstRuleOrBlock = (line: string): boolean => /^\s*(?:[^#\s]|#.*\bBEGIN\b)/.test(line);
  return [
    rulesBlock(path, blockNames.access, access),
    rulesBlock(path, blockNames.rejections, rejections, { above: isFirstRuleOrBlock }),
  ];
}

/** Other lines may hold a password, such as that of an LDAP server. */
const ownLine = /^host(?:ssl|nossl)? .* (?:scram-sha-256|reject)$/;

/** The file is private, so `block` would hide the rules that it removes. */
function rulesBlock(
  path: string,
  name: string,
  lines: readonly string[],
  placement: Pick<Parameters<typeof block>[1], 'above'> = {},
): ReturnType<typeof block> {
  const resource =
    lines.length === 0 ? blockAbsent(path, name) : block(path, { name, content: lines.join('\n'), ...placement });

  return {
    ...resource,
    diff(state, prior) {
      const changes = resource.diff(state, prior);
      if (changes.length === 0) return changes;

      const pattern = new RegExp(`# BEGIN ${name} \\(konverge\\)(.*?)# END ${name} `, 's');
      const written = (pattern.exec(state.content?.toString() ?? '')?.[1] ?? '').split(/\r?\n/).filter(Boolean);
      const before = written.map((line) => (ownLine.test(line) ? line : 'a line that konverge has not written'));
      const describe = (verb: string, own: readonly string[], others: readonly string[]): readonly Change[] =>
        own.filter((line) => !others.includes(line)).map((line) => ({ path: `${verb} ${line}`, isDetail: true }));

      const toText = (rows: readonly string[]): string => rows.map((row) => `${row}\n`).join('');
      const text = { before: toText(before), after: toText(lines) };
      return [
        ...changes.map((change) => (change.text === undefined ? change : { ...change, text })),
        ...describe('remove', before, lines),
        ...describe('add', lines, before),
      ];
    },
  };
}
