import { managedBlock, nodeEndpointProbe, parseHostsLine } from '../../kube/endpoint/state.ts';
import { type AnyResource, edit, precondition, type Resource, refused } from '../../lib/index.ts';
import { groupBy, memoize } from '../../lib/internal.ts';

/** An entry of the managed block in /etc/hosts. */
export interface Entry {
  readonly name: string;
  readonly address: string;
}

const isLoopback = (address: string): boolean => address.startsWith('127.') || address === '::1';

const indexByName = memoize((entries: readonly Entry[]) => groupBy(entries, ({ name }) => name.toLowerCase()));

/**
 * Returns a predicate for lines that map an entry's name to another address. Loopback lines for `self` do not count,
 * because `removeFromLoopback` corrects them.
 */
export function conflictMatcher(entries: readonly Entry[], self: string): (line: string) => boolean {
  const byName = indexByName(entries);
  return (line) => {
    const { address, names } = parseHostsLine(line);
    return names.some(
      (name) =>
        byName.get(name)?.every((entry) => entry.address !== address) === true &&
        !(name === self && isLoopback(address)),
    );
  };
}

/** Removes `name`, with or without a domain, from a loopback line. Returns undefined if the line becomes empty. */
function removeFromLoopback(line: string, name: string): string | undefined {
  const { address, names, comment } = parseHostsLine(line);
  const isHostName = (alias: string): boolean => alias === name || alias.startsWith(`${name}.`);
  if (!isLoopback(address) || !names.some(isHostName)) return line;
  if (names.every(isHostName)) return comment === '' ? undefined : comment;
  const text = line.slice(0, line.length - comment.length);
  return text.replaceAll(/[ \t]+[^ \t]+/g, (word) => (isHostName(word.trim().toLowerCase()) ? '' : word)) + comment;
}

/**
 * Rejects a line outside the managed block that maps the API endpoint's name to another address. The first match in
 * hosts(5) wins, so kubeadm and the kubelet would use that address. The line may be intentional, so it is not removed.
 */
export const noEndpointConflict = (endpoint: Entry): Resource<string> =>
  precondition('conflicts', `/etc/hosts: ${endpoint.name}`, {
    probe: { script: nodeEndpointProbe.script, parse: (out) => nodeEndpointProbe.parse(out).hosts },
    refuse(text) {
      const conflict = text
        .replace(managedBlock, '')
        .split('\n')
        .map((line) => parseHostsLine(line.replace(/\r$/, '')))
        .find(({ address, names }) => address !== endpoint.address && names.includes(endpoint.name));
      if (conflict === undefined) return undefined;
      return refused(
        `/etc/hosts maps the API endpoint ${endpoint.name} to ${conflict.address}, but the vars specify ${endpoint.address}`,
        { fix: 'remove that line from /etc/hosts, or correct cluster.endpoint' },
      );
    },
  });

/**
 * Removes the host's name from loopback lines, which the Debian installer and cloud-init create. Programs that resolve
 * their own name (etcd, the kubelet, `hostname -i`) would otherwise use 127.0.1.1, which other hosts cannot reach.
 */
export const nameNotOnLoopback = (name: string): AnyResource =>
  edit('/etc/hosts', { name: `${name} does not resolve to loopback`, each: (line) => removeFromLoopback(line, name) });
