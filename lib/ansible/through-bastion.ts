import { isIPv6 } from 'node:net';
import type { HostEntry, SshSettings } from '../inventory/types.ts';

/**
 * The same hosts, reached through the bastion unless they have a way of their own: Kubespray reaches all hosts through the
 * first of its group `bastion` (its role bastion-ssh-config).
 */
export function throughBastion(
  hosts: Readonly<Record<string, HostEntry>>,
  name: string,
  bastion: HostEntry,
): Readonly<Record<string, HostEntry>> {
  const way = wayThrough(bastion);
  const entries = Object.entries(hosts).map(([host, entry]) => {
    const isDirect = host === name || entry.local === true || entry.ssh?.jump !== undefined;
    return [host, isDirect ? entry : { ...entry, ssh: { ...entry.ssh, ...way } }] as const;
  });
  return Object.fromEntries(entries);
}

function wayThrough({ address, ssh = {} }: HostEntry): Pick<SshSettings, 'jump' | 'bastion'> {
  const { host = address, user, port, identity, hostKeys } = ssh;
  const place = isIPv6(host) ? `[${host}]` : host;
  const own = { ...(identity === undefined ? {} : { identity }), ...(hostKeys === undefined ? {} : { hostKeys }) };
  return {
    jump: `${user === undefined ? '' : `${user}@`}${place}${port === undefined ? '' : `:${port}`}`,
    ...(Object.keys(own).length === 0 ? {} : { bastion: own }),
  };
}
