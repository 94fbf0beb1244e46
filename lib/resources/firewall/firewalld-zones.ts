// Reads firewalld's zones from its own listing. The syntax of rich rules is that of firewalld.richlanguage(5).

import { type Script, sh } from '../../script/sh.ts';
import { readFields, trimmedLines } from '../parse.ts';
import { allTraffic, type Entry, toEntries, toPolicyEntries } from './effect.ts';
import { defaultZone, firewalldIsStarted } from './programs.ts';
import { type Action, anywhere, parsePortRange, type Traffic, toNetwork } from './rule.ts';

/** Prints nothing if firewalld is not installed. Each call of its programs takes a third of a second. */
export const firewalldProbe: Script = sh`if command -v firewall-cmd >/dev/null; then
  ${defaultZone}
  printf '%s\n' "$zone"
  ip route show default 2>/dev/null
  grep -sHoE '<(port|include) [^>]*>' /usr/lib/firewalld/services/*.xml /etc/firewalld/services/*.xml
  if ${firewalldIsStarted} && zones=$(firewall-cmd --list-all-zones 2>/dev/null); then
    printf '\n[runtime]\n%s\n[permanent]\n' "$zones"
    firewall-cmd --permanent --list-all-zones || exit
  else
    printf '\n[permanent]\n'
    firewall-offline-cmd --list-all-zones || exit
  fi
fi`;

export interface RichRule {
  readonly text: string;
  readonly action: Action;
  readonly priority: number;
  /** Undefined unless the rule has a port and at most a source address as its conditions. */
  readonly traffic: Traffic | undefined;
  /** Set if it applies to all of `traffic`, with the default priority. */
  readonly isPlain: boolean;
  /** Set if it has a rate limit. */
  readonly isLimited: boolean;
  /** Set if it has a condition that its entries do not show, other than a rate limit. */
  readonly hasOtherCondition: boolean;
  readonly entries: readonly Entry[];
}

export interface Zone {
  readonly name: string;
  readonly interfaces: readonly string[];
  /** Networks, MAC addresses and IP sets. */
  readonly sources: readonly string[];
  readonly ports: readonly Traffic[];
  readonly rules: readonly RichRule[];
  /** What its services and protocols admit. */
  readonly services: readonly Entry[];
  readonly target: readonly Entry[];
  /** As `--set-target` takes it. */
  readonly targetName: string;
  readonly protocols: readonly string[];
  /** Set if its ICMP blocks name the only types that it admits. */
  readonly invertsIcmpBlocks: boolean;
  /** Its option `forward`, which admits the traffic between its own interfaces and sources, whatever the target. */
  readonly forwardsWithin: boolean;
}

type Zones = ReadonlyMap<string, Zone>;

export interface FirewalldState {
  readonly isActive: boolean;
  readonly defaultZone: string;
  /** The interface of the default route. */
  readonly uplink: string | undefined;
  readonly permanent: Zones;
  /** Empty while firewalld is stopped. */
  readonly runtime: Zones;
}

export function parseFirewalld(output: string): FirewalldState | undefined {
  if (output === '') return undefined;
  const [active = '', permanent = ''] = output.split('\n[permanent]\n');
  const [head = '', runtime] = active.split('\n[runtime]\n');
  const portsOf = parseServices(head);
  return {
    isActive: runtime !== undefined,
    defaultZone: head.split('\n', 1).join(''),
    uplink: /^default .*?\bdev (\S+)/m.exec(head)?.[1],
    permanent: parseZones(permanent, portsOf),
    runtime: parseZones(runtime ?? '', portsOf),
  };
}

type PortsOf = (service: string) => readonly Traffic[];

const attribute = (text: string, name: string): string | undefined =>
  new RegExp(` ${name}=["']([^"']*)["']`).exec(text)?.[1];

/** A file in /etc replaces that of the same name in /usr. */
function parseServices(listing: string): PortsOf {
  const rows = listing.split('\n');
  const portsOf = (service: string, parents: readonly string[]): readonly Traffic[] => {
    const [own = [], shipped = []] = ['/etc', '/usr/lib'].map((dir) =>
      rows.filter((row) => row.startsWith(`${dir}/firewalld/services/${service}.xml:`)),
    );
    return (own.length > 0 ? own : shipped).flatMap((row) => {
      const included = attribute(row, 'service');
      if (included === undefined) return [parsePort(`${attribute(row, 'port')}/${attribute(row, 'protocol')}`)];
      return parents.includes(included) ? [] : portsOf(included, [...parents, service]);
    });
  };
  return (service) => portsOf(service, []).filter(({ first }) => first > 0);
}

function parseZones(listing: string, portsOf: PortsOf): Zones {
  const blocks = listing.split(/^(?=\S)/m).map(trimmedLines);
  const zones = blocks.map(([title = '', ...rows]) => parseZone(title.split(' ', 1).join(''), rows, portsOf));
  return new Map(zones.map((zone) => [zone.name, zone]));
}

export const emptyZone = (name: string): Zone => parseZone(name, [], () => []);

function parseZone(name: string, rows: readonly string[], portsOf: PortsOf): Zone {
  const field = readFields(rows, ' ');
  const words = (key: string): readonly string[] => field(`${key}:`)?.split(' ').filter(Boolean) ?? [];
  const admit = (what: string, traffic: Traffic): readonly Entry[] =>
    toEntries(`the ${what} of zone ${name}`, 'allow', traffic);
  return {
    name,
    interfaces: words('interfaces'),
    sources: words('sources'),
    ports: words('ports').map(parsePort),
    rules: rows.filter((row) => row.startsWith('rule ')).flatMap((text) => parseRichRule(text, name, portsOf)),
    services: [
      ...words('services').flatMap((service) => portsOf(service).flatMap((port) => admit(`service ${service}`, port))),
      ...words('protocols').flatMap((protocol) => admit(`protocol ${protocol}`, { ...allTraffic, protocol })),
    ],
    target: field('target:') === 'ACCEPT' ? toPolicyEntries(`the target ACCEPT of zone ${name}`, 'allow') : [],
    targetName: field('target:') ?? 'default',
    protocols: words('protocols'),
    invertsIcmpBlocks: field('icmp-block-inversion:') === 'yes',
    forwardsWithin: field('forward:') === 'yes',
  };
}

function parsePort(text: string): Traffic {
  const [ports = '', protocol = ''] = text.split('/');
  return { ...parsePortRange(ports), protocol, from: undefined };
}

export const verbs: Readonly<Record<Action, string>> = { allow: 'accept', deny: 'drop', reject: 'reject' };

function parseRichRule(text: string, zone: string, portsOf: PortsOf): readonly RichRule[] {
  // The prefix of a log message is free text.
  const rule = text.replace(/ prefix="[^"]*"/, '');
  const [, verb, limit] = / (accept|drop|reject)(?: type="[^"]*")?( limit .*)?$/.exec(rule) ?? [];
  const action = (['allow', 'deny', 'reject'] as const).find((name) => verbs[name] === verb);
  if (action === undefined || / icmp-type /.test(rule)) return [];

  const source = toNetwork(attribute(rule, 'source address') ?? '');
  const family = attribute(rule, 'family');
  const from = source ?? (family === undefined ? undefined : anywhere[family === 'ipv6' ? 'IPv6' : 'IPv4']);
  const hasOtherCondition =
    / (?:destination|source-port) /.test(rule) || (/ source /.test(rule) && source === undefined);

  const [, ports, protocol] = / port port="([^"]+)" protocol="(\w+)"/.exec(rule) ?? [];
  const port = ports === undefined ? undefined : parsePort(`${ports}/${protocol}`);
  const service = attribute(rule, 'service name');
  const wholeProtocol = { ...allTraffic, protocol: attribute(rule, 'protocol value') ?? 'any' };
  const matched = service === undefined ? [port ?? wholeProtocol] : portsOf(service);

  const isNarrowed = hasOtherCondition || limit !== undefined;
  const priority = Number(attribute(rule, 'priority') ?? 0);
  const label = `the rich rule \`${text}\` of zone ${zone}`;
  return [
    {
      text,
      action,
      priority,
      traffic: port === undefined || hasOtherCondition ? undefined : { ...port, from: source },
      isPlain: !isNarrowed && priority === 0 && from === source,
      isLimited: limit !== undefined,
      hasOtherCondition,
      entries: matched.flatMap((traffic) => toEntries(label, action, { ...traffic, from }, isNarrowed)),
    },
  ];
}
