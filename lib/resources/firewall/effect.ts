// Neither ufw nor firewalld can be asked what it does with a packet, so this file compares their rules. Pure.

import { familyOf, networkContains, networksOverlap, parseNetwork } from '../../core/ip.ts';
import { listRelated } from './overlap.ts';
import {
  type Action,
  anywhere,
  appliesToLogin,
  type LoginConnection,
  type PortRange,
  type Rule,
  sourcesOf,
  type Traffic,
} from './rule.ts';

/** The part of a rule, or of a default policy, for one port range and one IP family. The first matching entry decides. */
export interface Entry extends Traffic {
  /** Names it in a note, such as "the ufw rule `allow 22`". */
  readonly label: string;
  readonly action: Action;
  /** `any` for all protocols. */
  readonly protocol: string;
  readonly from: string;
  /** Set if it has a further condition, such as an interface, so that it may apply to only some of this traffic. */
  readonly isNarrowed: boolean;
  /** Set if it has a rate limit. */
  readonly isLimited?: boolean;
  /** Missing for a rule. `published` is a port that Docker publishes on all addresses. */
  readonly origin?: 'policy' | 'published';
}

export const allPorts: PortRange = { first: 1, last: 65_535 };
export const allTraffic: Traffic = { ...allPorts, protocol: 'any', from: undefined };

export const toEntries = (label: string, action: Action, traffic: Traffic, isNarrowed = false): readonly Entry[] =>
  sourcesOf(traffic).map((from) => ({ ...traffic, from, label, action, isNarrowed }));

export const toPolicyEntries = (label: string, action: Action): readonly Entry[] =>
  toEntries(label, action, allTraffic).map((entry) => ({ ...entry, origin: 'policy' }));

const prefixOf = (network: string): number => parseNetwork(network)?.prefix ?? 0;

const includesNetwork = (outer: string, inner: string): boolean =>
  prefixOf(outer) <= prefixOf(inner) && networkContains(outer, inner.replace(/\/.*/, ''));

const includesSource = (outer: Traffic, inner: string): boolean =>
  sourcesOf(outer).some((network) => includesNetwork(network, inner));

export const includes = (outer: Traffic, inner: Traffic & Pick<Entry, 'from'>): boolean =>
  [inner.protocol, 'any'].includes(outer.protocol) &&
  outer.first <= inner.first &&
  inner.last <= outer.last &&
  includesSource(outer, inner.from);

/** Returns the part of the entry that applies to this traffic, if there is one. */
function intersect(entry: Entry, traffic: Traffic): readonly Entry[] {
  const source = traffic.from ?? anywhere[familyOf(entry.from)];
  const [first, last] = [Math.max(entry.first, traffic.first), Math.min(entry.last, traffic.last)];
  if (![traffic.protocol, 'any'].includes(entry.protocol) || first > last || !networksOverlap(entry.from, source))
    return [];
  const from = prefixOf(entry.from) > prefixOf(source) ? entry.from : source;
  return [{ ...entry, first, last, from, protocol: traffic.protocol }];
}

export const overlaps = (a: Traffic, b: Traffic): boolean =>
  toEntries('', 'allow', a).some((entry) => intersect(entry, b).length > 0);

/** Lists the entries that decide some of this traffic, each reduced to that part. */
export function listDeciding(entries: readonly Entry[], traffic: Traffic): readonly Entry[] {
  const parts = listRelated(entries, traffic).flatMap((entry) => intersect(entry, traffic));
  return parts.filter((part) => {
    const first = listRelated(parts, part).find(
      (other) => other === part || (!other.isNarrowed && includes(other, part)),
    );
    return first === part;
  });
}

/** A narrowed entry may or may not apply to the login, so it counts only if it blocks. */
export const admitsLogin = (entries: readonly Entry[], login: LoginConnection): boolean =>
  entries.find((entry) => appliesToLogin(entry, login) && !(entry.isNarrowed && entry.action === 'allow'))?.action ===
  'allow';

/** Whether the entry applies to all of this traffic that has its IP family. */
export const covers = (entry: Entry, traffic: Traffic): boolean =>
  !entry.isNarrowed && toEntries('', entry.action, traffic).some((part) => includes(entry, part));

/** Lists the entries that admit only a part of the traffic that a rule blocks, such as that of a VPN. */
export const listExceptions = (entries: readonly Entry[], rule: Rule): readonly Entry[] =>
  entries.filter((entry) => entry.action === 'allow' && intersect(entry, rule).length > 0 && !covers(entry, rule));

/** Blocking some sources of an open port is what two `firewallRule`s for that port declare. */
const blocksSomeSources = (entry: Entry, rule: Rule): boolean =>
  entry.action !== 'allow' &&
  entry.protocol === rule.protocol &&
  !entry.isNarrowed &&
  prefixOf(entry.from) > prefixOf(rule.from ?? anywhere.IPv4);

const verbs: Readonly<Record<Action, string>> = { allow: 'admits', deny: 'drops', reject: 'rejects' };

/** An entry that decides some of a rule's traffic differently, reduced to that part. */
export interface Exception {
  readonly entry: Entry;
  readonly text: string;
}

/** Says which entries give some of the rule's traffic another result than the rule declares. */
export function describeExceptions(entries: readonly Entry[], rule: Rule): readonly Exception[] {
  const unexpected = entries.filter((entry) => rule.action !== 'allow' || !blocksSomeSources(entry, rule));
  const deciding = listDeciding(unexpected, rule);
  if (rule.action !== undefined) {
    const exceptions = deciding.filter(({ action }) => action !== rule.action);
    return exceptions.map((entry) => ({
      entry,
      text: `${entry.label} comes first, and ${verbs[entry.action]} traffic of this rule`,
    }));
  }
  // A rule for fewer sources is the usual replacement for the removed one.
  const open = deciding.filter(({ action, from }) => action === 'allow' && sourcesOf(rule).includes(from));
  return open.map((entry) => ({ entry, text: `${entry.label} still admits this traffic` }));
}

/** Says which entries admit all sources of a rule before its rate limit applies. One for fewer sources is an exemption. */
export function describeUnlimited(entries: readonly Entry[], rule: Rule): readonly Exception[] {
  if (rule.isLimited !== true) return [];
  return listDeciding(entries, rule)
    .filter((entry) => entry.action === 'allow' && entry.isLimited !== true && !entry.isNarrowed)
    .filter(({ from }) => sourcesOf(rule).includes(from))
    .map((entry) => ({
      entry,
      text: `${entry.label} comes first, and admits traffic of this rule without a rate limit`,
    }));
}

/** Says which allowing entries admit none of a blocking rule's traffic, although they are probably meant to. */
export function describeOverridden(entries: readonly Entry[], rule: Rule): readonly string[] {
  if (rule.action === undefined || rule.action === 'allow') return [];
  // A rule that blocks one source is meant to override the wider rules.
  const exceptions = new Set(rule.from === undefined ? listExceptions(entries, rule) : []);
  const isBlocked = (part: Entry): boolean => listDeciding(entries, part).every(({ action }) => action !== 'allow');
  return entries
    .filter((entry) => exceptions.has(entry) || (entry.action === 'allow' && includes(rule, entry)))
    .filter((entry) => intersect(entry, rule).some(isBlocked))
    .map(
      ({ label }) => `this rule overrides ${label}; to admit only some sources, use firewallRuleAbsent() in its place`,
    );
}

/** Says which entries admit every source to a port that the rule opens only for some. */
export function describeWider(entries: readonly Entry[], rule: Rule): readonly string[] {
  if (rule.action !== 'allow' || rule.from === undefined || prefixOf(rule.from) === 0) return [];
  return listDeciding(entries, { ...rule, from: undefined })
    .filter((entry) => entry.action === 'allow' && prefixOf(entry.from) === 0 && covers(entry, rule))
    .map(({ label }) => `${label} admits every source, so \`from\` restricts nothing until that is removed`);
}
