import type { SshSettings } from '../../inventory/types.ts';
import type { ConnectOptions, Target } from '../target.ts';
import { resolveSshHost } from './host.ts';
import { lookUpHostKeys } from './host-keys.ts';

/** Returns the settings of a login that shares no connection with an earlier one, and may have another port or user. */
export async function newLoginSettings(
  { address, ssh }: Target,
  moved: Pick<SshSettings, 'port' | 'user'>,
  { sshConfig }: ConnectOptions = {},
): Promise<SshSettings> {
  // The user's own ControlMaster would answer without a login.
  const options = ['ControlPath=none'];

  // known_hosts names a host with its port, and has no entry for the new one yet.
  if (moved.port !== undefined) {
    const { keyName, knownHosts } = await resolveSshHost(address, ssh, sshConfig);
    if ((await lookUpHostKeys(keyName, knownHosts)).length > 0) options.push(`HostKeyAlias=${keyName}`);
  }
  return { ...ssh, ...moved, options: [...options, ...(ssh.options ?? [])] };
}
