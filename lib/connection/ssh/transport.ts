import type { ClientChannel } from 'ssh2';
import { connectionLost } from '../../core/errors.ts';
import { createStreamWriter } from '../shell/pipe-writer.ts';
import { type ConnectOptions, defaultConnectTimeoutMs, defaultKeepalive, type Target } from '../target.ts';
import type { Channel, Dialer, ExitStatus, Transport } from '../transport.ts';
import { logInWithRetry, openRoute } from './bastion.ts';
import type { SshClient } from './client.ts';
import { resolveSshHost } from './host.ts';

/** Output that is still on its way when a program ends. */
const lastWordsMs = 300;

/** A way to `target` by SSH, with OpenSSH's settings for it, over its bastions. */
export function createSshDialer(target: Target, { onHostKey: answered, ...usual }: ConnectOptions): Dialer {
  const { name, ssh: settings, patience = 1 } = target;
  const timeoutMs = (target.connectTimeoutMs ?? defaultConnectTimeoutMs) * patience;
  const { intervalMs, count } = usual.keepalive ?? defaultKeepalive;
  const options = { ...usual, keepalive: { intervalMs, count: count * patience } };
  return async () => {
    const host = await resolveSshHost(target.address, settings, options.sshConfig);
    const route = await openRoute(host, { name, timeoutMs, options, settings });
    try {
      const client = await logInWithRetry({ name, host, timeoutMs, options, answered, openStream: route.openStream });
      void client.lost.then(() => route.release());
      return linkOver(client);
    } catch (thrown) {
      await route.release();
      throw thrown;
    }
  };
}

function linkOver({ client, lost, close }: SshClient): Transport {
  const exec = (command: string): Promise<Channel> =>
    new Promise((resolve, reject) => {
      const gone = (cause: unknown): void => reject(connectionLost('the connection broke', { cause }));
      void lost.then(gone);
      try {
        client.exec(command, (error, channel) => (error === undefined ? resolve(pipeOf(channel)) : reject(error)));
      } catch (thrown) {
        // ssh2 throws, and calls nobody back, where the connection is gone already.
        gone(thrown);
      }
    });
  return { exec, lost, close };
}

interface Listeners {
  readonly stdout: (chunk: Buffer) => void;
  readonly stderr: (chunk: Buffer) => void;
}

function pipeOf(channel: ClientChannel): Channel {
  let heard: Listeners | undefined;
  channel.on('error', () => undefined);
  // ssh2 says `exit` with null for a signal, and does not say it at all when the connection broke.
  let end: ExitStatus = { code: null, signal: null };
  const closed = new Promise<ExitStatus>((resolve) => {
    channel.on('close', () => resolve(end));
    channel.on('exit', (code: number | null, signal?: string) => {
      end = { code, signal: signal ?? null };
      // What the program started may keep its output, and so the channel, open for ever.
      setTimeout(() => {
        channel.close();
        resolve(end);
      }, lastWordsMs).unref();
    });
  });
  return {
    closed,
    write: createStreamWriter(channel, closed),
    end: () => channel.end(),
    destroy: () => channel.destroy(),
    listen(stdout, stderr) {
      const isFirst = heard === undefined;
      heard = { stdout, stderr };
      if (!isFirst) return;
      // Not before somebody listens: the first output may come in the same packet as the word that the channel is open.
      channel.on('data', (chunk: Buffer) => heard?.stdout(chunk));
      channel.stderr.on('data', (chunk: Buffer) => heard?.stderr(chunk));
    },
  };
}
