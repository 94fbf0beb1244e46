// The default policy of a zone is its target, which changes only with a reload. Until the next one, a rich rule with the
// lowest precedence has the same effect.

import { allTraffic, type Entry, toEntries } from './effect.ts';
import { listEntries, listSourceEntries } from './firewalld.ts';
import { type Configuration, type Edit, listConfigurations, toSteps } from './firewalld-edits.ts';
import { type FirewalldState, type RichRule, verbs, type Zone } from './firewalld-zones.ts';
import type { Step } from './plan.ts';
import type { Action } from './rule.ts';

/** `default` rejects everything but ICMP. */
const targets: Readonly<Record<Action, string>> = { allow: 'ACCEPT', deny: 'DROP', reject: 'default' };

const formatLastRule = (action: Action): string => `rule priority="32767" ${verbs[action]}`;
const isLastRule = ({ text, action }: RichRule): boolean => text === formatLastRule(action);

export const listPolicySteps = (state: FirewalldState, zone: string, incoming: Action): readonly Step[] =>
  listConfigurations(state, zone).flatMap((each) => toSteps(each, listEdits(each, incoming)));

function listEdits({ label, zone }: Configuration, incoming: Action): readonly Edit[] {
  const lastRules = zone.rules.filter(isLastRule);
  const removals = lastRules
    .filter(({ action }) => action !== incoming)
    .map(({ action, text }) => ({ what: `remove default rule ${action}`, calls: [[`--remove-rich-rule=${text}`]] }));
  const hasTarget = zone.targetName === targets[incoming] || (incoming === 'reject' && /REJECT/.test(zone.targetName));
  if (hasTarget || lastRules.some(({ action }) => action === incoming)) return removals;

  const what = `set default policy ${incoming}`;
  const edit =
    label === 'permanent'
      ? { what, calls: [[`--set-target=${targets[incoming]}`]], inverse: [[`--set-target=${zone.targetName}`]] }
      : { what, calls: [[`--add-rich-rule=${formatLastRule(incoming)}`]] };
  return [...(incoming === 'allow' ? [] : keepIcmp(zone)), edit, ...removals];
}

/** The target DROP also drops ICMP, such as pings. A zone that has admitted it goes on doing so, as ufw does. */
function keepIcmp({ targetName, protocols, invertsIcmpBlocks }: Zone): readonly Edit[] {
  const missing = ['icmp', 'ipv6-icmp'].filter((protocol) => !protocols.includes(protocol));
  if (invertsIcmpBlocks || !['default', 'ACCEPT'].includes(targetName) || missing.length === 0) return [];
  return [{ what: 'keep admitting ICMP', calls: [missing.map((protocol) => `--add-protocol=${protocol}`)] }];
}

/** Lists what decides the traffic of the default route's interface, once the zone `name` has this policy. */
export function listUplinkEntries(state: FirewalldState, name: string, incoming: Action): readonly Entry[] {
  const zones = [...(state.isActive ? state.runtime : state.permanent).values()];
  const own =
    zones.find(({ interfaces }) => interfaces.includes(state.uplink ?? '')) ??
    zones.find((zone) => zone.name === state.defaultZone);
  const withPolicy = (zone: Zone): Zone =>
    zone.name === name
      ? { ...zone, rules: zone.rules.filter((rule) => !isLastRule(rule)), target: toEntries('', incoming, allTraffic) }
      : zone;
  return [...zones.map(withPolicy).flatMap(listSourceEntries), ...(own ? listEntries(withPolicy(own)) : [])];
}
