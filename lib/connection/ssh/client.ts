import { connect as connectTcp } from 'node:net';
import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeSSH } from 'node-ssh';
import type {
  AnyAuthMethod,
  AuthHandlerMiddleware,
  Client,
  ClientChannel,
  ExecOptions,
  KeyboardInteractiveAuthMethod,
} from 'ssh2';
import { abortable, readCooperatively, resolveWithin } from '../../core/async.ts';
import { connectionLost, errorMessage } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { reveal } from '../../core/secret.ts';
import type { StreamName } from '../session.ts';
import { defaultKeepalive } from '../target.ts';
import { type Channel, createStreamWriter, type ExitStatus, outputGraceMs, type Transport } from '../transport.ts';
import { selectAlgorithms } from './algorithms.ts';
import type { LoginContext, SshDriver } from './bastion.ts';
import { getSetting } from './config.ts';
import { type Credential, loadCredentials } from './credentials.ts';
import type { SshHost } from './host.ts';
import { findKnownKeys, fingerprint, type HostKeyStatus, keyType, recordHostKey, verifyHostKey } from './host-keys.ts';
import { bastionCannotReach, parseError, toLoginError } from './login-error.ts';
import { withOpenSshAdvice } from './select-transport.ts';

/** An authenticated connection of node-ssh. */
interface SshClient extends Transport {
  readonly client: Client;
}

export const nodeSshDriver: SshDriver<SshClient> = { logIn, bastions: new Map() };

let library: ReturnType<typeof loadNodeSsh> | undefined;

/** Loads the library on demand. Loading blocks, so it lets a pending `ssh -G` start first. */
export function loadNodeSsh(): Promise<{ readonly NodeSSH: typeof NodeSSH }> {
  library ??= sleep(1).then(() => import('node-ssh'));
  return library;
}

async function logIn(context: LoginContext, bastion: SshClient | undefined): Promise<SshClient> {
  const { host, name, timeoutMs, options } = context;
  const [credentials, knownKeys, { NodeSSH: Connection }] = await Promise.all([
    loadCredentials({ host, options }),
    findKnownKeys(host),
    loadNodeSsh(),
  ]);
  const auth = createAuthHandler(credentials.usable, host.user);

  let hostKey: { readonly key: Buffer; readonly text: string; readonly status: HostKeyStatus } | undefined;
  const hostVerifier = (key: Buffer): boolean => {
    context.onHostKey?.();
    const status = verifyHostKey(knownKeys, key);
    hostKey = { key, status, text: `${keyType(key)} ${fingerprint(key)}` };
    return status.kind === 'known' || (status.kind === 'new' && host.hostKeys === 'accept-new');
  };

  const authHandler: AuthHandlerMiddleware = (accepted, partial) => auth.next(accepted, partial);
  const { intervalMs, count } = options.keepalive ?? defaultKeepalive;
  const ssh = new Connection();
  let sock: Duplex | undefined;

  try {
    const stream = await (bastion === undefined
      ? openTcp(context)
      : abortable(forwardPort(bastion, context), options.signal));
    sock = stream;
    readCooperatively(sock);

    const algorithms = selectAlgorithms(host.config, knownKeys);
    const timeouts = { keepaliveInterval: intervalMs, keepaliveCountMax: count, readyTimeout: timeoutMs };
    const settings = { username: host.user, algorithms, ...timeouts, ...omitUndefined({ agent: host.forwardedAgent }) };
    const connecting = ssh.connect({ sock, hostVerifier, authHandler, ...settings });
    const { connection: client } = ssh;
    if (client === null) throw new Error('node-ssh did not create a connection');
    const lost = watchConnection(client, sock);
    await abortable(waitForLogin(client, connecting, lost), options.signal);

    client.setNoDelay(true);
    const [file] = host.knownHosts;
    if (hostKey?.status.kind === 'new' && file !== undefined)
      await recordHostKey(file, host.keyName, hostKey.key, host.hashKnownHosts);

    const login = { user: host.user, keys: auth.acceptedKeys() };
    return { client, lost, login, exec: createExec(client, lost, host), close: () => disconnect(ssh, stream, lost) };
  } catch (error) {
    sock?.destroy();
    const skipped = [...credentials.skipped, ...auth.refusals];
    const failure = toLoginError(error, { name, host, timeoutMs, tried: auth.tried, skipped, hostKey });
    throw withOpenSshAdvice(failure, { host, credentials, serverMethods: auth.serverMethods() });
  }
}

/** ssh2 reports a signature that the agent refused, and goes on to the next key. node-ssh rejects at any error. */
const isAgentError = (error: unknown): boolean => parseError(error).level === 'agent';

function waitForLogin(client: Client, connecting: Promise<unknown>, lost: Promise<Error>): Promise<void> {
  return new Promise((resolve, reject) => {
    client.once('ready', resolve);
    connecting.catch((error: unknown) => (isAgentError(error) ? lost.then(reject) : reject(error)));
  });
}

/**
 * Resolves when the connection is lost. node-ssh removes its error listener once connected, so without this one a
 * frozen host (`Keepalive timeout`) would crash the process.
 */
function watchConnection(client: Client, sock: Duplex): Promise<Error> {
  return new Promise((resolve) => {
    client
      .on('error', (error) => {
        if (isAgentError(error)) return;
        resolve(error);
        sock.destroy();
      })
      .on('end', () => resolve(new Error('the host closed the connection')))
      .on('close', () => resolve(new Error('the connection was closed')));
  });
}

/**
 * Disconnects without waiting for the host to end its session, which takes about 0.1 s (PAM, logind). The wait for the
 * disconnect message is bounded, because a socket to a dead host would keep this process alive.
 */
async function disconnect(ssh: NodeSSH, sock: Duplex, lost: Promise<Error>): Promise<void> {
  const sent = new Promise<void>((resolve) => sock.once('finish', resolve));
  ssh.dispose();
  await resolveWithin(Promise.race([sent, lost]), 500);
  sock.destroy();
}

/** Opens a TCP connection. Without noDelay, Nagle's algorithm delays each response after the first by about 40 ms. */
function openTcp({ host, timeoutMs, options: { signal } }: LoginContext): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const family = { inet: 4, inet6: 6 }[getSetting(host.config, 'addressfamily') ?? ''] ?? 0;
    const socket = connectTcp({ host: host.host, port: host.port, family, noDelay: true });
    // With the option `signal`, Node would keep a listener for each attempt.
    const abort = (): void => void socket.destroy(new Error('the login was aborted', { cause: signal?.reason }));
    signal?.addEventListener('abort', abort, { once: true });
    socket.once('close', () => signal?.removeEventListener('abort', abort));
    const timer = setTimeout(() => {
      socket.destroy();
      reject(Object.assign(new Error('connection timed out'), { code: 'ETIMEDOUT' }));
    }, timeoutMs);
    socket.once('connect', () => {
      clearTimeout(timer);
      socket.off('error', reject);
      resolve(socket);
    });
    socket.once('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
  });
}

function forwardPort(bastion: SshClient, { host, name, options }: LoginContext): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const fail = (error: unknown): void => reject(bastionCannotReach(name, host, error));
    try {
      bastion.client.forwardOut('127.0.0.1', 0, host.host, host.port, (error, stream) => {
        if (error !== undefined) fail(error);
        else if (options.signal?.aborted === true) stream.destroy();
        else resolve(stream);
      });
    } catch (error) {
      fail(error);
    }
    void bastion.lost.then(fail);
  });
}

/** Gives ssh2 one method after another, and records the course of the authentication. */
interface AuthHandler {
  /** Returns the next method that the server accepts. `partial` means that the last one was the first of several. */
  readonly next: (accepted: readonly string[] | null, partial: boolean | null) => AnyAuthMethod | false;
  /** The labels of the credentials that were offered. */
  readonly tried: readonly string[];
  /** One line for each signature that the agent refused. */
  readonly refusals: readonly string[];
  /** Returns the methods that the server listed last. */
  readonly serverMethods: () => readonly string[] | undefined;
  /** After a successful login, returns the fingerprints of its keys. */
  readonly acceptedKeys: () => readonly string[];
}

export function createAuthHandler(usable: readonly Credential[], username: string): AuthHandler {
  const tried: string[] = [];
  const refusals: string[] = [];
  const passed: Credential[] = [];
  let queue = [...usable];
  let current: Credential | undefined;
  let methods: readonly string[] | undefined;
  let hasAgentSigned = false;
  let hasTriedNone = false;
  const onSigned = (isSigned: boolean): void => {
    hasAgentSigned = isSigned;
    if (!isSigned) refusals.push(`the agent refused to sign with ${listFingerprints([current]).join()}`);
  };

  const next: AuthHandler['next'] = (accepted, partial) => {
    // After an agent's key, ssh2 repeats the previous answer. The server asks for a signature only if it accepts the key.
    const isStale = current?.type === 'agent';
    if (!isStale || hasAgentSigned) methods = isStale ? undefined : (accepted ?? undefined);
    // The server accepted one factor and requires another, so methods skipped earlier may apply now.
    if (current !== undefined && (isStale ? hasAgentSigned : partial === true)) {
      passed.push(current);
      queue = usable.filter((credential) => !passed.includes(credential));
    }
    hasAgentSigned = false;

    for (current = queue.shift(); current !== undefined; current = queue.shift()) {
      if (methods?.includes(current.type === 'agent' ? 'publickey' : current.type) === false) continue;
      if (!tried.includes(current.label)) tried.push(current.label);
      return toMethod(current, username, onSigned);
    }

    if (hasTriedNone || methods !== undefined) return false;
    // Some servers need no credential. The others answer with their methods.
    hasTriedNone = true;
    return { type: 'none', username };
  };

  const acceptedKeys = (): readonly string[] => listFingerprints([...passed, current]);
  return { next, tried, refusals, serverMethods: () => methods, acceptedKeys };
}

const listFingerprints = (credentials: readonly (Credential | undefined)[]): readonly string[] =>
  credentials.flatMap((credential) => (credential && 'fingerprint' in credential ? [credential.fingerprint] : []));

function toMethod(credential: Credential, username: string, onSigned: (isSigned: boolean) => void): AnyAuthMethod {
  if (credential.type === 'publickey') return { type: 'publickey', username, key: credential.key };
  if (credential.type === 'agent') return { type: 'agent', username, agent: credential.agent(onSigned) };
  const password = reveal(credential.password);
  if (credential.type === 'password') return { type: 'password', username, password };
  // Answer every hidden prompt with the password, because PAM prompts vary.
  const prompt: KeyboardInteractiveAuthMethod['prompt'] = (_name, _instructions, _lang, prompts, finish) =>
    finish(prompts.map(({ echo }) => (echo === true ? '' : password)));
  return { type: 'keyboard-interactive', username, prompt };
}

/** Implements `Transport.exec` on an authenticated ssh2 client. */
function createExec(client: Client, lost: Promise<Error>, { forwardedAgent }: SshHost): Transport['exec'] {
  const exec = (command: string, options: ExecOptions & { readonly agentForward: boolean }): Promise<Channel> =>
    new Promise((resolve, reject) => {
      const rejectAsLost = (cause: unknown): void => reject(connectionLost('connection lost', { cause }));
      void lost.then(rejectAsLost);
      try {
        client.exec(command, options, (error, channel) =>
          error === undefined ? resolve(wrapChannel(channel)) : reject(error),
        );
      } catch (error) {
        // If the connection is already closed, ssh2 throws instead of calling back.
        rejectAsLost(error);
      }
    });
  return (command) =>
    exec(command, { agentForward: forwardedAgent !== undefined }).catch((error: unknown) => {
      // Like ssh, continue without the agent if the server does not allow forwarding.
      if (errorMessage(error).includes('agent forwarding')) return exec(command, { agentForward: false });
      throw error;
    });
}

function wrapChannel(channel: ClientChannel): Channel {
  let listeners: Record<StreamName, (chunk: Buffer) => void> | undefined;
  channel.on('error', () => undefined);

  // ssh2 emits 'exit' with a null code after a signal, and does not emit it if the connection is lost.
  let status: ExitStatus = { code: null, signal: null };
  const closed = new Promise<ExitStatus>((resolve) => {
    channel.on('close', () => resolve(status));
    channel.on('exit', (code: number | null, signal?: string) => {
      status = { code, signal: signal ?? null };
      setTimeout(() => {
        channel.close();
        resolve(status);
      }, outputGraceMs).unref();
    });
  });

  return {
    closed,
    write: createStreamWriter(channel, closed),
    end: () => channel.end(),
    destroy: () => channel.destroy(),
    listen(stdout, stderr) {
      const isFirst = listeners === undefined;
      listeners = { stdout, stderr };
      if (!isFirst) return;
      // Subscribe only now: the first output can arrive in the same packet as the channel confirmation.
      channel.on('data', (chunk: Buffer) => listeners?.stdout(chunk));
      channel.stderr.on('data', (chunk: Buffer) => listeners?.stderr(chunk));
    },
  };
}
