import type { Host } from '../../inventory/types.ts';
import type { ConnectOptions } from '../target.ts';
import { resolveSshHost } from './host.ts';

/** One thing about how a host is reached. */
export interface ConnectionSetting {
  /** as hosts.ts calls it: `ssh.port` */
  readonly path: string;
  /** a password or passphrase is only said to be there */
  readonly value: string | number | boolean;
  readonly origin: 'inventory' | 'ssh_config' | 'default';
}

const hidden = '•••••';

/**
 * How a host is reached and who one becomes there, as a run would do it: ssh_config and the defaults have their say. Nothing is
 * contacted. @throws BadInput when ssh does not accept the settings
 */
export async function listConnectionSettings(
  { address, ssh, become, local }: Pick<Host, 'address' | 'ssh' | 'become' | 'local'>,
  options: Pick<ConnectOptions, 'sshConfig'> = {},
): Promise<readonly ConnectionSetting[]> {
  const say = (
    path: string,
    value: ConnectionSetting['value'],
    said: unknown,
    otherwise: ConnectionSetting['origin'],
  ): ConnectionSetting => ({
    path,
    value,
    origin: said === undefined ? otherwise : 'inventory',
  });
  const secrets = [
    ...(ssh.password === undefined ? [] : [say('ssh.password', hidden, true, 'default')]),
    ...(ssh.passphrase === undefined ? [] : [say('ssh.passphrase', hidden, true, 'default')]),
    ...(become.password === undefined ? [] : [say('become.password', hidden, true, 'default')]),
  ];
  const ends = [
    say('become.method', become.method, become.method === 'auto' ? undefined : true, 'default'),
    ...secrets,
  ];
  const begins = say('address', address, true, 'default');
  if (local) return [begins, say('local', true, true, 'default'), ...ends];
  const host = await resolveSshHost(address, ssh, options.sshConfig);
  const jump = ssh.jump ?? (host.jumps.join(',') || 'none');
  return [
    begins,
    say('ssh.host', host.host, ssh.host, host.host === address ? 'default' : 'ssh_config'),
    say('ssh.port', host.port, ssh.port, host.port === 22 ? 'default' : 'ssh_config'),
    say('ssh.user', host.user, ssh.user, host.user === 'root' ? 'default' : 'ssh_config'),
    say('ssh.jump', jump, ssh.jump, jump === 'none' ? 'default' : 'ssh_config'),
    ...(host.identity === undefined ? [] : [say('ssh.identity', host.identity, true, 'default')]),
    say('ssh.hostKeys', host.hostKeys, ssh.hostKeys, host.hostKeys === 'yes' ? 'default' : 'ssh_config'),
    ...ends,
  ];
}
