import { resolveWithin } from '../core/async.ts';
import { type Diagnostic, unreachable } from '../core/errors.ts';
import type { ContainerSettings } from '../inventory/types.ts';
import { spawnLocalProgram } from './local-transport.ts';
import type { Channel, Dialer, Transport } from './transport.ts';

/** A container whose name is known. */
export type Container = ContainerSettings & { readonly name: string };

/** Opens a transport that starts each command with `podman exec` or `docker exec` on the controller. */
export const createContainerDialer =
  (host: string, container: Container, timeoutMs: number): Dialer =>
  async (): Promise<Transport> => {
    await requireShell(host, container, timeoutMs);
    const channels = new Set<Channel>();
    return {
      async exec(command) {
        const channel = startInContainer(container, command);
        channels.add(channel);
        void channel.closed.then(() => channels.delete(channel));
        return channel;
      },
      // There is no connection between commands. A container that stops ends its channels.
      lost: new Promise(() => undefined),
      async close() {
        for (const channel of channels) channel.destroy();
      },
    };
  };

function startInContainer({ engine, name, user }: Container, command: string): Channel {
  const userOption = user === undefined ? [] : [`--user=${user}`];
  // Without --detach-keys, podman looks for Ctrl-P Ctrl-Q in the input, which may be a binary file.
  return spawnLocalProgram([
    engine,
    'exec',
    '--interactive',
    '--detach-keys=',
    ...userOption,
    name,
    'sh',
    '-c',
    command,
  ]);
}

/** @throws KonvergeError Unreachable if the engine cannot start a shell in the container */
async function requireShell(host: string, container: Container, timeoutMs: number): Promise<void> {
  const { code, output } = await collect(startInContainer(container, ':'), timeoutMs);
  if (code === 0) return;
  const { engine } = container;
  const { message, fix } =
    code === undefined
      ? { message: `${engine} did not answer within ${timeoutMs / 1000} s`, fix: `test \`${engine} ps\`` }
      : diagnose(container, code, output, await readStatus(container, timeoutMs));
  throw unreachable(`${host}: ${message}`, { place: { host }, fix, said: output.trim(), touched: false });
}

/** The code is undefined if the program did not end in time. */
async function collect(
  channel: Channel,
  timeoutMs: number,
): Promise<{ readonly code: number | null | undefined; readonly output: string }> {
  let output = '';
  const append = (chunk: Buffer): void => void (output += chunk.toString());
  channel.listen(append, append);
  channel.end();
  const status = await resolveWithin(channel.closed, timeoutMs);
  if (status?.code !== 0) channel.destroy();
  return { code: status?.code, output };
}

/** Podman's error is the same for a paused container as for a stopped one. */
async function readStatus({ engine, name }: Container, timeoutMs: number): Promise<string> {
  const inspect = spawnLocalProgram([engine, 'container', 'inspect', '--format', '{{.State.Status}}', name]);
  return (await collect(inspect, timeoutMs)).output;
}

function diagnose({ engine, name }: Container, code: number | null, output: string, status: string): Diagnostic {
  // Node reports a program that it cannot start with a negative errno.
  if (code !== null && code < 0)
    return { message: `cannot run ${engine} on this machine`, fix: 'install it, or correct container.engine' };
  if (/no such container/i.test(output))
    return { message: `there is no container ${name}`, fix: `create it, or use a name from \`${engine} ps --all\`` };
  if (/^paused$/m.test(status))
    return { message: `the container ${name} is paused`, fix: `run \`${engine} unpause ${name}\`` };
  if (/not running|on running containers/i.test(output))
    return { message: `the container ${name} is not running`, fix: `run \`${engine} start ${name}\`` };
  return {
    message: `cannot start a shell in the container ${name}`,
    fix: `test \`${engine} exec ${name} sh -c true\`, and check container.user; the image needs a POSIX shell`,
  };
}
