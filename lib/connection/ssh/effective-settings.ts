import type { Host } from '../../inventory/types.ts';
import type { ConnectOptions } from '../target.ts';
import { resolveSshHost } from './host.ts';

/** One effective connection setting and where its value comes from. */
export interface ConnectionSetting {
  /** The key in hosts.ts, such as `ssh.port`. */
  readonly path: string;
  /** Passwords and passphrases are masked. */
  readonly value: string | number | boolean;
  readonly origin: 'inventory' | 'ssh_config' | 'default';
}

/**
 * Lists the SSH and become settings that a run would use, including ssh_config and defaults. Contacts no host.
 * @throws KonvergeError BadInput if ssh rejects the settings
 */
export async function listConnectionSettings(
  { address, ssh, become, local, container }: Pick<Host, 'address' | 'ssh' | 'become' | 'local' | 'container'>,
  options: Pick<ConnectOptions, 'sshConfig'> = {},
): Promise<readonly ConnectionSetting[]> {
  const secrets = {
    'ssh.password': ssh.password,
    'ssh.passphrase': ssh.passphrase,
    'become.password': become.password,
  };
  const becomeAndSecrets: readonly ConnectionSetting[] = [
    { path: 'become.method', value: become.method, origin: become.method === 'auto' ? 'default' : 'inventory' },
    ...Object.entries(secrets).flatMap(([path, value]) => (value === undefined ? [] : [fromInventory(path, '•••••')])),
  ];
  if (local) return [fromInventory('address', address), fromInventory('local', true), ...becomeAndSecrets];
  if (container !== undefined) {
    const settings = Object.entries(container).map(([key, value]) => fromInventory(`container.${key}`, value));
    return [fromInventory('address', address), ...settings, ...becomeAndSecrets];
  }
  const host = await resolveSshHost(address, ssh, options.sshConfig);
  const sshSetting = (key: keyof typeof ssh, value: string | number, fallback: string | number): ConnectionSetting => ({
    path: `ssh.${key}`,
    value,
    origin: ssh[key] === undefined ? (value === fallback ? 'default' : 'ssh_config') : 'inventory',
  });
  return [
    fromInventory('address', address),
    sshSetting('host', host.host, address),
    sshSetting('port', host.port, 22),
    sshSetting('user', host.user, 'root'),
    sshSetting('jump', ssh.jump ?? (host.jumps.join(',') || 'none'), 'none'),
    ...(host.identity === undefined ? [] : [fromInventory('ssh.identity', host.identity)]),
    sshSetting('hostKeys', host.hostKeys, 'yes'),
    ...(ssh.transport === undefined ? [] : [fromInventory('ssh.transport', ssh.transport)]),
    ...(ssh.forwardAgent === undefined ? [] : [fromInventory('ssh.forwardAgent', ssh.forwardAgent)]),
    ...(ssh.options === undefined ? [] : [fromInventory('ssh.options', ssh.options.join(', '))]),
    ...becomeAndSecrets,
  ];
}

function fromInventory(path: string, value: ConnectionSetting['value']): ConnectionSetting {
  return { path, value, origin: 'inventory' };
}
