// A rule that allows any source is a port of the zone. Every other one is a rich rule: firewalld.richlanguage(5).

import { familyOf } from '../../core/ip.ts';
import { memoize, memoizeWeakly } from '../../core/memoize.ts';
import { admitsLogin, allTraffic, type Entry, includes, listDeciding, toEntries } from './effect.ts';
import { type Edit, listConfigurations, toSteps } from './firewalld-edits.ts';
import { emptyZone, type FirewalldState, type RichRule, verbs, type Zone } from './firewalld-zones.ts';
import { listRelated } from './overlap.ts';
import { type Plan, withoutLimit } from './plan.ts';
import {
  type Action,
  appliesToLogin,
  formatPortRange,
  type LoginConnection,
  type PortRange,
  type Rule,
  sourcesOf,
  type Traffic,
  toNetwork,
} from './rule.ts';

function formatRichRule(rule: Traffic, action: Action): string {
  const { from, protocol } = rule;
  const source = from === undefined ? '' : `family="${familyOf(from).toLowerCase()}" source address="${from}" `;
  return `rule ${source}port port="${formatPortRange(rule)}" protocol="${protocol}" ${verbs[action]}`;
}

export function planFirewalld(state: FirewalldState, rule: Rule, login: LoginConnection | undefined): Plan {
  const name = rule.zone ?? state.defaultZone;
  const configurations = listConfigurations(state, name);
  const steps = configurations.flatMap((each) =>
    toSteps(each, listEdits(narrow(each.zone, rule), rule, state.isActive)),
  );
  const { zone, others, entries } = viewsOf(state)(name);
  return {
    steps,
    endsLogin: login !== undefined && configurations.some((each) => endsLogin(each.zone, rule, login)),
    involvesOthers: configurations.some((each) => listOpen(each.zone, rule).some((port) => exceeds(port, rule))),
    entries,
    notes: rule.action === undefined ? [] : describeUnusedZone(state, zone, others, rule),
  };
}

/** Returns a zone that is in effect, the other zones, and what decides the zone's traffic. */
const viewsOf = memoizeWeakly((state: FirewalldState) =>
  memoize((name: string) => {
    const zones = state.isActive ? state.runtime : state.permanent;
    const zone = zones.get(name) ?? emptyZone(name);
    const others = [...zones.values()].filter((other) => other !== zone);
    return { zone, others, entries: [...others.flatMap(listSourceEntries), ...listEntries(zone)] };
  }),
);

const narrow = (zone: Zone, rule: Rule): Zone => ({ ...zone, rules: listRelated(zone.rules, rule) });

/** Lists a zone's entries in the order in which they apply. */
export function listEntries({ name, ports, rules, services, target }: Zone): readonly Entry[] {
  const select = (isSelected: (rule: RichRule) => boolean): readonly Entry[] =>
    rules
      .filter(isSelected)
      .toSorted((a, b) => a.priority - b.priority)
      .flatMap(({ entries }) => entries);
  return [
    ...select(({ priority, action }) => priority < 0 || (priority === 0 && action !== 'allow')),
    ...ports.flatMap((port) => toEntries(`the port ${formatPort(port, port)} of zone ${name}`, 'allow', port)),
    ...services,
    ...select(({ priority, action }) => priority > 0 || (priority === 0 && action === 'allow')),
    ...target,
  ];
}

/** A zone with sources decides their traffic, before the zone of the interface does. */
export const listSourceEntries = (zone: Zone): readonly Entry[] =>
  zone.sources.flatMap((source) => {
    const from = toNetwork(source);
    if (from === undefined) return [];
    const rest = toEntries(`zone ${zone.name}`, 'reject', allTraffic);
    return [...listEntries(zone), ...rest]
      .flatMap((entry) => listDeciding([entry], { ...allTraffic, protocol: entry.protocol, from }))
      .map((entry) => ({ ...entry, label: `${entry.label}, which has the source ${source},` }));
  });

function describeUnusedZone(state: FirewalldState, zone: Zone, others: readonly Zone[], rule: Rule): readonly string[] {
  if (!state.isActive) return [];
  const { uplink } = state;
  const uplinkZone = others.find(({ interfaces }) => uplink !== undefined && interfaces.includes(uplink));
  if (rule.zone === undefined && uplinkZone !== undefined)
    return [`the rule is in zone ${zone.name}, but ${uplink} is in zone ${uplinkZone.name}; set \`zone\``];
  const isUsed = zone.name === state.defaultZone || zone.interfaces.length + zone.sources.length > 0;
  return isUsed ? [] : [`zone ${zone.name} has no interface and no source, so its rules have no effect yet`];
}

const isFor = ({ traffic }: RichRule, rule: Rule): boolean =>
  traffic?.first === rule.first &&
  traffic.last === rule.last &&
  traffic.protocol === rule.protocol &&
  traffic.from === rule.from;

const formatPort = (range: PortRange, { protocol }: Traffic): string => `${formatPortRange(range)}/${protocol}`;

const isRange = ({ first, last }: PortRange): boolean => first <= last;

const exceeds = (range: PortRange, { first, last }: PortRange): boolean => range.first < first || range.last > last;

/** Lists the zone's ranges of ports that the rule may join or split. */
const listOpen = ({ ports }: Zone, rule: Rule): readonly Traffic[] =>
  rule.from === undefined
    ? listRelated(ports, rule).filter((port) => port.protocol === rule.protocol && isRange(overlap(port, rule)))
    : [];

/** Additions come first, so that traffic is never without a rule. */
function listEdits(zone: Zone, rule: Rule, isActive: boolean): readonly Edit[] {
  const { action } = rule;
  const found = zone.rules.filter((other) => isFor(other, rule));
  const removals = found
    .filter((other) => other.action !== action)
    .map((other) => ({ what: `remove rule ${other.action}`, calls: [[`--remove-rich-rule=${other.text}`]] }));
  const open = listOpen(zone, rule);
  if (action === undefined) return [...open.map((port) => closePort(port, rule, isActive)), ...removals];
  if (found.some((other) => other.action === action && other.isPlain)) return removals;

  const opensPort = action === 'allow' && rule.from === undefined;
  if (opensPort && covers(open, rule)) return removals;
  if (action === 'allow' && rule.endsLimit !== true && admitsWithLimit(zone, rule)) return removals;
  const addition = opensPort
    ? openPort(open, rule, isActive)
    : { what: `add rule ${action}`, calls: [[`--add-rich-rule=${formatRichRule(rule, action)}`]] };
  const endsLimit = action === 'allow' && zone.rules.some((other) => limitsRate(other, rule));
  return [endsLimit ? { ...addition, what: `${addition.what} ${withoutLimit}` } : addition, ...removals];
}

/** Whether rich rules with a rate limit admit all of the rule's traffic. One for more sources makes the rule an exemption. */
function admitsWithLimit({ rules }: Zone, rule: Rule): boolean {
  const entries = rules.flatMap((each) =>
    each.action === 'allow' && each.isLimited && !each.hasOtherCondition ? each.entries : [],
  );
  return sourcesOf(rule).every((from) =>
    entries.some((entry) => entry.from === from && includes(entry, { ...rule, from })),
  );
}

/** What exceeds the limit of a rich rule goes on to the other rules. One for fewer sources is an exemption. */
const limitsRate = ({ action, isLimited, entries }: RichRule, rule: Rule): boolean =>
  action === 'allow' &&
  isLimited &&
  listDeciding(entries, rule).some(({ from }) => entries.some((entry) => entry.from === from));

const overlap = (a: PortRange, b: PortRange): PortRange => ({
  first: Math.max(a.first, b.first),
  last: Math.min(a.last, b.last),
});

/** firewalld joins ranges that overlap. */
const covers = (ranges: readonly PortRange[], rule: Rule): boolean =>
  ranges.map((range) => overlap(range, rule)).reduce((count, { first, last }) => count + last - first + 1, 0) >
  rule.last - rule.first;

function portEdit(verb: string, range: PortRange, rule: Rule): Edit {
  const port = formatPort(range, rule);
  return { what: `${verb} port ${port}`, calls: [[`--${verb}-port=${port}`]] };
}

/** firewalld joins the range with those that are `open`, so its inverse must add them again. */
function openPort(open: readonly Traffic[], rule: Rule, isActive: boolean): Edit {
  const all = [rule, ...open];
  const joined = { first: Math.min(...all.map(({ first }) => first)), last: Math.max(...all.map(({ last }) => last)) };
  const closed = isActive || open.length === 0 ? [rule] : [rule, joined];
  const inverse = [
    ...closed.map((range) => [`--remove-port=${formatPort(range, rule)}`]),
    ...open.map((range) => [`--add-port=${formatPort(range, rule)}`]),
  ];
  return { ...portEdit('add', rule, rule), inverse };
}

/**
 * The daemon splits a range, whereas firewall-offline-cmd removes only a whole one. Rich rules keep the rest of the range
 * open until it has been added again, in case the run is killed.
 */
function closePort(open: Traffic, rule: Rule, isActive: boolean): Edit {
  const edit = portEdit('remove', overlap(open, rule), rule);
  const rest = [
    { ...open, last: rule.first - 1 },
    { ...open, first: rule.last + 1 },
  ].filter(isRange);
  if (isActive || rest.length === 0) return edit;
  const calls = [
    rest.map((part) => `--add-rich-rule=${formatRichRule(part, 'allow')}`),
    [`--remove-port=${formatPort(open, rule)}`],
    rest.map((part) => `--add-port=${formatPort(part, rule)}`),
    rest.map((part) => `--remove-rich-rule=${formatRichRule(part, 'allow')}`),
  ];
  return { ...edit, calls };
}

/** Only the rule's own zone counts, because the zone of the login's interface is not known. */
function endsLogin(zone: Zone, rule: Rule, login: LoginConnection): boolean {
  if (rule.action !== undefined || !appliesToLogin(rule, login)) return false;
  const removed = zone.rules.filter((other) => isFor(other, rule));
  const closesPort = rule.from === undefined && zone.ports.some((port) => appliesToLogin(port, login));
  if (!closesPort && !removed.some(({ action }) => action === 'allow')) return false;
  const rules = zone.rules.filter((other) => !removed.includes(other));
  return !admitsLogin(listEntries({ ...zone, rules, ports: closesPort ? [] : zone.ports }), login);
}
