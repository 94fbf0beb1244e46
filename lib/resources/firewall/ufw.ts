// Reads ufw's rules from its files, because the program is slow to start and lists nothing while it is inactive.

import { familyOf, networkContains } from '../../core/ip.ts';
import { type Script, sh } from '../../script/sh.ts';
import { ufwIsActive } from './programs.ts';
import {
  appliesToLogin,
  formatPortRange,
  hasPort,
  type LoginConnection,
  type Plan,
  parsePortRange,
  type Rule,
  type Step,
  toNetwork,
} from './rule.ts';

/** Prints nothing if ufw is not installed. */
export const ufwProbe: Script = sh`if command -v ufw >/dev/null; then
  if ${ufwIsActive}; then echo active; else echo inactive; fi
  grep -hs -e '^IPV6=' -e '^DEFAULT_INPUT_POLICY=' /etc/default/ufw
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
  /** Set if it also names a destination, a source port or an interface. */
  readonly isNarrowed: boolean;
  /** Set if it was added by the name of an application, under which alone it can be changed. */
  readonly isApplication: boolean;
}

export interface UfwState {
  readonly isActive: boolean;
  readonly hasIpv6: boolean;
  readonly acceptsByDefault: boolean;
  /** In the order in which they apply. */
  readonly rules: readonly UfwRule[];
}

const anywhere = { IPv4: '0.0.0.0/0', IPv6: '::/0' } as const;

export function parseUfw(output: string): UfwState | undefined {
  if (output === '') return undefined;
  return {
    isActive: output.startsWith('active'),
    hasIpv6: /^IPV6=["']?yes/im.test(output) && !/^no IPv6$/m.test(output),
    acceptsByDefault: /^DEFAULT_INPUT_POLICY=["']?accept/im.test(output),
    rules: [...output.matchAll(/^### tuple ### (.*?)(?: comment=\w*)?\s*$/gm)].flatMap(([, tuple = '']) =>
      parseTuple(tuple),
    ),
  };
}

/** A tuple is `ACTION PROTOCOL PORTS DESTINATION SOURCE_PORTS SOURCE [APPLICATION APPLICATION] DIRECTION[_INTERFACE]`. */
function parseTuple(tuple: string): readonly UfwRule[] {
  const [action = '', protocol = '', ports = '', to = '', sourcePorts, source = '', ...rest] = tuple.split(' ');
  const direction = rest.at(-1) ?? 'in';
  if (action.startsWith('route:') || !direction.startsWith('in')) return [];
  const from = toNetwork(source) ?? source;
  const isNarrowed = to !== anywhere[familyOf(to)] || sourcePorts !== 'any' || direction !== 'in';
  return [
    {
      action: action.replace(/_log.*/, ''),
      command: action.replace('_', ' '),
      protocol,
      ports,
      from,
      isNarrowed,
      isApplication: rest.length > 1,
    },
  ];
}

/** ufw keeps a rule for any source once for each IP family. */
export function planUfw(state: UfwState, rule: Rule, login: LoginConnection | undefined): Plan {
  const ports = formatPortRange(rule, ':');
  const sources = rule.from === undefined ? [anywhere.IPv4, ...(state.hasIpv6 ? [anywhere.IPv6] : [])] : [rule.from];
  const isOurs = (other: UfwRule): boolean =>
    other.protocol === rule.protocol &&
    other.ports === ports &&
    sources.includes(other.from) &&
    !other.isNarrowed &&
    !other.isApplication;
  const found = state.rules.filter(isOurs);
  const traffic = ['from', rule.from ?? 'any', 'to', 'any', 'port', ports, 'proto', rule.protocol];
  const unwanted = new Set(found.filter(({ action }) => action !== rule.action).map(({ command }) => command));
  const steps: Step[] = [];
  const isComplete = sources.every((from) =>
    found.some((other) => other.from === from && other.action === rule.action),
  );
  // The first matching rule decides, so a rule that blocks goes to the top. `ufw allow` replaces another action in place.
  if (rule.action !== 'allow')
    steps.push(
      ...[...unwanted].map((command) => ({
        what: `remove ufw rule ${command}`,
        script: sh`ufw delete ${command.split(' ')} ${traffic}`,
      })),
    );
  if (rule.action !== undefined && !isComplete) {
    const position = rule.action === 'allow' ? [] : ['prepend'];
    steps.push({ what: `add ufw rule ${rule.action}`, script: sh`ufw ${position} ${rule.action} ${traffic}` });
  }
  const others = state.rules.filter((other) => !isOurs(other));
  const removesAccess = rule.action === undefined && found.some(admits);
  const isLoginAffected = login !== undefined && removesAccess && appliesToLogin(rule, login);
  return { steps, endsLogin: isLoginAffected && !isAdmitted(others, state.acceptsByDefault, login) };
}

/** `limit` admits a client unless it connects too often. */
const admits = ({ action }: UfwRule): boolean => action === 'allow' || action === 'limit';

/** A narrowed rule may or may not apply to the login, so it counts only if it blocks. */
function isAdmitted(rules: readonly UfwRule[], byDefault: boolean, { client, port }: LoginConnection): boolean {
  const decisive = rules.find(
    (rule) =>
      ['tcp', 'any'].includes(rule.protocol) &&
      (rule.ports === 'any' || rule.ports.split(',').some((range) => hasPort(parsePortRange(range), port))) &&
      networkContains(rule.from, client) &&
      !(rule.isNarrowed && admits(rule)),
  );
  return decisive === undefined ? byDefault : admits(decisive);
}
