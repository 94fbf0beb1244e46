// Reads ufw's rules from its files, because the program is slow to start and lists nothing while it is inactive.

import { familyOf } from '../../core/ip.ts';
import { memoizeWeakly } from '../../core/memoize.ts';
import { type Script, sh } from '../../script/sh.ts';
import {
  admitsLogin,
  allPorts,
  covers,
  type Entry,
  listDeciding,
  listExceptions,
  toEntries,
  toPolicyEntries,
} from './effect.ts';
import { beforeUfwProbe, parseIptables } from './iptables.ts';
import { listRelated } from './overlap.ts';
import { type Plan, type Step, withoutLimit } from './plan.ts';
import { ufwIsActive } from './programs.ts';
import {
  type Action,
  actionOf,
  anywhere,
  appliesToLogin,
  formatPortRange,
  isBlocking,
  type LoginConnection,
  parsePortRange,
  type Rule,
  sourcesOf,
  toNetwork,
} from './rule.ts';
import { parseDefaultPolicy, parseSetting } from './ufw-policy.ts';
import { listPositions } from './ufw-positions.ts';

/** Prints nothing if ufw is not installed. */
export const ufwProbe: Script = sh`if command -v ufw >/dev/null; then
  if ${ufwIsActive}; then echo active; ${beforeUfwProbe}; else echo inactive; fi
  grep -hs -e '^IPV6=' -e '^DEFAULT_INPUT_POLICY=' /etc/default/ufw
  grep -hs '^ENABLED=' /etc/ufw/ufw.conf
  grep -hs '^### tuple ###' /etc/ufw/user.rules /etc/ufw/user6.rules
  [ -e /proc/sys/net/ipv6 ] || echo 'no IPv6'
fi`;

/** A rule for incoming traffic, with the words of its tuple. */
interface UfwRule {
  readonly action: string;
  /** The action and its log option, as `ufw delete` needs them: `allow log`. */
  readonly command: string;
  readonly protocol: string;
  readonly ports: string;
  readonly from: string;
  readonly comment: string;
  /** False if it also names a destination, a source port, an interface or an application. */
  readonly isPlain: boolean;
  readonly entries: readonly Entry[];
  /** The number with which `ufw insert` puts a rule directly above this one, if it can. */
  readonly position: number | undefined;
}

export interface UfwState {
  readonly isActive: boolean;
  /** Whether its unit loads the rules at boot. */
  readonly isEnabled: boolean;
  readonly incoming: Action;
  readonly hasIpv6: boolean;
  /** What applies before the rules. */
  readonly before: readonly Entry[];
  /** In the order in which they apply. */
  readonly rules: readonly UfwRule[];
  readonly policy: readonly Entry[];
  /** Whether a rule of `ufw route` admits forwarded traffic. */
  readonly hasRoutes: boolean;
}

export function parseUfw(output: string): UfwState | undefined {
  if (output === '') return undefined;
  const incoming = parseDefaultPolicy(output, 'INPUT') ?? 'deny';
  const tuples = [...output.matchAll(/^### tuple ### (.*?)(?: comment=(\w*))?\s*$/gm)];
  const positions = listPositions(tuples.map(([, tuple = '']) => tuple.split(' ')));
  return {
    isActive: output.startsWith('active'),
    isEnabled: parseSetting(output, 'ENABLED') === 'YES',
    incoming,
    hasIpv6: parseSetting(output, 'IPV6') === 'YES' && !/^no IPv6$/m.test(output),
    hasRoutes: /^### tuple ### route:(?:allow|limit)/m.test(output),
    before: parseIptables(output),
    rules: tuples.flatMap(([, tuple = '', hex = ''], i) =>
      parseTuple(tuple, Buffer.from(hex, 'hex').toString(), positions[i]),
    ),
    policy: incoming === 'allow' ? toPolicyEntries("ufw's default policy", 'allow') : [],
  };
}

/** A tuple is `ACTION PROTOCOL PORTS DESTINATION SOURCE_PORTS SOURCE [APPLICATION APPLICATION] DIRECTION[_INTERFACE]`. */
function parseTuple(tuple: string, comment: string, position: number | undefined): readonly UfwRule[] {
  const [verb = '', protocol = '', ports = '', to = '', sourcePorts = '', source = '', ...rest] = tuple.split(' ');
  const direction = rest.at(-1) ?? 'in';
  if (verb.startsWith('route:') || !direction.startsWith('in')) return [];
  const [action = '', ...log] = verb.split('_');
  const from = toNetwork(source) ?? source;
  const [toApp = '-', fromApp = '-'] = rest.slice(0, -1);
  const words = [
    action,
    ...(direction === 'in' ? [] : [direction.replace('_', ' on ')]),
    ...log,
    `from ${formatEnd(source, sourcePorts, fromApp)} to ${formatEnd(to, ports, toApp)}`,
    ...(protocol === 'any' || rest.length > 1 ? [] : [`proto ${protocol}`]),
  ];
  const isNarrowed = to !== anywhere[familyOf(to)] || sourcePorts !== 'any' || direction !== 'in';
  const label = `the ufw rule \`${words.join(' ')}\``;
  const entries = (ports === 'any' ? [allPorts] : ports.split(',').map(parsePortRange))
    .flatMap((range) => toEntries(label, toAction(action), { ...range, protocol, from }, isNarrowed))
    .map((entry) => ({ ...entry, isLimited: action === 'limit' }));
  const isPlain = !isNarrowed && rest.length <= 1;
  return [{ action, command: [action, ...log].join(' '), protocol, ports, from, comment, isPlain, entries, position }];
}

/** Returns the source or the destination of a rule, as `ufw delete` accepts it. */
function formatEnd(address: string, ports: string, application: string): string {
  const place = address === anywhere[familyOf(address)] ? 'any' : address;
  if (application !== '-') return `${place} app '${application.replaceAll('%20', ' ')}'`;
  return ports === 'any' ? place : `${place} port ${ports}`;
}

/** `limit` admits a client unless it connects too often. */
const toAction = (action: string): Action => (action === 'deny' || action === 'reject' ? action : 'allow');

const filters = ({ hasIpv6 }: UfwState, from: string): boolean => hasIpv6 || familyOf(from) === 'IPv4';

const entriesOf = (rules: readonly UfwRule[]): readonly Entry[] => rules.flatMap(({ entries }) => entries);

const listEntries = memoizeWeakly((state: UfwState): readonly Entry[] => [
  ...state.before,
  ...[...entriesOf(state.rules), ...state.policy].filter(({ from }) => filters(state, from)),
]);

/** ufw keeps a rule for any source once for each IP family. */
export function planUfw(state: UfwState, rule: Rule, login: LoginConnection | undefined): Plan {
  const isFiltered = (from: string): boolean => filters(state, from);
  const sources = rule.from === undefined ? sourcesOf(rule).filter(isFiltered) : [rule.from];

  const isOurs = (other: UfwRule): boolean =>
    other.isPlain &&
    other.protocol === rule.protocol &&
    other.ports === formatPortRange(rule, ':') &&
    sources.includes(other.from);
  const related = listRelated(state.rules, rule);
  const found = related.filter(isOurs);

  const others = [...entriesOf(related.filter((other) => !isOurs(other) && isFiltered(other.from))), ...state.policy];
  const removesAccess = rule.action === undefined && found.some(({ action }) => toAction(action) === 'allow');
  const keepsLimit =
    rule.action === 'allow' && rule.endsLimit !== true && found.some(({ action }) => action === 'limit');
  const isComplete = sources.every((from) =>
    found.some(
      ({ from: own, action }) => own === from && (action === actionOf(rule) || (keepsLimit && action === 'limit')),
    ),
  );

  const places = found.map((own) => ({ family: familyOf(own.from), index: related.indexOf(own) }));
  const isAbove = ({ from }: UfwRule, i: number): boolean =>
    places.some(({ family, index }) => i < index && family === familyOf(from));
  const above = related.filter((other, i) => isAbove(other, i) && isFiltered(other.from));

  return {
    steps: listSteps(
      keepsLimit ? { ...rule, isLimited: true } : rule,
      found,
      isComplete,
      listMoves(state, rule, sources, above, found),
    ),
    endsLogin: login !== undefined && removesAccess && appliesToLogin(rule, login) && !admitsLogin(others, login),
    // The number for `ufw insert` counts all rules.
    involvesOthers:
      isBlocking(rule) && entriesOf(above).some((entry) => entry.action === 'allow' && covers(entry, rule)),
    entries: listEntries(state),
    notes: sources.every(isFiltered) ? [] : ['ufw does not filter IPv6 on this host; see IPV6 in /etc/default/ufw'],
  };
}

interface Move {
  readonly from: string;
  /** `prepend`, or `insert` and a position. */
  readonly place: readonly string[];
}

/**
 * Returns how to move a rule past those `above` it that allow all of its traffic. It never passes an exception, which is
 * its owner's decision.
 */
function listMoves(
  state: UfwState,
  rule: Rule,
  sources: readonly string[],
  above: readonly UfwRule[],
  found: readonly UfwRule[],
): readonly Move[] {
  const admitting = listDeciding(entriesOf(above), rule).filter(({ action }) => action === 'allow');
  if (!sources.every((from) => admitting.some((entry) => entry.from === from))) return [];
  if (listExceptions(entriesOf(above), rule).length === 0) return [{ from: rule.from ?? 'any', place: ['prepend'] }];
  // The removal of a rule with another action shifts the positions.
  if (found.some(({ action }) => action !== rule.action)) return [];

  return sources.flatMap((from) => {
    const rules = above.filter((other) => familyOf(other.from) === familyOf(from));
    const index = rules.findIndex(({ entries }) =>
      entries.some((each) => each.action === 'allow' && covers(each, rule)),
    );

    const wide = rules[index];
    const isReached = listDeciding(entriesOf(rules.slice(0, index + 1)), rule).some(
      ({ label }) => label === wide?.entries[0]?.label,
    );
    if (wide === undefined || !isReached || listExceptions(entriesOf(rules.slice(index)), rule).length > 0) return [];

    const before = state.rules.slice(0, state.rules.indexOf(wide) + 1);
    const position = findPosition(
      before.filter((other) => familyOf(other.from) === familyOf(from)),
      rule,
    );
    return position === undefined ? [] : { from, place: ['insert', `${position}`] };
  });
}

/** Returns the lowest position above the last of these rules, unless that is also above an exception. */
function findPosition(rules: readonly UfwRule[], rule: Rule): number | undefined {
  const last = rules.at(-1);
  if (last === undefined || listExceptions(last.entries, rule).length > 0) return undefined;
  return last.position ?? findPosition(rules.slice(0, -1), rule);
}

/** The first matching rule decides, so a rule that blocks goes to the top, and one that allows to the end. */
function listSteps(
  rule: Rule,
  found: readonly UfwRule[],
  isComplete: boolean,
  moves: readonly Move[],
): readonly Step[] {
  const { action } = rule;
  const traffic = (from = rule.from ?? 'any'): Script =>
    sh`from ${from} to any port ${formatPortRange(rule, ':')} proto ${rule.protocol}`;
  const remove = (command: string, from?: string): Script => sh`ufw delete ${command.split(' ')} ${traffic(from)}`;
  const commandsOf = (rules: readonly UfwRule[]): readonly string[] => [
    ...new Set(rules.map(({ command }) => command)),
  ];

  // ufw replaces a rule in place. That suits `allow` and `limit`, whose removal would close the port for a moment.
  const unwanted = found.filter((other) => toAction(other.action) !== action);
  const removals = commandsOf(unwanted).map((command) => ({
    what: `remove ufw rule ${command}`,
    script: remove(command),
  }));
  if (action === undefined) return removals;

  const kept = found.filter((other) => other.action === action);
  const [first] = kept;
  if (action !== 'allow' && first !== undefined && moves.length > 0) {
    // ufw cannot move a rule, and does not insert one that it has.
    const comment = first.comment === '' ? [] : ['comment', first.comment];
    const script = moves
      .flatMap(({ from, place }) => [
        ...commandsOf(kept).map((command) => remove(command, from)),
        sh`ufw ${place} ${first.command.split(' ')} ${traffic(from)} ${comment}`,
      ])
      .reduce((earlier, next) => sh`${earlier} && ${next}`);
    return [...removals, { what: `move ufw rule ${action} before the rules that allow its traffic`, script }];
  }

  if (isComplete) return removals;
  const command = actionOf(rule) ?? action;
  const script = sh`ufw ${action === 'allow' ? [] : ['prepend']} ${command} ${traffic()}`;
  const replaced = found.find((other) => !unwanted.includes(other) && other.action !== command);
  if (replaced === undefined) return [...removals, { what: `add ufw rule ${command}`, script }];

  const what = `replace ufw rule ${replaced.action} with ${command}`;
  return [...removals, { what: command === 'allow' ? `${what}, ${withoutLimit}` : what, script }];
}
