// Compares what is in force with the declared settings and rules.

import { isIP } from 'node:net';
import { type Diagnostic, type Fault, fault } from '../../../lib/index.ts';
import { displayName } from '../sql.ts';
import { settingsFix } from './checks.ts';
import { type EarlierRule, findHidingRules } from './earlier-rules.ts';
import { renderSetting } from './files.ts';
import { isLoopback, parseNetwork } from './networks.ts';
import { type Declaration, listListenAddresses, type Observation } from './observation.ts';
import type { Entry } from './rules.ts';

export function findFaults(declaration: Declaration, seen: Observation): readonly Fault[] {
  // With --check, the server cannot have a setting that is not written yet.
  const written = Object.entries(declaration.settings).filter((entry) => seen.written.includes(renderSetting(entry)));
  const settled = { ...declaration, settings: Object.fromEntries(written) };
  const mayListenElsewhere =
    listListenAddresses(declaration.settings) !== undefined && listListenAddresses(settled.settings) === undefined;

  const ofSettings = [...findUnreadFiles(declaration, seen), ...findIgnoredSettings(settled, seen)];
  const ofRules = [
    ...findIneffectiveRules(declaration, seen),
    ...(mayListenElsewhere ? [] : findUnreachableRules(declaration.entries, seen)),
  ];
  return [
    ...ofSettings.map((details) => fault('postgres-setting-ignored', details)),
    ...ofRules.map((details) => fault('postgres-rule-ineffective', details)),
  ];
}

function findUnreadFiles({ cluster, settings }: Declaration, { hasInclude }: Observation): readonly Diagnostic[] {
  if (hasInclude || Object.keys(settings).length === 0) return [];
  const message = `the server reads no file in conf.d, because ${cluster.directory}/postgresql.conf includes none`;
  return [{ message, fix: "add include_dir = 'conf.d' at its end" }];
}

function findIgnoredSettings({ cluster, settings }: Declaration, seen: Observation): readonly Diagnostic[] {
  const problems = seen.settingProblems
    .filter(({ name }) => seen.hasInclude && Object.hasOwn(settings, name))
    .map(({ name, problem }) => ({ message: `${name}: ${problem}`, fix: settingsFix }));

  const unbound = (problems.length > 0 || !seen.hasInclude ? [] : (listListenAddresses(settings) ?? []))
    .filter((entry) => !listensAt(entry, seen))
    .map((entry) => ({
      message: `listen_addresses: the server does not listen at ${entry}`,
      fix: `name only addresses that the host has, and whose port is free; if that holds now, restart ${cluster.unit}`,
    }));

  const tls = [seen.tlsError ?? []].flat().map((error) => ({
    message: `the server rejects its TLS settings, and would not start again: ${error}`,
    fix: "correct them; for a key of `certificate`, set owner: 'postgres'",
  }));
  return [...problems, ...unbound, ...tls];
}

function listensAt(entry: string, { listening, resolved }: Observation): boolean {
  if (listening === undefined) return true;

  const addresses = resolved.find(([name]) => name === entry)?.slice(1) ?? [entry === '*' ? '0.0.0.0' : entry];
  const toKey = (address: string): string => {
    const bare = address.replace(/%.*/, '');
    return isIP(bare) === 0 ? bare : `${isIP(bare)} ${parseNetwork(bare).value}`;
  };
  // Next to a wildcard, the socket of a single address cannot be bound, and is not needed.
  const toKeys = (address: string): readonly string[] => [toKey(address), `${isIP(address)} 0`];
  return addresses.flatMap(toKeys).some((key) => listening.map(toKey).includes(key));
}

export const describeEntry = ({ database, user, from }: Entry): string =>
  `the rule for ${displayName(user)} on ${displayName(database)} from ${from}`;

export const describeRule = ({ place, method, needsCertificate }: EarlierRule): string =>
  `${place} (${method}${needsCertificate ? ' with a client certificate' : ''})`;

/** Between quotes, the syntax of pg_hba.conf is only a name. Any other missing name may be created later. */
const looksLikeSyntax = (name: string): boolean => /^[+@]|[,*%]|^same(?:user|role|group)$/.test(name);

function findIneffectiveRules(
  { entries, rulesFile, addresses }: Declaration,
  seen: Observation,
): readonly Diagnostic[] {
  if (entries.length > 0 && seen.rulesFile !== rulesFile) {
    const message = `the server reads its rules from ${seen.rulesFile}, and not from ${rulesFile}`;
    return [{ message, fix: 'restart it, and set hba_file only in its configuration files' }];
  }

  const hidden = entries.flatMap((entry) => {
    const rules = findHidingRules(entry, { ...seen, addresses });
    if (rules.length === 0) return [];
    const message = `${describeEntry(entry)} is hidden by ${rules.map(describeRule).join(' and ')}`;
    return { message, fix: "remove that line, or move it below konverge's block" };
  });

  const unknown = seen.missing.filter(looksLikeSyntax).map((name) => ({
    message: `an access rule names ${displayName(name)}, and there is no user or database of that name`,
    fix: 'write a rule for each name, or use `all`',
  }));

  const closed = seen.closed.map(({ database, user }) => ({
    message: `an access rule names ${displayName(user)}, who may not connect to ${displayName(database)}`,
    fix: 'ensure a postgresGrant for it, or remove the rule',
  }));
  return [...hidden, ...unknown, ...closed];
}

/** Many rules list clients of both IP versions, also for a host that has only one of them. */
function findUnreachableRules(entries: readonly Entry[], { listening }: Observation): readonly Diagnostic[] {
  if (listening === undefined) return [];

  const sockets = listening.map(parseNetwork);
  const isReachable = ({ network }: Entry): boolean =>
    isLoopback(network)
      ? sockets.some((socket) => socket.value === 0n || isLoopback(socket))
      : sockets.some((socket) => socket.bits === network.bits && !isLoopback(socket));

  const groups = Map.groupBy(entries, ({ database, user, network }) =>
    [database, user, isLoopback(network)].join('\0'),
  );
  return [...groups.values()]
    .filter((group) => !group.some(isReachable))
    .flatMap((group) => group.slice(0, 1))
    .map((entry) => ({
      message: `${describeEntry(entry)} admits nobody, because the server listens ${listening.length === 0 ? 'at no address' : `only at ${listening.join(', ')}`}`,
      fix: "set listen_addresses, for example to '*'",
    }));
}
