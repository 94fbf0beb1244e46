import { precondition, type Resource, refused, sh } from '../../lib/index.ts';
import { type Entry, parseHostsLine } from './hosts-file.ts';

/**
 * No line of /etc/hosts outside our block sends the API's name elsewhere: hosts(5) is read from the top, so kubeadm and every kubelet
 * would go there. Who wrote that line must say what it is for.
 */
export const noEndpointConflict = (endpoint: Entry): Resource<string> =>
  precondition('conflicts', `/etc/hosts: ${endpoint.name}`, {
    probe: { script: sh`cat /etc/hosts 2>/dev/null; exit 0`, parse: (out) => out.toString('utf8') },
    refuse(text) {
      const [first] = findConflictingAddresses(text, endpoint);
      if (first === undefined) return undefined;
      return refused(
        `/etc/hosts says ${first} for ${endpoint.name}, the API's name; the vars say ${endpoint.address}`,
        { fix: `remove that line of /etc/hosts, or correct cluster.endpoint` },
      );
    },
  });

/** The addresses that lines outside of our block give for the name. */
export function findConflictingAddresses(text: string, { name, address }: Entry): readonly string[] {
  return text
    .replace(/^# BEGIN cluster \(konverge\)$[^]*?^# END cluster \(konverge\)$/m, '')
    .split('\n')
    .map((line) => parseHostsLine(line.replace(/\r$/, '')))
    .flatMap((line) => (line.address !== address && line.names.includes(name) ? [line.address] : []));
}
