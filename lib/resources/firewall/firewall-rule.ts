import { hash } from 'node:crypto';
import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { parseNetwork } from '../../core/ip.ts';
import { batchable } from '../../script/batch.ts';
import { sections } from '../../script/sections.ts';
import { lines, sh } from '../../script/sh.ts';
import { rootStateDir } from '../../script/state-dir.ts';
import type { Change, Probe, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { onlyRootCanRead } from '../needs-root.ts';
import { type Note, notesFrom, withId } from '../note-ids.ts';
import { nonEmptyLines } from '../parse.ts';
import { withQuery } from '../query.ts';
import { firewallRuleSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { describeExceptions, describeOverridden, describeWider, type Entry } from './effect.ts';
import { planFirewalld } from './firewalld.ts';
import { type FirewalldState, firewalldProbe, parseFirewalld } from './firewalld-zones.ts';
import { parseIptables, publishedPortsProbe } from './iptables.ts';
import type { Plan } from './plan.ts';
import {
  appliesToLogin,
  formatPortRange,
  type LoginConnection,
  parseLoginConnection,
  parsePortRange,
  type Rule,
  toNetwork,
} from './rule.ts';
import { parseUfw, planUfw, type UfwState, ufwProbe } from './ufw.ts';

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
}

export interface FirewallState {
  /** False without root. */
  readonly isReadable: boolean;
  readonly login: LoginConnection | undefined;
  /** The markers of changes to ufw that were interrupted. */
  readonly unfinished: readonly string[];
  /** The ports that Docker publishes. */
  readonly published: readonly Entry[];
  /** Undefined if it is not installed. */
  readonly ufw: UfwState | undefined;
  readonly firewalld: FirewalldState | undefined;
}

/**
 * Allows or blocks incoming traffic to a port, with ufw or firewalld. It does not turn the firewall on. A note
 * names each other rule that decides some of this traffic differently.
 * @throws BadInput for an invalid option; Refused if the rule would block this run's SSH login
 * @example
 * ```ts
 * await ensure(firewallRule('443/tcp'), firewallRule('5432/tcp', { from: '10.0.0.0/24' }));
 * ```
 */
export function firewallRule(port: string, options: FirewallRuleOptions = {}): Resource<FirewallState> {
  const { action = 'allow' } = options;
  if (!['allow', 'deny', 'reject'].includes(action))
    throw badInput(`firewallRule ${port}: unknown action '${action}'`, { fix: "use 'allow', 'deny' or 'reject'" });
  return ruleResource('firewallRule', { ...toRule(`firewallRule ${port}`, port, options), action }, options.firewall);
}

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

type Firewall = FirewallRuleOptions['firewall'];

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
  if (firewall !== undefined && !['ufw', 'firewalld'].includes(firewall))
    throw invalid(`unknown firewall '${firewall}'`, "use 'ufw' or 'firewalld'");
  if (zone !== undefined && !/^\w[\w/-]*$/.test(zone))
    throw invalid(`'${zone}' is not the name of a zone`, 'use a name from `firewall-cmd --get-zones`');
  return { ...range, protocol, from: network, zone, action: undefined };
}

/** ufw writes its files before it loads a rule. A marker in this directory shows that it may not have got that far. */
const markerDir = `${rootStateDir}/firewall`;

const firewallSections = sections(
  'firewall',
  {
    login: sh`[ "$(id -u)" = 0 ] || exit 0
printf '%s\n' "$KONVERGE_LOGIN_CONNECTION"`,
    unfinished: sh`[ ! -d ${markerDir} ] || ls ${markerDir}`,
    published: publishedPortsProbe,
    ufw: ufwProbe,
    firewalld: firewalldProbe,
  },
  (output): FirewallState => ({
    isReadable: output('login') !== '',
    login: parseLoginConnection(output('login')),
    unfinished: nonEmptyLines(output('unfinished')),
    published: parseIptables(output('published')),
    ufw: parseUfw(output('ufw')),
    firewalld: parseFirewalld(output('firewalld')),
  }),
);

/** Every rule reads the whole firewall, so the rules of a round trip share one answer. */
const sharedScript = batchable<Rule>(
  () => firewallSections.script,
  (rules) => ({ script: firewallSections.script, answers: (output) => rules.map(() => output) }),
);

const formatPort = (rule: Rule): string => `${formatPortRange(rule)}/${rule.protocol}`;

const formatId = (rule: Rule): string =>
  `${formatPort(rule)}${rule.from === undefined ? '' : ` from ${rule.from}`}${rule.zone === undefined ? '' : ` in ${rule.zone}`}`;

function ruleResource(kind: string, rule: Rule, firewall: Firewall): Resource<FirewallState> {
  const id = formatId(rule);
  const marker = hash('sha256', id);
  const probe: Probe<FirewallState> = {
    script: sharedScript(rule),
    parse: firewallSections.parse,
    ...notesFrom((state: FirewallState) =>
      listNotes(state, rule, select(state, firewall), planFor(state, rule, firewall, marker)),
    ),
  };
  const subjects = [firewallRuleSubject(id, { port: formatPort(rule), from: rule.from, zone: rule.zone, firewall })];
  return {
    ...kindWithTraits(kind, rule.action === undefined ? { absentSubjects: subjects } : { subjects }),
    id,
    needsRoot: onlyRootCanRead('manage the firewall'),
    probe: withQuery({ kind: 'firewall' }, probe),
    diff(state): readonly Change[] {
      const plan = planFor(state, rule, firewall, marker);
      if (plan === undefined && rule.action === undefined) return state.isReadable ? [] : [{ path: 'remove rule' }];
      if (plan === undefined) return [{ path: `add rule ${rule.action}` }];
      const condition = plan.endsLogin ? { dependsOn: 'an earlier rule that admits this SSH login' } : {};
      return plan.steps.map(({ what }) => ({ path: what, ...condition }));
    },
    refuse: (state) => lockoutError(id, rule, state.login) ?? ambiguityError(state, firewall),
    async apply(host, state) {
      const plan = planFor(state, rule, firewall, marker);
      if (plan === undefined) {
        throw refused(`${firewall ?? 'a firewall'} is not installed`, {
          fix: `install ${firewall ?? 'ufw or firewalld'} first, for example with pkg()`,
        });
      }
      // Not in `refuse`, which runs before an earlier rule of the same call has admitted the login.
      if (plan.endsLogin) {
        throw refused(`removing ${id} would lock out ${describeLogin(state.login)}`, {
          fix: `admit it first, for example with firewallRule('${state.login?.port}/tcp', { from: '${state.login?.client}' })`,
        });
      }
      const steps = lines(...plan.steps.map(({ script }) => sh`${script} || exit`));
      const path = `${markerDir}/${marker}`;
      const marked = sh`mkdir -p ${markerDir} && : >${path} || exit
${steps}
rm ${path}`;
      await host.run(select(state, firewall) === 'ufw' ? marked : steps, { what: `change the firewall for ${id}` });
    },
    evidence: evidenceOf(rule),
    manages: { [`firewall ${id}`]: rule.action ?? 'absent' },
  };
}

/** Lists the firewalls that are active, or else those that are installed. */
function listCandidates(state: FirewallState): readonly NonNullable<Firewall>[] {
  const installed = (['ufw', 'firewalld'] as const).filter((name) => state[name] !== undefined);
  const active = installed.filter((name) => state[name]?.isActive);
  return active.length > 0 ? active : installed;
}

export const select = (state: FirewallState, given: Firewall): Firewall => given ?? listCandidates(state)[0];

/** Returns undefined if the firewall is not installed. */
function planFor(state: FirewallState, rule: Rule, firewall: Firewall, marker: string): Plan | undefined {
  const { ufw, firewalld, login, unfinished } = state;
  if (select(state, firewall) === 'firewalld') return firewalld && planFirewalld(firewalld, rule, login);
  if (ufw === undefined) return undefined;
  const plan = planUfw(ufw, rule, login);
  const reload = { what: 'reload ufw after an interrupted change', script: sh`ufw reload` };
  return unfinished.includes(marker) ? { ...plan, steps: [reload, ...plan.steps] } : plan;
}

const describeLogin = (login: LoginConnection | undefined): string =>
  `this SSH login, from ${login?.client} to port ${login?.port}`;

function lockoutError(id: string, rule: Rule, login: LoginConnection | undefined): KonvergeError | undefined {
  const isBlocking = rule.action === 'deny' || rule.action === 'reject';
  if (!isBlocking || login === undefined || !appliesToLogin(rule, login)) return undefined;
  return refused(`a rule to ${rule.action} ${id} would lock out ${describeLogin(login)}`, {
    fix: 'narrow the ports or `from`; to restrict SSH, allow it from your networks and remove the wider rule with firewallRuleAbsent()',
  });
}

function ambiguityError(state: FirewallState, given: Firewall): KonvergeError | undefined {
  if (given !== undefined || listCandidates(state).length < 2) return undefined;
  return refused(`ufw and firewalld are both ${state.ufw?.isActive === true ? 'active' : 'installed and inactive'}`, {
    fix: "set firewall: 'ufw' or firewall: 'firewalld'",
  });
}

/** Says why traffic may not get the result that a rule declares, once the rule is in place. */
function listNotes(state: FirewallState, rule: Rule, firewall: Firewall, plan: Plan | undefined): readonly Note[] {
  if (firewall === undefined || plan === undefined || plan.steps.length > 0) return [];
  const inactive =
    state[firewall]?.isActive === false ? [`${firewall} is not active, so its rules have no effect yet`] : [];
  const entries = [...state.published, ...plan.entries];
  const forRule = (id: string, texts: readonly string[]): readonly Note[] =>
    [...new Set(texts)].map((text) => ({ id, text: `${formatId(rule)}: ${text}` }));
  return [
    ...withId('firewall-inactive', inactive),
    ...forRule('firewall-rule-unused', plan.notes),
    ...forRule('firewall-exception', describeExceptions(entries, rule)),
    ...forRule('firewall-rule-overridden', describeOverridden(plan.entries, rule)),
    ...forRule('firewall-wider-rule', describeWider(entries, rule)),
  ];
}
