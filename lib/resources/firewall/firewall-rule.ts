import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { parseNetwork } from '../../core/ip.ts';
import type { AnyResource, Change, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { onlyRootCanRead } from '../needs-root.ts';
import { type Note, withId } from '../note-ids.ts';
import { undoneBy } from '../rollback/undo.ts';
import { firewallRuleSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { describeExceptions, describeOverridden, describeUnlimited, describeWider } from './effect.ts';
import { planFirewalld } from './firewalld.ts';
import { type Plan, withoutLimit } from './plan.ts';
import {
  actionOf,
  appliesToLogin,
  describeLogin,
  formatPortRange,
  type LoginConnection,
  parsePortRange,
  type Rule,
  toNetwork,
} from './rule.ts';
import {
  ambiguityError,
  checkSelection,
  type Firewall,
  type FirewallState,
  firewallProbe,
  notInstalledError,
  select,
} from './state.ts';
import { listUnfinished, stepsScript, undoSteps } from './steps.ts';
import { planUfw } from './ufw.ts';

export interface FirewallRuleAbsentOptions {
  /** The source: an address or a network. Default: any. */
  readonly from?: string;
  /** Default: the one that is active, or else the one that is installed. */
  readonly firewall?: 'ufw' | 'firewalld';
  /** firewalld's zone. Default: the default zone. ufw has none, and ignores it. */
  readonly zone?: string;
}

export interface FirewallRuleOptions extends FirewallRuleAbsentOptions {
  /** `deny` drops packets, and `reject` answers them with an error. Both take precedence over `allow`, the default. */
  readonly action?: 'allow' | 'deny' | 'reject';
  /** With `allow`, rejects a client from its sixth connection within 30 seconds. Only ufw has this. */
  readonly limit?: boolean;
}

/**
 * Allows or blocks incoming traffic to a port, with ufw or firewalld. `firewallEnabled` turns the firewall on. A note
 * names each other rule that decides some of this traffic differently.
 * @throws BadInput for an invalid option; Refused if the rule would block this run's SSH login
 * @example
 * ```ts
 * await ensure(firewallRule('443/tcp'), firewallRule('5432/tcp', { from: '10.0.0.0/24' }));
 * ```
 */
export function firewallRule(port: string, options: FirewallRuleOptions = {}): Resource<FirewallState> {
  const { action = 'allow', limit = false, firewall } = options;
  const title = `firewallRule ${port}`;
  if (!['allow', 'deny', 'reject'].includes(action)) {
    const fix = "use 'allow', 'deny' or 'reject'; for a rate limit, set limit: true";
    throw badInput(`${title}: unknown action '${action}'`, { fix });
  }
  if (typeof limit !== 'boolean')
    throw badInput(`${title}: limit is not a boolean`, { fix: 'use true or false; the rate cannot be changed' });

  const isLimited = limit && action === 'allow';
  if (isLimited && firewall === 'firewalld') throw badInput(`${title}: ${noLimit.message}`, { fix: noLimit.fix });

  const effect = { action, ...(isLimited && { isLimited }) };
  const rule = { ...toRule(title, port, options), ...effect };
  return ruleResource('firewallRule', rule, firewall);
}

/** The limit of a rich rule counts all clients together, so one of them could lock out the others. */
const noLimit = {
  message: 'firewalld has no rate limit for each client, which `limit` needs',
  fix: 'remove `limit`, and restrict the sources with `from`',
};

/**
 * Removes the rule for this port and source, whatever its action. A note names each other rule that keeps the port open.
 * @throws BadInput for an invalid option; Refused if no other rule admits this run's SSH login
 * @example
 * ```ts
 * await ensure(firewallRuleAbsent('8080/tcp'));
 * ```
 */
export function firewallRuleAbsent(port: string, options: FirewallRuleAbsentOptions = {}): Resource<FirewallState> {
  return ruleResource('firewallRuleAbsent', toRule(`firewallRuleAbsent ${port}`, port, options), options.firewall);
}

function toRule(title: string, port: string, { from, firewall, zone }: FirewallRuleAbsentOptions): Rule {
  const invalid = (what: string, fix: string): KonvergeError => badInput(`${title}: ${what}`, { fix });
  const [, ports = '', protocol = ''] = /^(\d+(?:-\d+)?)\/(tcp|udp)$/.exec(port) ?? [];
  const range = parsePortRange(ports);
  if (!(range.first >= 1 && range.first <= range.last && range.last <= 65_535))
    throw invalid('this is not a port or a port range with a protocol', "write '443/tcp' or '60000-61000/udp'");
  const network = from === undefined ? undefined : toNetwork(from);
  if (from !== undefined && network === undefined)
    throw invalid(
      `from is '${from}'`,
      'write an address or a network, such as 10.0.0.0/24, or leave it out for any source',
    );
  if (from !== undefined && parseNetwork(from)?.hasHostBits === true)
    throw invalid(
      `${from} has host bits set`,
      `write ${network} for the network, or the address without a prefix length`,
    );
  checkSelection(title, firewall, zone);
  return { ...range, protocol, from: network, zone, action: undefined };
}

const formatPort = (rule: Rule): string => `${formatPortRange(rule)}/${rule.protocol}`;

const formatId = (rule: Rule): string =>
  `${formatPort(rule)}${rule.from === undefined ? '' : ` from ${rule.from}`}${rule.zone === undefined ? '' : ` in ${rule.zone}`}`;

const ruleKey = Symbol('rule');

interface WithRule {
  readonly [ruleKey]?: Rule;
}

/** Returns undefined unless the resource is a `firewallRule` or a `firewallRuleAbsent`. */
export const ruleOf = (resource: AnyResource & WithRule): Rule | undefined => resource[ruleKey];

function ruleResource(kind: string, rule: Rule, firewall: Firewall): Resource<FirewallState> & WithRule {
  const id = formatId(rule);
  const action = actionOf(rule);
  const subjects = [firewallRuleSubject(id, { port: formatPort(rule), from: rule.from, zone: rule.zone, firewall })];

  return {
    ...kindWithTraits(kind, rule.action === undefined ? { absentSubjects: subjects } : { subjects }),
    id,
    needsRoot: onlyRootCanRead('manage the firewall'),
    probe: firewallProbe((state) => listNotes(state, rule, select(state, firewall), planFor(state, rule, firewall))),
    diff(state): readonly Change[] {
      const plan = planFor(state, rule, firewall);
      if (plan === undefined && rule.action === undefined) return state.isReadable ? [] : [{ path: 'remove rule' }];
      if (plan === undefined) return [{ path: `add rule ${action}` }];
      const condition = plan.endsLogin ? { dependsOn: 'an earlier rule that admits this SSH login' } : {};
      return plan.steps.map(({ what }) => ({ path: what, ...condition }));
    },
    explain(host, changes) {
      const fix = 'to keep it, set limit: true with ufw, and remove this rule with firewalld';
      if (changes.some(({ path }) => path.includes(withoutLimit)))
        host.note?.(`${id}: this rule ends the rate limit that the host has for it; ${fix}`, 'firewall-limit-removed');
      return Promise.resolve(changes);
    },
    refuse: (state) =>
      lockoutError(id, rule, state.login) ??
      ambiguityError(state, firewall) ??
      limitError(rule, select(state, firewall)),
    async apply(host, state) {
      const plan = planFor(state, rule, firewall);
      if (plan === undefined) throw notInstalledError(firewall);
      // Not in `refuse`, which runs before an earlier rule of the same call has admitted the login.
      if (plan.endsLogin) {
        throw refused(`removing ${id} would lock out ${describeLogin(state.login)}`, {
          fix: `admit it first, for example with firewallRule('${state.login?.port}/tcp', { from: '${state.login?.client}' })`,
        });
      }

      await host.run(stepsScript(select(state, firewall), id, plan.steps), { what: `change the firewall for ${id}` });
    },
    evidence: evidenceOf(rule),
    manages: { [`firewall ${id}`]: action ?? 'absent' },
    ...undoneBy((state: FirewallState) =>
      undoSteps(select(state, firewall), planFor(state, rule, firewall)?.steps ?? []),
    ),
    [ruleKey]: rule,
  };
}

/** Returns undefined if the firewall is not installed. */
function planFor(state: FirewallState, rule: Rule, firewall: Firewall): Plan | undefined {
  const { ufw, firewalld, login } = state;
  if (select(state, firewall) === 'firewalld') return firewalld && planFirewalld(firewalld, rule, login);
  if (ufw === undefined) return undefined;
  const plan = planUfw(ufw, rule, login);
  return { ...plan, steps: [...listUnfinished(state, formatId(rule)), ...plan.steps] };
}

const limitError = ({ isLimited }: Rule, firewall: Firewall): KonvergeError | undefined =>
  isLimited === true && firewall === 'firewalld' ? refused(noLimit.message, { fix: noLimit.fix }) : undefined;

function lockoutError(id: string, rule: Rule, login: LoginConnection | undefined): KonvergeError | undefined {
  const isBlocking = rule.action === 'deny' || rule.action === 'reject';
  if (!isBlocking || login === undefined || !appliesToLogin(rule, login)) return undefined;
  return refused(`a rule to ${rule.action} ${id} would lock out ${describeLogin(login)}`, {
    fix: 'narrow the ports or `from`; to restrict SSH, allow it from your networks and remove the wider rule with firewallRuleAbsent()',
  });
}

/** Says why traffic may not get the result that a rule declares, once the rule is in place. */
function listNotes(state: FirewallState, rule: Rule, firewall: Firewall, plan: Plan | undefined): readonly Note[] {
  if (firewall === undefined || plan === undefined || plan.steps.length > 0) return [];
  const inactive =
    state[firewall]?.isActive === false
      ? [`${firewall} is not active, so its rules have no effect yet; turn it on with firewallEnabled()`]
      : [];
  const entries = [...state.published, ...plan.entries];
  const forRule = (id: string, texts: readonly string[]): readonly Note[] =>
    [...new Set(texts)].map((text) => ({ id, text: `${formatId(rule)}: ${text}` }));
  return [
    ...withId('firewall-inactive', inactive),
    ...forRule('firewall-rule-unused', plan.notes),
    ...forRule('firewall-exception', [...describeExceptions(entries, rule), ...describeUnlimited(entries, rule)]),
    ...forRule('firewall-rule-overridden', describeOverridden(plan.entries, rule)),
    ...forRule('firewall-wider-rule', describeWider(entries, rule)),
  ];
}
