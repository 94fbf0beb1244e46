// Resolves the DNS names in `address`, for inventories whose check asks for IP addresses.

import { type Diagnostic, errorCode } from '../core/errors.ts';
import { canonicalAddress, type IpFamily, networkContains, nthAddress } from '../core/ip.ts';
import { groupBy } from '../core/objects.ts';
import { abbreviateNames } from './problems.ts';
import type { Host, Problem } from './types.ts';

/** Returns all addresses of one family that a name has. Rejects with the `code` of getaddrinfo(3). */
export type Lookup = (name: string, family: IpFamily) => Promise<readonly string[]>;

/** Uses the resolver of the system, and therefore /etc/hosts too, as SSH does. */
export const systemLookup: Lookup = async (name, family) => {
  const { lookup } = await import('node:dns/promises');
  const answers = await lookup(name, { family: family === 'IPv4' ? 4 : 6, all: true });
  return answers.map(({ address }) => address);
};

const fieldOf = { IPv4: 'address', IPv6: 'ipv6Address' } as const;

/** Addresses that other hosts cannot reach. Debian maps the name of the machine itself to 127.0.1.1. */
const localRanges = ['127.0.0.0/8', '169.254.0.0/16', '::1/128', 'fe80::/10'];

/** Node runs getaddrinfo(3) in a small thread pool, so more requests would only queue. */
const concurrentLookups = 4;

interface Request {
  readonly host: string;
  readonly name: string;
  readonly family: IpFamily;
}

/** The addresses that a name has, or the error code of the lookup. */
type Answer = readonly string[] | string;

export interface Resolution<V> {
  /** A host whose name did not resolve keeps the name as its address. */
  readonly hosts: readonly Host<V>[];
  readonly problems: readonly Problem[];
}

/**
 * Gives each host the addresses that `problems` ask for. With `offline`, a name that does not resolve is only a note.
 * SSH keeps connecting to the name, under which known_hosts and ssh_config know the host.
 */
export async function resolveNames<V>(
  hosts: readonly Host<V>[],
  problems: readonly Problem[],
  { lookup, offline }: { readonly lookup: Lookup; readonly offline: boolean },
): Promise<Resolution<V>> {
  const byName = new Map(hosts.map((host) => [host.name, host]));
  const requests = problems.flatMap(({ host = '', resolve: family }) => {
    const name = byName.get(host)?.address;
    return family === undefined || name === undefined ? [] : [{ host, name, family }];
  });
  const answers = [...(await lookUpAll(requests, lookup))];
  const unusable: Problem[] = [];
  for (const [request, answer] of answers) {
    const host = byName.get(request.host);
    if (typeof answer === 'string' || host === undefined) continue;
    const result = selectAddress(request, answer);
    if (typeof result === 'string')
      byName.set(host.name, { ...withName(host, request.name), [fieldOf[request.family]]: result });
    else unusable.push({ path: [], host: host.name, ...result });
  }
  const failed = answers.flatMap(([request, code]) => (typeof code === 'string' ? [{ ...request, code }] : []));
  const failures = [...groupBy(failed, ({ family, code }) => `${family} ${code}`).values()].map(describeFailures);
  return {
    hosts: [...byName.values()],
    problems: [
      ...unusable,
      ...failures.map((problem): Problem => (offline ? { ...problem, severity: 'note' } : problem)),
    ],
  };
}

type Failure = Request & { readonly code: string };

/** Reports one problem for all names. The usual cause is an inventory without addresses, or a missing name server. */
function describeFailures(failures: readonly [Failure, ...Failure[]]): Problem {
  const [{ host, name, family, code }] = failures;
  const what = `resolve to an ${family} address on this machine (${code})`;
  const fix = `correct the name or the DNS record, or ${literalFixes[family]}`;
  if (failures.length === 1) return { path: [], host, message: `${name} does not ${what}`, fix };
  const names = abbreviateNames(failures.map((failure) => failure.name));
  return { path: [], message: `${failures.length} names do not ${what}: ${names}`, fix };
}

const literalFixes = {
  IPv4: 'write the IP address (address in hosts.ts, ip=… in an Ansible inventory); ssh.host or ansible_host can keep the name',
  IPv6: 'set ipv6Address on the host (ip6=… in an Ansible inventory)',
} as const;

const withName = <V>(host: Host<V>, dnsName: string): Host<V> => ({
  ...host,
  dnsName,
  ssh: host.local ? host.ssh : { host: dnsName, ...host.ssh },
});

/** Each lookup takes many seconds if no name server answers, so the first such failure stands for the remaining names. */
async function lookUpAll(requests: readonly Request[], lookup: Lookup): Promise<ReadonlyMap<Request, Answer>> {
  const noAnswer = 'EAI_AGAIN';
  const answers = new Map<Request, Answer>(requests.map((request) => [request, noAnswer]));
  const queue = [...requests];
  const work = async (): Promise<void> => {
    for (let request = queue.shift(); request !== undefined; request = queue.shift()) {
      const answer = await lookup(request.name, request.family).catch(
        (error: unknown) => errorCode(error) ?? String(error),
      );
      answers.set(request, answer);
      if (answer === noAnswer) queue.length = 0;
    }
  };
  await Promise.all(Array.from({ length: concurrentLookups }, work));
  return answers;
}

function selectAddress({ name, family }: Request, answer: readonly string[]): string | Diagnostic {
  const all = [...new Set(answer.map(canonicalAddress))];
  const usable = all.filter((address) => !localRanges.some((range) => networkContains(range, address)));
  const [address] = usable;
  if (address !== undefined && usable.length === 1) return address;
  const message =
    address === undefined
      ? `${name} resolves to ${all.join(', ')}, which other hosts cannot reach`
      : `${name} has several ${family} addresses: ${usable.toSorted().join(', ')}`;
  return { message, fix: literalFixes[family] };
}

/** Ranges for benchmarks and documentation (RFC 2544, RFC 3849). */
const placeholderRanges = { IPv4: '198.18.0.0/15', IPv6: '2001:db8::/32' } as const;

/** Fills in the addresses that `problems` still ask for, so that roles can be validated without DNS. */
export function withPlaceholders<V>(hosts: readonly Host<V>[], problems: readonly Problem[]): readonly Host<V>[] {
  return hosts.map((host, index) =>
    problems.reduce((result: Host<V>, { host: name, resolve: family }) => {
      if (name !== host.name || family === undefined) return result;
      const placeholder = nthAddress(placeholderRanges[family], index + 1);
      return { ...withName(result, host.dnsName ?? host.address), [fieldOf[family]]: placeholder };
    }, host),
  );
}
