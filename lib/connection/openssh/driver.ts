import { setTimeout as sleep } from 'node:timers/promises';
import pLimit from 'p-limit';
import { yieldToEventLoop } from '../../core/async.ts';
import { connectionLost, KonvergeError, unreachable } from '../../core/errors.ts';
import { wholeRunState } from '../../core/run.ts';
import { spawnLocalProgram } from '../local-transport.ts';
import type { LoginContext, SshDriver } from '../ssh/bastion.ts';
import { getSetting } from '../ssh/config.ts';
import { type Credentials, isHeld, loadCredentials } from '../ssh/credentials.ts';
import type { SshHost } from '../ssh/host.ts';
import { findKnownKeys, fingerprint, prepareKnownHosts } from '../ssh/host-keys.ts';
import { isFidoKey } from '../ssh/identity.ts';
import { isOutOfAttempts, toLoginError } from '../ssh/login-error.ts';
import { type Channel, type ExitStatus, outputGraceMs, type Transport } from '../transport.ts';
import { agentFlag } from './arguments.ts';
import { buildMuxCommand, findUserControlSocket, muxDestination } from './control-socket.ts';
import { type Master, type MasterOptions, startMaster } from './master.ts';

/** An authenticated connection of the system's ssh. */
interface OpenSshClient extends Transport {
  readonly socket: string;
}

export const openSshDriver: SshDriver<OpenSshClient> = { logIn, bastions: new Map() };

async function logIn(context: LoginContext, bastion: OpenSshClient | undefined): Promise<OpenSshClient> {
  const { host, options } = context;
  const multiplexer = createMultiplexer(host);
  const credentials = await loadCredentials({ host, options });
  const userSocket = await findUserControlSocket(host);
  const master =
    userSocket === undefined
      ? await startOwnMaster(context, credentials, { bastionSocket: bastion?.socket, onLine: multiplexer.onLine })
      : borrowMaster(userSocket, credentials);
  const { socket, lost, close } = master;
  void lost.then(multiplexer.markLost);
  const login = { user: host.user, keys: master.acceptedKeys };
  return { socket, lost, close, login, exec: (command) => multiplexer.exec(socket, command) };
}

/** The user's master stays open. Its loss shows when no shell can be opened, after which the session closes this. */
function borrowMaster(socket: string, { identities, agentKeys }: Credentials): Master {
  const candidates = [...identities.flatMap(({ publicKey }) => publicKey ?? []), ...agentKeys];
  let markClosed: (reason: Error) => void;
  const lost = new Promise<Error>((resolve) => {
    markClosed = resolve;
  });
  const close = async (): Promise<void> => markClosed(new Error('the connection was closed'));
  return { socket, acceptedKeys: candidates.map(fingerprint), lost, close };
}

/** A hardware key serves one login at a time. */
const hardwareQueue = pLimit(1);
/** A token locks itself after a few wrong PINs, so a rejected one is not sent again. */
const getProvidersWithWrongPin = wholeRunState(() => new Set<string>());

async function startOwnMaster(
  context: LoginContext,
  credentials: Credentials,
  route: Pick<MasterOptions, 'bastionSocket' | 'onLine'>,
): Promise<Master> {
  const { host, name } = context;
  const { identities, agentKeys, skipped } = credentials;
  const provider = getSetting(host.config, 'pkcs11provider');
  const pin = provider === undefined ? undefined : await findPin(context, provider);
  const secrets = { password: host.password, pin, passphrases: identities };
  await prepareToRecordKey(context);
  const start = async (identitiesOnly: boolean): Promise<Master> => {
    await yieldToEventLoop();
    if (provider !== undefined && getProvidersWithWrongPin().has(provider)) throw wrongPin(name, provider);
    return startMaster(context, { ...route, secrets, skipped, identitiesOnly }).catch((error: unknown) => {
      if (!(error instanceof KonvergeError)) throw error;
      if (provider !== undefined && /PKCS#11 login failed|C_Login failed/.test(error.details.said ?? '')) {
        getProvidersWithWrongPin().add(provider);
        throw wrongPin(name, provider);
      }
      // ssh offers the agent's keys before the inventory's key, and may run out of attempts before it gets there.
      const canNarrow = !identitiesOnly && !host.identitiesOnly && host.identity !== undefined && agentKeys.length > 0;
      if (canNarrow && isOutOfAttempts(error.cause)) return start(true);
      throw error;
    });
  };
  const hasFidoFile = identities.some((key) => key.publicKey && isFidoKey(key.publicKey) && !isHeld(key, agentKeys));
  return provider !== undefined || hasFidoFile ? hardwareQueue(() => start(false)) : start(false);
}

/** `ssh.passphrase` is the PIN, unless it belongs to `ssh.identity`. */
const findPin = async ({ host, options }: LoginContext, provider: string): Promise<SshHost['passphrase']> =>
  (host.identity === undefined ? host.passphrase : undefined) ?? (await options.askPassphrase?.(provider));

const wrongPin = (name: string, provider: string): Error =>
  unreachable(`${name}: the token of ${provider} rejected the PIN`, {
    place: { host: name },
    touched: false,
    fix: 'run the command again with the correct PIN; a token locks itself after a few wrong ones',
  });

/** If ssh cannot write known_hosts, it only warns, and would accept any key again in the next run. */
async function prepareToRecordKey(context: LoginContext): Promise<void> {
  const { host } = context;
  const [file] = host.knownHosts;
  if (host.hostKeys !== 'accept-new' || file === undefined || (await findKnownKeys(host)).length > 0) return;
  await prepareKnownHosts(file).catch((error: unknown) => {
    throw toLoginError(error, { ...context, tried: [], skipped: [], hostKey: undefined });
  });
}

/** ssh exits with this code for its own errors, and if the remote process was killed. */
const sshFailure = 255;

/** One session of a master, and what the master's log says about its end. */
interface MuxSession {
  readonly channel: Channel;
  status: ExitStatus | undefined;
}

/** Runs commands over a control socket, each through an ssh that passes its streams to the master. */
interface Multiplexer {
  readonly exec: (socket: string, command: string) => Promise<Channel>;
  /** Takes a line of the master's log. Only the log tells a refused session from a killed shell or a lost connection. */
  readonly onLine: (line: string) => void;
  /** Makes further calls of `exec` fail. */
  readonly markLost: (reason: Error) => void;
}

function createMultiplexer(host: SshHost): Multiplexer {
  const opening = new Set<MuxSession>();
  const byNumber = new Map<string, MuxSession>();
  let lostReason: Error | undefined;
  const exec: Multiplexer['exec'] = async (socket, command) => {
    // Starting a process blocks the event loop.
    await yieldToEventLoop();
    if (lostReason !== undefined) throw connectionLost('connection lost', { cause: lostReason });
    const channel = spawnLocalProgram([
      ...buildMuxCommand(socket),
      '-qT',
      agentFlag(host),
      '--',
      muxDestination,
      command,
    ]);
    const session: MuxSession = { channel, status: undefined };
    opening.add(session);
    const closed = channel.closed.then(async (status) => {
      if (status.code === sshFailure && session.status === undefined) await sleep(outputGraceMs);
      opening.delete(session);
      const isOwnStatus = status.code !== sshFailure && status.code !== null;
      return isOwnStatus ? status : (session.status ?? { code: null, signal: null });
    });
    return { ...channel, closed };
  };
  const onLine = (line: string): void => {
    const opened = /^debug1: channel (\d+): new (?:session )?\[client-session\]/.exec(line)?.[1];
    const [next] = opening;
    if (opened !== undefined && next !== undefined) {
      opening.delete(next);
      byNumber.set(opened, next);
    }
    const [number = '', status] = parseSessionEnd(line) ?? [];
    const session = byNumber.get(number);
    if (session === undefined) return;
    byNumber.delete(number);
    session.status = status;
    // ssh waits for the end of the output, which a child of the remote process may keep open forever.
    setTimeout(() => session.channel.destroy(), outputGraceMs).unref();
  };
  const markLost = (reason: Error): void => {
    lostReason = reason;
  };
  return { exec, onLine, markLost };
}

/** Returns the channel number and the status, as far as the log has it. */
function parseSessionEnd(line: string): readonly [string, ExitStatus] | undefined {
  const refused = /^channel (\d+): open failed/.exec(line)?.[1];
  if (refused !== undefined) return [refused, { code: null, signal: null, refusal: new Error(line) }];
  const [, number, kind] =
    /^debug1: client_input_channel_req: channel (\d+) rtype exit-(status|signal)/.exec(line) ?? [];
  if (number === undefined) return undefined;
  return [number, kind === 'signal' ? { code: null, signal: 'a signal' } : { code: sshFailure, signal: null }];
}
