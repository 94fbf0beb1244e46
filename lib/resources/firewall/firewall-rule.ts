import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { type Fault, fault, refuseFault } from '../../core/faults.ts';
import { parseNetwork } from '../../core/ip.ts';
import { memoizeWeakly } from '../../core/memoize.ts';
import { sh } from '../../script/sh.ts';
import { withBatchedWrite } from '../batched-write.ts';
import type { AnyResource, Change, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { onlyRootCanRead } from '../needs-root.ts';
import { undoneBy } from '../rollback/undo.ts';
import { withExistence } from '../subjects/existence.ts';
import { firewallRuleSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { overlaps } from './effect.ts';
import { planFirewalld } from './firewalld.ts';
import { type Plan, withoutLimit } from './plan.ts';
import {
  actionOf,
  appliesToLogin,
  describeLogin,
  formatPort,
  formatRuleId,
  isBlocking,
  type LoginConnection,
  parsePortRange,
  type Rule,
  toNetwork,
} from './rule.ts';
import { listRuleRemarks } from './rule-remarks.ts';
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
  /**
   * With `allow`, `true` rejects a client from its sixth connection within 30 seconds. Only ufw has this. `false` removes
   * a rate limit that the host has. By default, that stays.
   */
  readonly limit?: boolean;
}

/**
 * Allows or blocks incoming traffic to a port, with ufw or firewalld. `firewallEnabled` turns the firewall on. Another
 * rule that decides some of this traffic differently gets a note, and one that decides all of it fails the host.
 * @throws BadInput for an invalid option; Refused if the rule would block this run's SSH login
 * @example
 * ```ts
 * await ensure(firewallRule('443/tcp'), firewallRule('5432/tcp', { from: '10.0.0.0/24' }));
 * ```
 */
export function firewallRule(port: string, options: FirewallRuleOptions = {}): Resource<FirewallState> {
  const { action = 'allow', limit, firewall } = options;
  const title = `firewallRule ${port}`;
  if (!['allow', 'deny', 'reject'].includes(action)) {
    const fix = "use 'allow', 'deny' or 'reject'; for a rate limit, set limit: true";
    throw badInput(`${title}: unknown action '${action}'`, { fix });
  }
  if (limit !== undefined && typeof limit !== 'boolean')
    throw badInput(`${title}: limit is not a boolean`, { fix: 'use true or false; the rate cannot be changed' });

  const isLimited = limit === true && action === 'allow';
  if (isLimited && firewall === 'firewalld') throw badInput(`${title}: ${noLimit.message}`, { fix: noLimit.fix });

  const effect = { action, ...(isLimited && { isLimited }), ...(limit === false && { endsLimit: true }) };
  const rule = { ...toRule(title, port, options), ...effect };
  return ruleResource('firewallRule', rule, firewall);
}

/** The limit of a rich rule counts all clients together, so one of them could lock out the others. */
const noLimit = {
  message: 'firewalld has no rate limit for each client, which `limit` needs',
  fix: 'remove `limit`, and restrict the sources with `from`',
};

/**
 * Removes the rule for this port and source, whatever its action. The host fails if an undeclared rule keeps the port open.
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

const ruleKey = Symbol('rule');

interface WithRule {
  readonly [ruleKey]?: Rule;
}

/** Returns undefined unless the resource is a `firewallRule` or a `firewallRuleAbsent`. */
export const ruleOf = (resource: AnyResource & WithRule): Rule | undefined => resource[ruleKey];

function ruleResource(kind: string, rule: Rule, firewall: Firewall): Resource<FirewallState> & WithRule {
  const id = formatRuleId(rule);
  const action = actionOf(rule);
  const subjects = [firewallRuleSubject(id, { port: formatPort(rule), from: rule.from, zone: rule.zone, firewall })];
  const planOf = memoizeWeakly((state: FirewallState) => planFor(state, rule, firewall));
  const endsLimitUnasked = (change: string): boolean => rule.endsLimit !== true && change.includes(withoutLimit);

  const resource: Resource<FirewallState> & WithRule = {
    ...kindWithTraits(kind, rule.action === undefined ? { absentSubjects: subjects } : { subjects }),
    id,
    needsRoot: onlyRootCanRead('manage the firewall'),
    probe: firewallProbe((state) => listRuleRemarks(state, rule, select(state, firewall), planOf(state))),
    diff(state): readonly Change[] {
      const plan = planOf(state);
      if (plan === undefined && rule.action === undefined) return state.isReadable ? [] : [{ path: 'remove rule' }];
      if (plan === undefined) return [{ path: `add rule ${action}` }];
      const condition = plan.endsLogin ? { dependsOn: 'an earlier rule that admits this SSH login' } : {};
      return plan.steps.map(({ what }) => ({ path: what, ...condition }));
    },
    explain(_host, changes) {
      const error = changes.some(({ path }) => endsLimitUnasked(path)) ? refuseFault(limitRemoved(id)) : undefined;
      return error === undefined ? Promise.resolve(changes) : Promise.reject(error);
    },
    refuse: (state) =>
      lockoutError(id, rule, state.login) ??
      ambiguityError(state, firewall) ??
      limitError(rule, select(state, firewall)),
    async apply(host, state) {
      const plan = planOf(state);
      if (plan === undefined) throw notInstalledError(firewall);
      // Not in `refuse`, which runs before an earlier rule of the same call has admitted the login.
      if (plan.endsLogin) {
        throw refused(`removing ${id} would lock out ${describeLogin(state.login)}`, {
          fix: `admit it first, for example with firewallRule('${state.login?.port}/tcp', { from: '${state.login?.client}' })`,
        });
      }

      await host.run(stepsScript(select(state, firewall), id, plan.steps), { what: `change the firewall for ${id}` });
    },
    // Handlers compare this digest, which `limit: false` must not change.
    evidence: evidenceOf({ ...rule, endsLimit: undefined }),
    manages: { [`firewall ${id}`]: action ?? 'absent' },
    ...undoneBy((state: FirewallState) => undoSteps(select(state, firewall), planOf(state)?.steps ?? [])),
    [ruleKey]: rule,
  };

  const removal = { ...rule, action: undefined };
  withExistence(resource, (state) => (planFor(state, removal, firewall)?.steps.length ?? 0) > 0);
  return withBatchedWrite(resource, {
    family: 'firewall',
    describe(state, _prior, earlier) {
      const { steps = [], involvesOthers = false } = planOf(state) ?? {};
      if (involvesOthers || earlier.some((other) => mayInteract(rule, ruleOf(other)))) return undefined;

      // ufw skips a limit that the kernel lacks, and exits with 0. A batch also leaves out `explain`.
      const isAlone = rule.isLimited === true || steps.some(({ what }) => endsLimitUnasked(what));
      return { isAsProbed: sh`:`, isAlone };
    },
  });
}

/**
 * A rule's steps and notes follow from the rules that overlap its traffic, unless its plan `involvesOthers`. So does the
 * refusal of a lockout, because all rules that apply to the login overlap.
 */
const mayInteract = (rule: Rule, other: Rule | undefined): boolean => other === undefined || overlaps(rule, other);

/** Returns undefined if the firewall is not installed. */
export function planFor(state: FirewallState, rule: Rule, firewall: Firewall): Plan | undefined {
  const { ufw, firewalld, login } = state;
  if (select(state, firewall) === 'firewalld') return firewalld && planFirewalld(firewalld, rule, login);
  if (ufw === undefined) return undefined;
  const plan = planUfw(ufw, rule, login);
  const unfinished = listUnfinished(state, formatRuleId(rule));
  return unfinished.length === 0 ? plan : { ...plan, steps: [...unfinished, ...plan.steps], involvesOthers: true };
}

/** A limit for all of the rule's traffic stays, and needs no change. */
const limitRemoved = (id: string): Fault =>
  fault('firewall-limit-removed', {
    message: `the rule for ${id} would end the rate limit that firewalld has for a part of this traffic`,
    fix: 'narrow the ports or `from` to keep it, or set limit: false',
  });

const limitError = ({ isLimited }: Rule, firewall: Firewall): KonvergeError | undefined =>
  isLimited === true && firewall === 'firewalld' ? refused(noLimit.message, { fix: noLimit.fix }) : undefined;

function lockoutError(id: string, rule: Rule, login: LoginConnection | undefined): KonvergeError | undefined {
  if (!isBlocking(rule) || login === undefined || !appliesToLogin(rule, login)) return undefined;
  return refused(`a rule to ${rule.action} ${id} would lock out ${describeLogin(login)}`, {
    fix: 'narrow the ports or `from`; to restrict SSH, allow it from your networks and remove the wider rule with firewallRuleAbsent()',
  });
}
