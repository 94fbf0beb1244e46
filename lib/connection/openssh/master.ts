import { rm } from 'node:fs/promises';
import { abortable, resolveWithin } from '../../core/async.ts';
import { type KonvergeError, unreachable } from '../../core/errors.ts';
import { createMarker } from '../../script/marker.ts';
import { type LocalChannel, spawnLocalProgram } from '../local-transport.ts';
import { splitLines } from '../shell/splitter.ts';
import type { LoginContext } from '../ssh/bastion.ts';
import type { HostKeyStatus } from '../ssh/host-keys.ts';
import { bastionCannotReach, type LoginAttempt, toLoginError } from '../ssh/login-error.ts';
import {
  answerPrompt,
  buildAskpassEnvironment,
  buildMasterArguments,
  classifyPrompt,
  type MasterSettings,
  type Secrets,
} from './arguments.ts';
import { allocateControlSocket } from './control-socket.ts';

/** An ssh that has logged in and serves a control socket. */
export interface Master {
  readonly socket: string;
  readonly acceptedKeys: readonly string[];
  readonly lost: Promise<Error>;
  readonly close: () => Promise<void>;
}

export interface MasterOptions extends Pick<MasterSettings, 'bastionSocket' | 'identitiesOnly'> {
  readonly secrets: Secrets;
  /** The reasons for skipped credentials, for the error. */
  readonly skipped: readonly string[];
  /** Receives each line of ssh's log after the login. */
  readonly onLine: (line: string) => void;
}

/** The user may have to touch a key or enter a code. With the default timeout, this is sshd's LoginGraceTime. */
const authenticationTimeFactor = 8;

/** The helper identifies its ssh by the PID. With one stream, the ready line follows the log of the login. */
const wrapper = 'KONVERGE_SSH_PID=$$; export KONVERGE_SSH_PID; exec ssh "$@" >&2';

/** Starts ssh and waits for its login. @throws KonvergeError Unreachable */
export async function startMaster(context: LoginContext, options: MasterOptions): Promise<Master> {
  const marker = createMarker();
  const socket = allocateControlSocket();
  const args = buildMasterArguments(context, { ...options, socket, marker });
  const env = buildAskpassEnvironment(marker);
  // On SIGTERM, ssh disconnects and ends its ProxyCommand.
  const ssh = spawnLocalProgram(['/bin/sh', '-c', wrapper, 'sh', ...args], { env, stopSignal: 'SIGTERM' });
  const log = createLoginLog();
  const lost = ssh.closed.then(() => new Error(log.messages.at(-1) ?? 'the connection was closed'));
  void lost.then(() => rm(socket, { force: true })).catch(() => undefined);
  const close = async (): Promise<void> => {
    ssh.destroy();
    await resolveWithin(lost, 500);
  };
  try {
    await abortable(waitForLogin(ssh, marker, log, { ...context, ...options }), context.options.signal);
  } catch (error) {
    await close();
    throw error;
  }
  return { socket, acceptedKeys: [...log.acceptedKeys], lost, close };
}

function waitForLogin(
  ssh: LocalChannel,
  marker: string,
  log: LoginLog,
  login: LoginContext & MasterOptions,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const failWithLog = (): void => reject(explainFailure(log, login, login.skipped));
    const startTimer = (timeoutMs: number): NodeJS.Timeout =>
      setTimeout(() => {
        recordLine(log, `timed out after ${timeoutMs / 1000} s`);
        reject(explainFailure(log, { ...login, timeoutMs }, login.skipped));
      }, timeoutMs);
    let timer = startTimer(login.timeoutMs);
    let isReady = false;
    const onPrompt = (prompt: string): void => {
      const reply = answerPrompt(prompt, login.secrets);
      if (reply === undefined) return reject(unansweredPrompt(login.name, prompt));
      const kind = classifyPrompt(prompt);
      if (kind === 'password' || kind === 'keyboard-interactive') log.tried.add(kind);
      void ssh.write(Buffer.from(`${reply}\n`));
    };
    const onLine = (line: string): void => {
      if (isReady) return login.onLine(line);
      if (line.startsWith(`${marker} prompt `)) return onPrompt(line.slice(`${marker} prompt `.length));
      if (line === `${marker} ready`) {
        isReady = true;
        clearTimeout(timer);
        return resolve();
      }
      const hadHostKey = log.hostKey !== undefined;
      recordLine(log, line);
      if (hadHostKey || log.hostKey === undefined) return;
      login.onHostKey?.();
      clearTimeout(timer);
      timer = startTimer(login.timeoutMs * authenticationTimeFactor);
    };
    const lines = splitLines(onLine);
    ssh.listen(lines.feed, lines.feed);
    void ssh.closed.then(() => {
      lines.flush();
      clearTimeout(timer);
      if (!isReady) failWithLog();
    });
  });
}

function unansweredPrompt(name: string, prompt: string): Error {
  return unreachable(`${name}: ssh asked for input that konverge does not have: ${prompt.trim()}`, {
    place: { host: name },
    touched: false,
    fix: 'add the key to the agent (ssh-add, or ssh-add -s PROVIDER for a token), or set SSH_ASKPASS to a program that asks you',
  });
}

/** What ssh has reported about a login, at LogLevel DEBUG1. */
interface LoginLog {
  /** The type and fingerprint of the host's key or certificate. */
  hostKey: string | undefined;
  readonly tried: Set<string>;
  /** The fingerprints of the keys that the server accepted. */
  readonly acceptedKeys: Set<string>;
  /** The last lines that ssh would also print at its default level. */
  readonly messages: string[];
}

const createLoginLog = (): LoginLog => ({
  hostKey: undefined,
  tried: new Set(),
  acceptedKeys: new Set(),
  messages: [],
});

const maxMessages = 40;

function recordLine(log: LoginLog, line: string): void {
  log.hostKey ??= /^debug1: Server host (?:key|certificate): (\S+ SHA256:[\w+/]+)/.exec(line)?.[1];
  const [, offered, suffix = ''] = /^debug1: Offering public key: (.*) \S+ SHA256:\S+(.*)$/.exec(line) ?? [];
  if (offered !== undefined)
    log.tried.add(suffix === ' agent' && !offered.startsWith('/') ? 'agent' : `key ${offered}`);
  const accepted = /^debug1: Server accepts key: .* (SHA256:\S+)/.exec(line)?.[1];
  if (accepted !== undefined) log.acceptedKeys.add(accepted);
  if (line.startsWith('debug1: Next authentication method: gssapi')) log.tried.add('GSSAPI');
  if (/^(debug\d: |OpenSSH_|Authenticated |Transferred: |Bytes per second|\s*$)/.test(line)) return;
  if (log.messages.push(line) > maxMessages) log.messages.shift();
}

/** The messages of ssh, and the fields of the equivalent errors of node:net and ssh2. The first match applies. */
const failures: readonly (readonly [RegExp, { readonly code: string } | { readonly level: string }])[] = [
  [/: Permission denied \(|Too many authentication failures/, { level: 'client-authentication' }],
  [/^ssh: connect to .*: Connection refused/, { code: 'ECONNREFUSED' }],
  [/^ssh: connect to .*: No route to host/, { code: 'EHOSTUNREACH' }],
  [/^ssh: connect to .*: Network is unreachable/, { code: 'ENETUNREACH' }],
  [/^ssh: Could not resolve .*: Temporary failure/, { code: 'EAI_AGAIN' }],
  [/^ssh: Could not resolve /, { code: 'ENOTFOUND' }],
  [/timed out/, { code: 'ETIMEDOUT' }],
];

const droppedPattern = /^kex_exchange_identification: |^Connection (closed|reset) by /;

/** Converts the log of an ssh that exited before the login to the error that node-ssh gives for the same cause. */
function explainFailure(log: LoginLog, context: LoginContext, skipped: readonly string[]): KonvergeError {
  const { name, host } = context;
  const find = (pattern: RegExp): string | undefined => log.messages.find((line) => pattern.test(line));
  const said = log.messages.join('\n');
  const refusal = find(/^Stdio forwarding request failed/);
  if (refusal !== undefined && host.jumps.length > 0) return bastionCannotReach(name, host, new Error(refusal));
  if (log.hostKey === undefined && host.proxyCommand !== undefined && find(droppedPattern) !== undefined) {
    return unreachable(`${name}: the ProxyCommand did not connect to ${host.host} port ${host.port}`, {
      place: { host: name },
      touched: false,
      said,
      fix: `test it: ssh -v ${host.destination.name}`,
    });
  }
  const status = readHostKeyStatus(said);
  const hostKey = status === undefined || log.hostKey === undefined ? undefined : { text: log.hostKey, status };
  const attempt: LoginAttempt = { ...context, tried: [...log.tried], skipped, hostKey };
  const error = toLoginError(toCause(log), attempt);
  // The warning about a changed key is long, and the error repeats it.
  return said === '' || (hostKey !== undefined && !said.includes('ertificate')) ? error : error.with({ said });
}

function toCause({ messages, hostKey }: LoginLog): Error {
  for (const [pattern, fields] of failures) {
    const line = messages.find((message) => pattern.test(message));
    if (line !== undefined) return Object.assign(new Error(line), fields);
  }
  const error = new Error(messages.at(-1) ?? 'ssh exited without a message');
  const isDropped = hostKey === undefined && messages.some((line) => droppedPattern.test(line));
  return isDropped ? Object.assign(error, { code: 'ECONNRESET' }) : error;
}

function readHostKeyStatus(said: string): HostKeyStatus | undefined {
  if (!said.includes('Host key verification failed')) return undefined;
  if (/REVOKED HOST KEY|revoked by file/.test(said)) return { kind: 'revoked' };
  const file = /^Offending \S+ key in (.*):\d+$/m.exec(said)?.[1];
  if (file !== undefined) return { kind: 'changed', file };
  return /^No \S+ host key is known/m.test(said) ? { kind: 'new' } : undefined;
}
