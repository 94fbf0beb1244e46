// Finds the rule that a playbook has narrowed with `from`, and whose wider form is still on the host.

import { type Fault, fault } from '../../core/faults.ts';
import type { Subject } from '../contract.ts';
import { includes, listDeciding } from './effect.ts';
import { planFor } from './firewall-rule.ts';
import { formatRuleId, parsePortRange, type Rule, sourcesOf } from './rule.ts';
import { type FirewallState, select } from './state.ts';

type Details = NonNullable<Subject['details']>;

export function toRecordedRule({ port = '', from, zone }: Details): Rule {
  const [range = '', protocol = ''] = port.split('/');
  return { ...parsePortRange(range), protocol, from, zone, action: undefined };
}

/** Records do not hold the action of a rule, so the host's entries tell which of them allow. */
export function findWiderRuleFault(
  state: FirewallState,
  leftover: Details,
  declared: readonly Details[],
): Fault | undefined {
  const given = (['ufw', 'firewalld'] as const).find((name) => name === leftover['firewall']);
  const firewall = select(state, given);
  if (firewall === undefined || state[firewall]?.isActive !== true) return undefined;

  const wide = toRecordedRule(leftover);
  const entries = planFor(state, wide, firewall)?.entries ?? [];
  const admitting = listDeciding(entries, wide).filter(
    ({ action, isNarrowed, from }) => action === 'allow' && !isNarrowed && sourcesOf(wide).includes(from),
  );

  const narrow = declared.map(toRecordedRule).find(({ from, ...rule }) => {
    if (from === undefined || sourcesOf(wide).includes(from)) return false;
    const traffic = { ...rule, from };
    const allows = entries.some((entry) => entry.action === 'allow' && entry.from === from && includes(entry, traffic));
    return allows && admitting.some((entry) => includes(entry, traffic));
  });
  if (narrow === undefined) return undefined;

  return fault('firewall-wider-rule', {
    message: `the rule for ${formatRuleId(wide)} is no longer declared, but still admits more sources than ${formatRuleId(narrow)}`,
  });
}
