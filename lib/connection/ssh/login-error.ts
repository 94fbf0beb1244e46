import { type Diagnostic, KonvergeError, unreachable } from '../../core/errors.ts';
import { getOwn } from '../../core/objects.ts';
import type { SshHost } from './host.ts';
import { fingerprint, type HostKeyStatus, keyType } from './host-keys.ts';

/** The state of a login at the time it failed. */
export interface LoginAttempt {
  /** The inventory name, or `bastion …`. */
  readonly name: string;
  readonly host: SshHost;
  readonly timeoutMs: number;
  readonly tried: readonly string[];
  readonly skipped: readonly string[];
  /** The key that the host presented and the result of verifying it. */
  readonly hostKey: { readonly key: Buffer; readonly status: HostKeyStatus } | undefined;
}

/** Converts any login failure into an Unreachable error with a fix. */
export function toLoginError(error: unknown, attempt: LoginAttempt): KonvergeError {
  if (error instanceof KonvergeError) return error;
  const { message, fix } = diagnoseHostKey(attempt) ?? diagnoseLogin(error, attempt);
  return unreachable(`${attempt.name}: ${message}`, {
    place: { host: attempt.name },
    fix,
    touched: false,
    cause: error,
  });
}

function diagnoseLogin(error: unknown, attempt: LoginAttempt): Diagnostic {
  const { host, port } = attempt.host;
  const { level, code, message } = parseError(error);
  const endpoint = `${host} port ${port}`;
  if (level === 'client-authentication' || /too many authentication/i.test(message)) {
    return diagnoseAuthentication(attempt);
  }
  if (isDroppedBeforeHandshake(error)) {
    return {
      message: `${endpoint} closed the connection`,
      fix: 'after failed logins, wait ten minutes (PerSourcePenalties); otherwise check the sshd log for MaxStartups, fail2ban or hosts.deny',
    };
  }
  if (level === 'client-timeout' || code === 'ETIMEDOUT') {
    return {
      message: `${endpoint} did not respond within ${attempt.timeoutMs / 1000} s`,
      fix: 'check that the host is up and that no firewall drops the packets; for a slow host, raise `timeoutMultiplier` in hosts.ts',
    };
  }
  const socketError = getOwn(socketErrors, code);
  if (socketError !== undefined) return { message: socketError[0].replace('ENDPOINT', endpoint), fix: socketError[1] };
  if (level === 'agent') {
    return { message: `the SSH agent failed to sign: ${message}`, fix: 'check `ssh-add -l`, or set ssh.identity' };
  }
  return { message: `SSH login to ${endpoint} failed: ${message}`, fix: `test the login: ssh -v -p ${port} ${host}` };
}

/**
 * Returns whether the server closed the connection before the handshake. sshd does so when too many clients log in at
 * once (MaxStartups) and, since OpenSSH 9.8, for up to ten minutes after failed logins (PerSourcePenalties).
 */
export function isDroppedBeforeHandshake(error: unknown): boolean {
  const { code, message } = parseError(error);
  return /lost before handshake|No response from server/i.test(message) || code === 'ECONNRESET' || code === 'EPIPE';
}

const socketErrors: Readonly<Record<string, readonly [message: string, fix: string]>> = {
  ECONNREFUSED: ['ENDPOINT refused the connection', 'check that sshd is running and that ssh.port is correct'],
  EHOSTUNREACH: ['no route to ENDPOINT', 'check the route and that the host is up'],
  ENETUNREACH: ['no route to ENDPOINT', "check the controller's network"],
  ENOTFOUND: ['cannot resolve ENDPOINT: unknown host name', 'correct the address in the inventory or in DNS'],
  EAI_AGAIN: ['cannot resolve ENDPOINT: temporary DNS failure', "check the controller's DNS resolver"],
};

function diagnoseHostKey({ hostKey, host }: LoginAttempt): Diagnostic | undefined {
  if (hostKey === undefined || hostKey.status.kind === 'known') return undefined;
  const { key, status } = hostKey;
  const presented = `${keyType(key)} ${fingerprint(key)}`;
  if (status.kind === 'revoked') {
    return { message: `the host key is revoked: ${presented}`, fix: 'replace the host key before connecting again' };
  }
  if (status.kind === 'changed') {
    return {
      message: `THE HOST KEY HAS CHANGED: ${host.keyName} presented ${presented}, which differs from ${status.file}`,
      fix: `if the host was reinstalled, run ssh-keygen -R '${host.keyName}' -f ${status.file}; otherwise suspect a man-in-the-middle attack`,
    };
  }
  if (host.hostKeys === 'accept-new') return undefined;
  const port = host.port === 22 ? '' : `-p ${host.port} `;
  return {
    message: `the host key of ${host.keyName} is not known: ${presented}`,
    fix:
      'compare it with `ssh-keygen -l -f /etc/ssh/ssh_host_…_key.pub` on the host, then run ' +
      `ssh-keyscan ${port}${host.host} >>${host.knownHosts[0] ?? '~/.ssh/known_hosts'}; or set ssh.hostKeys: accept-new`,
  };
}

function diagnoseAuthentication({ host, tried, skipped }: LoginAttempt): Diagnostic {
  const triedText = tried.length === 0 ? 'no credentials available' : `tried: ${tried.join(', ')}`;
  const skippedText = skipped.length === 0 ? '' : `; skipped: ${skipped.join('; ')}`;
  return {
    message: `authentication failed for ${host.user} (${triedText}${skippedText})`,
    fix:
      'add the key to the agent (ssh-add), or set ssh.user, ssh.identity or ssh.password; ' +
      `the public key must be in ~${host.user}/.ssh/authorized_keys on the host`,
  };
}

function parseError(error: unknown): { level: string; code: string; message: string } {
  if (!(error instanceof Error)) return { level: '', code: '', message: String(error) };
  const level = 'level' in error && typeof error.level === 'string' ? error.level : '';
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  return { level, code, message: error.message };
}
