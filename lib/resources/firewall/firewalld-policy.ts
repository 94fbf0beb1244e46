// A zone's target decides both the incoming and the forwarded traffic that no rule matches, and changes only with a reload.
// So a running firewalld keeps its target, and gets the policy as a rich rule with the lowest precedence, also for the
// next boot. That rule applies only to incoming traffic.

import { allTraffic, type Entry, toEntries } from './effect.ts';
import { listEntries, listSourceEntries } from './firewalld.ts';
import { type Edit, listConfigurations, toSteps } from './firewalld-edits.ts';
import { emptyZone, type FirewalldState, type RichRule, verbs, type Zone } from './firewalld-zones.ts';
import type { Step } from './plan.ts';
import type { Action, Forwarded, Policy } from './rule.ts';

/** `default` rejects everything but ICMP. */
const targets: Readonly<Record<Action, string>> = { allow: 'ACCEPT', deny: 'DROP', reject: 'default' };

const formatLastRule = (action: Action): string => `rule priority="32767" ${verbs[action]}`;
const isLastRule = ({ text, action }: RichRule): boolean => text === formatLastRule(action);

const isTargetFor = (target: string, action: Action): boolean =>
  target === targets[action] || (action === 'reject' && /REJECT/.test(target));

const hasLastRule = ({ rules }: Zone, action: Action): boolean =>
  rules.some(({ text }) => text === formatLastRule(action));

export const admitsIncoming = (zone: Zone): boolean =>
  (zone.rules.find(isLastRule)?.action ?? (isTargetFor(zone.targetName, 'allow') ? 'allow' : 'deny')) === 'allow';

export const forwardedBy = (target: string): Forwarded => (isTargetFor(target, 'allow') ? 'allow' : 'deny');

export const zoneOf = (state: FirewalldState, label: 'permanent' | 'runtime', name: string): Zone =>
  state[label].get(name) ?? emptyZone(name);

/** Returns the target that the permanent configuration gets. One that already has the policy stays as it is. */
export function chooseTarget(state: FirewalldState, name: string, { incoming, forwarded }: Policy): string {
  const zone = zoneOf(state, 'permanent', name);
  const suits = (target: string): boolean => forwarded === undefined || forwarded === forwardedBy(target);
  const hasPolicy = isTargetFor(zone.targetName, incoming) || hasLastRule(zone, incoming);
  if (hasPolicy && suits(zone.targetName)) return zone.targetName;

  if (state.isActive) return zoneOf(state, 'runtime', name).targetName;
  return [targets[incoming], zone.targetName].find(suits) ?? targets[forwarded ?? incoming];
}

export const listPolicySteps = (state: FirewalldState, name: string, policy: Policy): readonly Step[] =>
  listConfigurations(state, name).flatMap((each) => {
    const target = each.label === 'permanent' ? chooseTarget(state, name, policy) : each.zone.targetName;
    const closing = policy.forwarded === 'deny' && each.zone.forwardsWithin ? [closeForwarding] : [];
    return [
      ...toSteps(each, listEdits(each.zone, policy.incoming, target)),
      ...toSteps(each, closing).map((step) => ({ ...step, isRepair: true })),
    ];
  });

const closeForwarding: Edit = { what: 'stop forwarding between the interfaces', calls: [['--remove-forward']] };

function listEdits(zone: Zone, incoming: Action, target: string): readonly Edit[] {
  const what = `set default policy ${incoming}`;
  const isByTarget = isTargetFor(target, incoming);
  const addRule = { what, calls: [[`--add-rich-rule=${formatLastRule(incoming)}`]] };
  const setTarget = {
    what: isByTarget ? what : `set default policy ${forwardedBy(target)} for forwarded traffic`,
    calls: [[`--set-target=${target}`]],
    inverse: [[`--set-target=${zone.targetName}`]],
  };
  const edits = [
    ...(isByTarget || hasLastRule(zone, incoming) ? [] : [addRule]),
    ...(target === zone.targetName ? [] : [setTarget]),
  ];

  const removals = zone.rules
    .filter((rule) => isLastRule(rule) && rule.action !== incoming)
    .map(({ action, text }) => ({ what: `remove default rule ${action}`, calls: [[`--remove-rich-rule=${text}`]] }));
  return [...(incoming === 'allow' || edits.length === 0 ? [] : keepIcmp(zone)), ...edits, ...removals];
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
