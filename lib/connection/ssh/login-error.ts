import { type Diagnostic, errorMessage, KonvergeError, unreachable } from '../../core/errors.ts';
import { getOwn } from '../../core/objects.ts';
import { quote } from '../../script/sh.ts';
import { HostKeyRejected } from '../transport.ts';
import type { SshHost } from './host.ts';
import type { HostKeyStatus } from './host-keys.ts';

/** The state of a login at the time it failed. */
export interface LoginAttempt {
  /** The inventory name, or `bastion …`. */
  readonly name: string;
  readonly host: SshHost;
  readonly timeoutMs: number;
  readonly tried: readonly string[];
  readonly skipped: readonly string[];
  /** The type and fingerprint of the key that the host presented, and the result of verifying it. */
  readonly hostKey: { readonly text: string; readonly status: HostKeyStatus } | undefined;
}

/** Converts any login failure into an Unreachable error with a fix. */
export function toLoginError(error: unknown, attempt: LoginAttempt): KonvergeError {
  if (error instanceof KonvergeError) return error;
  const hostKeyProblem = diagnoseHostKey(attempt);
  const { message, fix } = hostKeyProblem ?? diagnoseLogin(error, attempt);
  return unreachable(`${attempt.name}: ${message}`, {
    place: { host: attempt.name },
    fix,
    touched: false,
    cause: hostKeyProblem === undefined ? error : new HostKeyRejected(message, { cause: error }),
  });
}

export function bastionCannotReach(name: string, { host, port }: SshHost, cause: unknown): KonvergeError {
  return unreachable(`${name}: the bastion cannot reach ${host} port ${port}: ${errorMessage(cause)}`, {
    place: { host: name },
    touched: false,
    fix: 'check that the host is reachable from the bastion, and set AllowTcpForwarding yes on the bastion',
    cause,
  });
}

/** sshd disconnects after MaxAuthTries failures, six by default. */
export const isOutOfAttempts = (error: unknown): boolean => /too many authentication/i.test(errorMessage(error));

export const isAuthenticationFailure = (error: unknown): boolean =>
  parseError(error).level === 'client-authentication' || isOutOfAttempts(error);

/** Whether the host has answered and refused the login or sudo. Trying again could lock the account. */
export const isLoginRejected = ({ code, cause }: KonvergeError): boolean =>
  code === 'BecomeFailed' || cause instanceof HostKeyRejected || isAuthenticationFailure(cause);

function diagnoseLogin(error: unknown, attempt: LoginAttempt): Diagnostic {
  const { host, port } = attempt.host;
  const { level, code, message } = parseError(error);
  const endpoint = `${host} port ${port}`;

  if (isAuthenticationFailure(error)) return diagnoseAuthentication(attempt, isOutOfAttempts(error));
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

  // Since macOS 15, a program without this permission gets EHOSTUNREACH for the hosts of its own network.
  if (code === 'EHOSTUNREACH' && process.platform === 'darwin') {
    return {
      message: `no route to ${endpoint}`,
      fix: 'allow your terminal in System Settings > Privacy & Security > Local Network; otherwise check the route and that the host is up',
    };
  }

  const socketError = getOwn(socketErrors, code);
  if (socketError !== undefined) return { message: socketError[0].replace('ENDPOINT', endpoint), fix: socketError[1] };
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
  ECONNREFUSED: [
    'ENDPOINT refused the connection',
    'check that sshd is running and that ssh.port is correct; a firewall may also reject the login, for example by a rate limit',
  ],
  EHOSTUNREACH: ['no route to ENDPOINT', 'check the route and that the host is up'],
  ENETUNREACH: ['no route to ENDPOINT', "check the controller's network"],
  ENOTFOUND: ['cannot resolve ENDPOINT: unknown host name', 'correct the address in the inventory or in DNS'],
  EAI_AGAIN: ['cannot resolve ENDPOINT: temporary DNS failure', "check the controller's DNS resolver"],
};

function diagnoseHostKey({ hostKey, host }: LoginAttempt): Diagnostic | undefined {
  if (hostKey === undefined || hostKey.status.kind === 'known') return undefined;
  const { text: presented, status } = hostKey;
  if (status.kind === 'revoked') {
    return { message: `the host key is revoked: ${presented}`, fix: 'replace the host key before connecting again' };
  }
  if (status.kind === 'changed') {
    return {
      message: `THE HOST KEY HAS CHANGED: ${host.keyName} presented ${presented}, which differs from ${status.file}`,
      fix: `if the host was reinstalled, run ssh-keygen -R '${host.keyName}' -f ${quote(status.file)}; otherwise suspect a man-in-the-middle attack`,
    };
  }
  if (host.hostKeys === 'accept-new') return undefined;
  const port = host.port === 22 ? '' : `-p ${host.port} `;
  // ssh-keyscan writes the address, but ssh looks for the alias.
  const rename = host.config.has('hostkeyalias') ? ` | sed ${quote(`s/^[^ ]*/${host.keyName}/`)}` : '';
  return {
    message: `the host key of ${host.keyName} is not known: ${presented}`,
    fix:
      'compare it with `ssh-keygen -l -f /etc/ssh/ssh_host_…_key.pub` on the host, then run ' +
      `ssh-keyscan ${port}${host.host}${rename} >>${quote(host.knownHosts[0] ?? 'known_hosts')}; or set ssh.hostKeys: accept-new`,
  };
}

function diagnoseAuthentication({ host, tried, skipped }: LoginAttempt, isCutShort: boolean): Diagnostic {
  const triedText = tried.length === 0 ? 'no credentials available' : `tried: ${tried.join(', ')}`;
  const skippedText = skipped.length === 0 ? '' : `; skipped: ${skipped.join('; ')}`;
  if (isCutShort) {
    return {
      message: `authentication failed for ${host.user}: too many authentication failures (${triedText}${skippedText})`,
      fix: 'sshd allows MaxAuthTries keys, six by default: name the right one in ssh.identity, or with IdentityFile and `IdentitiesOnly yes` in ssh_config; for a key in the agent, its .pub file is enough',
    };
  }
  return {
    message: `authentication failed for ${host.user} (${triedText}${skippedText})`,
    fix:
      'add the key to the agent (ssh-add), or set ssh.user, ssh.identity or ssh.password; ' +
      `the public key must be in ~${host.user}/.ssh/authorized_keys on the host`,
  };
}

export function parseError(error: unknown): { level: string; code: string; message: string } {
  if (!(error instanceof Error)) return { level: '', code: '', message: String(error) };
  const level = 'level' in error && typeof error.level === 'string' ? error.level : '';
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  return { level, code, message: error.message };
}
