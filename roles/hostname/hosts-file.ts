import { memoize } from '../../lib/internal.ts';

/** A name and the address that our block in /etc/hosts gives for it. */
export interface Entry {
  readonly name: string;
  readonly address: string;
}

interface HostsLine {
  readonly address: string;
  /** lower case, as names are compared without regard to it */
  readonly names: readonly string[];
  /** what follows them, from the `#` on */
  readonly comment: string;
}

/** One line of hosts(5). The address is empty on a line that has none. */
export function parseHostsLine(line: string): HostsLine {
  const [, text = '', comment = ''] = /^([^#]*)(.*)$/s.exec(line) ?? [];
  const [address = '', ...names] = text.split(/[ \t]+/).filter((word) => word !== '');
  return { address, names: names.map((name) => name.toLowerCase()), comment };
}

/** What asks for such a name means the machine it runs on: RFC 6761, and the names that RHEL and Debian add for IPv6. */
export const isLoopbackName = (name: string): boolean =>
  /^(localhost[46]?|localdomain|ip6-[a-z]+)(\.|$)|\.localhost$/i.test(name);

const isLoopback = (address: string): boolean => address.startsWith('127.') || address === '::1';

const addressesIn = memoize(
  (entries: readonly Entry[]) => new Map(entries.map(({ name, address }) => [name.toLowerCase(), address])),
);

/** Tells a line that gives another address for one of the entries; one that `offLoopback` mends is none. */
export function conflictMatcher(entries: readonly Entry[], self: string): (line: string) => boolean {
  const wished = addressesIn(entries);
  return (line) => {
    const { address, names } = parseHostsLine(line);
    return names.some((name) => (wished.get(name) ?? address) !== address && !(name === self && isLoopback(address)));
  };
}

/** The line without the name, also with a domain, if it is one of a loopback address; undefined = no name is left on it. */
export function removeFromLoopback(line: string, name: string): string | undefined {
  const { address, names, comment } = parseHostsLine(line);
  const isOwn = (each: string): boolean => each === name || each.startsWith(`${name}.`);
  if (!isLoopback(address) || !names.some(isOwn)) return line;
  if (names.every(isOwn)) return comment === '' ? undefined : comment;
  const text = line.slice(0, line.length - comment.length);
  return text.replaceAll(/[ \t]+[^ \t]+/g, (word) => (isOwn(word.trim().toLowerCase()) ? '' : word)) + comment;
}
