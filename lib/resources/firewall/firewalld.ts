// A rule that allows any source is a port of the zone. Every other one is a rich rule: firewalld.richlanguage(5).

import { familyOf } from '../../core/ip.ts';
import { type Script, sh } from '../../script/sh.ts';
import { readFields, trimmedLines } from '../parse.ts';
import { defaultZone } from './programs.ts';
import {
  type Action,
  appliesToLogin,
  formatPortRange,
  type LoginConnection,
  type Plan,
  type PortRange,
  parsePortRange,
  type Rule,
  type Step,
  type Traffic,
  toNetwork,
} from './rule.ts';

/** Prints nothing if firewalld is not installed. Each call of its programs takes a third of a second. */
export const firewalldProbe: Script = sh`if command -v firewall-cmd >/dev/null; then
  ${defaultZone}
  printf '%s\n' "$zone"
  cat /etc/firewalld/services/ssh.xml 2>/dev/null || cat /usr/lib/firewalld/services/ssh.xml
  if zones=$(firewall-cmd --list-all-zones 2>/dev/null); then
    printf '\n[runtime]\n%s\n[permanent]\n' "$zones"
    firewall-cmd --permanent --list-all-zones || exit
  else
    printf '\n[permanent]\n'
    firewall-offline-cmd --list-all-zones || exit
  fi
fi`;

interface RichRule extends Traffic {
  readonly text: string;
  readonly action: Action;
}

interface Zone {
  readonly ports: readonly Traffic[];
  /** The rich rules with a port and at most a source. */
  readonly rules: readonly RichRule[];
  /** What the service `ssh` and the zone's target admit. */
  readonly alsoAdmitted: readonly Traffic[];
}

type Zones = ReadonlyMap<string, Zone>;

export interface FirewalldState {
  readonly isActive: boolean;
  readonly defaultZone: string;
  readonly permanent: Zones;
  /** Empty while firewalld is stopped. */
  readonly runtime: Zones;
}

export function parseFirewalld(output: string): FirewalldState | undefined {
  if (output === '') return undefined;
  const [active = '', permanent = ''] = output.split('\n[permanent]\n');
  const [head = '', runtime] = active.split('\n[runtime]\n');
  const sshPorts = [...head.matchAll(/<port (?=[^>]*protocol="tcp")[^>]*\bport="([\d-]+)"/g)].map(
    ([, ports]) => `${ports}/tcp`,
  );
  return {
    isActive: runtime !== undefined,
    defaultZone: head.split('\n', 1).join(''),
    permanent: parseZones(permanent, sshPorts),
    runtime: parseZones(runtime ?? '', sshPorts),
  };
}

function parseZones(listing: string, sshPorts: readonly string[]): Zones {
  const blocks = listing.split(/^(?=\S)/m).map(trimmedLines);
  return new Map(blocks.map(([title = '', ...rows]) => [title.split(' ', 1).join(''), parseZone(rows, sshPorts)]));
}

function parseZone(rows: readonly string[], sshPorts: readonly string[]): Zone {
  const field = readFields(rows, ' ');
  const words = (name: string): readonly string[] => field(`${name}:`)?.split(' ') ?? [];
  const richRules = rows.filter((row) => row.startsWith('rule '));
  // A rich rule with a positive priority applies after the ports and services, but before the target.
  const acceptsAll = field('target:') === 'ACCEPT' && richRules.every((text) => !/ (drop|reject)\b/.test(text));
  const others = [...(words('services').includes('ssh') ? sshPorts : []), ...(acceptsAll ? ['1-65535/tcp'] : [])];
  return {
    ports: words('ports').map(parsePort),
    rules: richRules.flatMap(parseRichRule),
    alsoAdmitted: others.map(parsePort),
  };
}

function parsePort(text: string): Traffic {
  const [ports = '', protocol = ''] = text.split('/');
  return { ...parsePortRange(ports), protocol, from: undefined };
}

const verbs: Readonly<Record<Action, string>> = { allow: 'accept', deny: 'drop', reject: 'reject' };

function parseRichRule(text: string): readonly RichRule[] {
  const pattern =
    /^rule (?:family="ipv[46]" source address="([^"]+)" )?port port="([\d-]+)" protocol="(\w+)" (accept|drop|reject)$/;
  const [, source, ports, protocol, verb] = pattern.exec(text) ?? [];
  const action = (['allow', 'deny', 'reject'] as const).find((name) => verbs[name] === verb);
  const from = source === undefined ? undefined : (toNetwork(source) ?? source);
  return action === undefined ? [] : [{ ...parsePort(`${ports}/${protocol}`), from, action, text }];
}

function formatRichRule(rule: Traffic, action: Action): string {
  const { from, protocol } = rule;
  const source = from === undefined ? '' : `family="${familyOf(from).toLowerCase()}" source address="${from}" `;
  return `rule ${source}port port="${formatPortRange(rule)}" protocol="${protocol}" ${verbs[action]}`;
}

/** Changes the permanent configuration and the running one separately, because a reload would drop other runtime rules. */
export function planFirewalld(state: FirewalldState, rule: Rule, login: LoginConnection | undefined): Plan {
  const name = rule.zone ?? state.defaultZone;
  const saved = state.isActive ? ['firewall-cmd', '--permanent'] : ['firewall-offline-cmd'];
  const configurations = [
    // A zone that does not exist yet has no rules. If it is still missing later, firewalld reports that.
    { label: 'permanent', program: saved, zone: state.permanent.get(name) ?? emptyZone },
    ...(state.isActive
      ? [{ label: 'runtime', program: ['firewall-cmd'], zone: state.runtime.get(name) ?? emptyZone }]
      : []),
  ];
  const steps = configurations.flatMap(({ label, program, zone }) =>
    listEdits(zone, rule).map(
      ({ what, option }): Step => ({
        what: `${what} in zone ${name} (${label})`,
        script: sh`${program} ${`--zone=${name}`} ${option}`,
      }),
    ),
  );
  return { steps, endsLogin: login !== undefined && configurations.some(({ zone }) => endsLogin(zone, rule, login)) };
}

const emptyZone: Zone = { ports: [], rules: [], alsoAdmitted: [] };

const isSameTraffic = (a: Traffic, b: Traffic): boolean =>
  a.first === b.first && a.last === b.last && a.protocol === b.protocol && a.from === b.from;

/** Returns the parts of the rule's ports that the zone has open. firewalld joins and splits ranges. */
const listOpenRanges = ({ ports }: Zone, rule: Rule): readonly PortRange[] =>
  ports
    .filter(({ protocol }) => protocol === rule.protocol && rule.from === undefined)
    .map(({ first, last }) => ({ first: Math.max(first, rule.first), last: Math.min(last, rule.last) }))
    .filter(({ first, last }) => first <= last);

/** Additions come first, so that traffic is never without a rule. */
function listEdits(zone: Zone, rule: Rule): readonly { readonly what: string; readonly option: string }[] {
  const { action } = rule;
  const found = zone.rules.filter((other) => isSameTraffic(other, rule));
  const open = listOpenRanges(zone, rule);
  const portEdit = (verb: string, range: PortRange) => {
    const port = `${formatPortRange(range)}/${rule.protocol}`;
    return { what: `${verb} port ${port}`, option: `--${verb}-port=${port}` };
  };
  const removals = found
    .filter((other) => other.action !== action)
    .map((other) => ({ what: `remove rule ${other.action}`, option: `--remove-rich-rule=${other.text}` }));
  if (action === undefined) return [...open.map((range) => portEdit('remove', range)), ...removals];
  const isOpen = open.reduce((count, { first, last }) => count + last - first + 1, 0) > rule.last - rule.first;
  if (found.some((other) => other.action === action) || (action === 'allow' && isOpen)) return removals;
  if (action === 'allow' && rule.from === undefined) return [portEdit('add', rule), ...removals];
  return [{ what: `add rule ${action}`, option: `--add-rich-rule=${formatRichRule(rule, action)}` }, ...removals];
}

/** Only the rule's own zone counts, because the zone of the login's interface is not known. */
function endsLogin(zone: Zone, rule: Rule, login: LoginConnection): boolean {
  if (rule.action !== undefined || !appliesToLogin(rule, login)) return false;
  const allowing = zone.rules.filter(({ action }) => action === 'allow');
  const before = [...zone.ports, ...allowing, ...zone.alsoAdmitted];
  const after = [
    ...(rule.from === undefined ? [] : zone.ports),
    ...allowing.filter((other) => !isSameTraffic(other, rule)),
    ...zone.alsoAdmitted,
  ];
  const admitsLogin = (traffic: Traffic): boolean => appliesToLogin(traffic, login);
  return before.some(admitsLogin) && !after.some(admitsLogin);
}
