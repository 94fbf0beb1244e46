// The notes and faults of a rule that is in place: why traffic may not get the result that it declares.

import { type Fault, fault, type HostDeclarations } from '../../core/faults.ts';
import { groupBy } from '../../core/objects.ts';
import { type Remark, withId } from '../note-ids.ts';
import {
  covers,
  describeExceptions,
  describeOverridden,
  describeUnlimited,
  describeWider,
  type Entry,
  type Exception,
} from './effect.ts';
import { listRelated } from './overlap.ts';
import type { Plan } from './plan.ts';
import { anywhere, formatRuleId, isBlocking, type Rule } from './rule.ts';
import type { Firewall, FirewallState } from './state.ts';

export function listRuleRemarks(
  state: FirewallState,
  rule: Rule,
  firewall: Firewall,
  plan: Plan | undefined,
): readonly Remark[] {
  if (firewall === undefined || plan === undefined || plan.steps.length > 0) return [];
  const isActive = state[firewall]?.isActive !== false;
  const related = listRelated(plan.entries, rule);
  const entries = [...listRelated(state.published, rule), ...related];
  const forRule = (id: string, texts: readonly string[]): readonly Remark[] =>
    withId(
      id,
      [...new Set(texts)].map((text) => `${formatRuleId(rule)}: ${text}`),
    );

  // A rule has an entry for each IP family and each range of ports.
  const exceptions = groupBy(
    [...describeExceptions(entries, rule), ...describeUnlimited(entries, rule)],
    ({ text }) => text,
  );
  return [
    ...(isActive ? [] : [describeInactive(firewall, rule)]),
    ...forRule('firewall-rule-unused', plan.notes),
    ...[...exceptions].flatMap(([text, parts]) => {
      const defeating = parts.find(({ entry }) => isActive && defeats(entry, rule, state));
      return defeating === undefined
        ? forRule('firewall-exception', [text])
        : [toFault(defeating, rule, state, [...state.published, ...plan.entries])];
    }),
    ...forRule('firewall-rule-overridden', describeOverridden(related, rule)),
    ...forRule('firewall-wider-rule', describeWider(entries, rule)),
  ];
}

/** A firewall that is off admits everything, so only a rule that restricts traffic fails. */
function describeInactive(firewall: NonNullable<Firewall>, { action, isLimited }: Rule): Remark {
  const [message, fix] = [
    `${firewall} is not active, so its rules have no effect yet`,
    'turn it on with firewallEnabled()',
  ];
  if (action !== 'deny' && action !== 'reject' && isLimited !== true)
    return { id: 'firewall-inactive', text: `${message}; ${fix}` };

  const isIntended = (declared: HostDeclarations): boolean =>
    declared.valueOf('firewall running') === 'true' || declared.valueOf(`unit ${firewall} running`) === 'false';
  return fault('firewall-inactive', { message, fix, isIntended });
}

/** Whether the entry gives all of the rule's traffic, in its IP family, the opposite result. */
function defeats(entry: Entry, rule: Rule, { docker }: FirewallState): boolean {
  const blocks = isBlocking(rule);
  if (entry.origin === 'published')
    return blocks && docker?.isFiltered !== true && covers({ ...entry, isNarrowed: false }, rule);
  // A removed rule for one source may have been a ban, whose end is meant to admit it.
  if (rule.action === undefined && (rule.from !== undefined || entry.origin === 'policy')) return false;
  return (!blocks || entry.action === 'allow') && covers(entry, rule);
}

function toFault({ entry, text }: Exception, rule: Rule, state: FirewallState, entries: readonly Entry[]): Fault {
  const ids = entries
    .filter(({ label }) => label === entry.label)
    .flatMap((whole) => listRuleIds(whole, [undefined, rule.zone, state.firewalld?.defaultZone]));
  return fault('firewall-exception', {
    message: `${formatRuleId(rule)}: ${text}`,
    fix:
      entry.origin === 'published'
        ? 'publish it only on a private address, such as 127.0.0.1, or filter it in the chain DOCKER-USER'
        : 'remove that, with firewallRuleAbsent() or a command, or declare it with firewallRule()',
    isIntended: (declared) =>
      ids.some((id) => id !== formatRuleId(rule) && (declared.valueOf(`firewall ${id}`) ?? 'absent') !== 'absent'),
  });
}

/** Returns the ids that a `firewallRule` for this entry can have. */
function listRuleIds(entry: Entry, zones: readonly (string | undefined)[]): readonly string[] {
  const isForAnyone = entry.from === anywhere.IPv4 || entry.from === anywhere.IPv6;
  const sources = isForAnyone ? [undefined, entry.from] : [entry.from];
  return sources.flatMap((from) => zones.map((zone) => formatRuleId({ ...entry, from, zone })));
}
