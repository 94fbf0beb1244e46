import { networkContains } from '../../core/ip.ts';
import type { Facts, NetworkInterface } from './facts.ts';

type Network = Pick<Facts, 'interfaces' | 'routes' | 'defaultInterface'>;
type Sections = (
  name: 'link' | 'addr' | 'route' | 'route6' | 'proc-macs' | 'proc-route' | 'proc-fib',
) => readonly string[];

/** Parses the one-line output of iproute2, or /proc if the host has no iproute2. */
export function parseNetwork(section: Sections): Network {
  return section('link').length > 0 ? parseIproute(section) : parseProcNet(section);
}

function parseIproute(section: Sections): Network {
  const addresses = section('addr').map(parseAddress);
  const routes = section('route').map(parseRoute);
  return {
    interfaces: section('link').flatMap((line) => parseLink(line, addresses)),
    routes: unique([...routes, ...section('route6').map(parseRoute)].flatMap(({ to }) => to ?? [])),
    defaultInterface: findPreferredDevice(routes.filter(({ isDefault }) => isDefault)),
  };
}

/** Parses `2: eth0@if5: <…> mtu 1500 … \    link/ether 02:42:ac:11:00:02 brd …` */
function parseLink(line: string, addresses: readonly Address[]): readonly NetworkInterface[] {
  const name = /^\d+:\s+([^:@\s]+)/.exec(line)?.[1];
  if (name === undefined) return [];
  const mac = /link\/ether ([0-9a-f:]{17})/.exec(line)?.[1];
  return [{ name, mac, addresses: addresses.flatMap((address) => (address.dev === name ? address.cidr : [])) }];
}

interface Address {
  readonly dev: string | undefined;
  readonly cidr: string;
}

/** Parses `2: eth0    inet 10.0.0.1 peer 10.0.0.2/24 scope …`. If there is a peer, the prefix length follows it. */
function parseAddress(line: string): Address {
  const [, dev, text = '', peer = ''] = /^\d+:\s+(\S+)\s+inet6? (\S+)(?: peer (\S+))?/.exec(line) ?? [];
  const [address = ''] = text.split('/');
  const [, prefix] = (peer || text).split('/');
  return { dev, cidr: prefix === undefined ? withPrefix(address) : `${address}/${prefix}` };
}

interface RouteLine {
  readonly to: string | undefined;
  readonly isDefault: boolean;
  readonly dev: string | undefined;
  readonly metric: number;
}

/** Parses `default via …`, `10.0.0.0/24 dev …` or `blackhole 10.244.1.0/26 proto 80`. */
function parseRoute(line: string): RouteLine {
  const [target = ''] = line
    .replace(/^(?:unicast|local|broadcast|multicast|throw|unreachable|prohibit|blackhole|nat) /, '')
    .split(' ');
  const isRoutable = /^[0-9a-f.:/]+$/i.test(target) && !/^(?:fe80|ff)/i.test(target);
  return {
    to: isRoutable ? withPrefix(target) : undefined,
    isDefault: target === 'default',
    dev: / dev (\S+)/.exec(line)?.[1],
    metric: Number(/ metric (\d+)/.exec(line)?.[1] ?? 0),
  };
}

const findPreferredDevice = (routes: readonly Pick<RouteLine, 'dev' | 'metric'>[]): string | undefined =>
  routes.toSorted((a, b) => a.metric - b.metric)[0]?.dev;

function withPrefix(address: string): string {
  if (address.includes('/')) return address;
  return `${address}/${address.includes(':') ? 128 : 32}`;
}

const unique = (list: readonly string[]): readonly string[] => [...new Set(list)];

/** /proc/net/route has host-order hex words: Iface Destination Gateway Flags RefCnt Use Metric Mask (proc(5)). */
function parseProcNet(section: Sections): Network {
  const table = section('proc-route').slice(1).map(parseKernelRoute);
  const direct = table.filter(({ hasGateway, prefix }) => !hasGateway && prefix !== 0);
  const locals = parseLocalAddresses(section('proc-fib'));
  const interfaceAddresses = (name: string): readonly string[] =>
    locals.flatMap((address) => {
      const route = direct.find(({ network }) => networkContains(network, address));
      return route?.dev === name ? `${address}/${route.prefix}` : [];
    });
  return {
    interfaces: section('proc-macs').flatMap((line) => {
      const [name = '', mac] = line.split(' ');
      return {
        name,
        mac: mac === '00:00:00:00:00:00' ? undefined : mac,
        addresses: name === 'lo' ? ['127.0.0.1/8'] : interfaceAddresses(name),
      };
    }),
    routes: unique(table.flatMap(({ network, prefix }) => (prefix === 0 ? [] : network))),
    defaultInterface: findPreferredDevice(table.filter(({ prefix }) => prefix === 0)),
  };
}

function parseKernelRoute(line: string) {
  const [dev = '', to = '', gateway = '', , , , metric, mask = ''] = line.split(/\s+/);
  const prefix = Number.parseInt(`0${mask}`, 16).toString(2).replaceAll('0', '').length;
  return {
    dev,
    prefix,
    network: `${parseHexWord(to)}/${prefix}`,
    hasGateway: /[^0]/.test(gateway),
    metric: Number(metric),
  };
}

/** Parses a little-endian word (amd64 and arm64): `0100A8C0` is 192.168.0.1. */
const parseHexWord = (word: string): string => Buffer.from(word, 'hex').toReversed().join('.');

/** Lists the host's addresses. /proc/net/fib_trie prints each as `|-- 172.17.0.2`, followed by `/32 host LOCAL`. */
function parseLocalAddresses(trie: readonly string[]): readonly string[] {
  const addresses = trie.flatMap((line, i) =>
    trie[i + 1] === '/32 host LOCAL' ? (/\|-- ([\d.]+)$/.exec(line)?.[1] ?? []) : [],
  );
  return unique(addresses.filter((address) => !address.startsWith('127.')));
}
