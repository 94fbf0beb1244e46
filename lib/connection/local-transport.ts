import { type ChildProcess, spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { isObject } from '../core/objects.ts';
import { quote } from '../script/sh.ts';
import { type Channel, createStreamWriter, type Dialer, type ExitStatus, outputGraceMs } from './transport.ts';

/** Opens a transport to the controller itself, without SSH. */
export const dialLocal: Dialer = () =>
  Promise.resolve({
    exec: spawnLocalCommand,
    lost: new Promise(() => undefined),
    close: () => Promise.resolve(),
  });

// zx stores all output until a process exits, which would exhaust memory with a shell that lasts the whole run.
const discardingStore = {
  push: () => 0,
  length: 0,
  join: () => '',
  reduce: <T>(_add: unknown, initial: T): T => initial,
  [Symbol.iterator]: () => [][Symbol.iterator](),
};

/** A local child process. By default it keeps this process alive. */
export interface LocalChannel extends Channel {
  /** Sets whether the child keeps this process alive, like `ref` and `unref`. */
  setRef(isReferenced: boolean): void;
}

/** Children start in the initial working directory, because a directory entered later may have been deleted. */
const cwd = process.cwd();

export async function spawnLocalCommand(command: string): Promise<LocalChannel> {
  // Loaded only for runs with a local host.
  const { $ } = await import('zx/core');
  const subprocess = $({
    shell: '/bin/sh',
    prefix: '',
    quote,
    quiet: true,
    cwd,
    nothrow: true,
    // Use a separate session, so that killing it kills its children but not this process.
    detached: true,
    store: { stdout: discardingStore, stderr: discardingStore, stdall: discardingStore },
  })`sh -c ${command}`;
  return createLocalChannel(subprocess, () => void subprocess.kill('SIGKILL').catch(() => undefined));
}

interface SpawnOptions {
  readonly env?: NodeJS.ProcessEnv;
  /** The signal that `destroy` sends. */
  readonly stopSignal?: NodeJS.Signals;
}

/**
 * Starts a program in a session of its own, so that Ctrl-C does not reach it. It avoids zx, whose first command enables
 * AsyncLocalStorage tracking for every promise in the process; a run with many hosts creates millions.
 */
export function spawnLocalProgram(
  [program, ...args]: readonly [string, ...string[]],
  { env = process.env, stopSignal = 'SIGKILL' }: SpawnOptions = {},
): LocalChannel {
  const child = spawn(program, args, { cwd, detached: true, env });
  // A failed spawn also emits 'close', which is handled below.
  child.on('error', () => undefined);
  const { stdin, stdout, stderr } = child;
  return createLocalChannel({ child, stdin, stdout, stderr }, () => void child.kill(stopSignal));
}

interface LocalProcess {
  readonly child: ChildProcess | undefined;
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
}

const exitGraceMs = 5000;

function createLocalChannel(subprocess: LocalProcess, kill: () => void): LocalChannel {
  let stdout: (chunk: Buffer) => void = () => undefined;
  let stderr: (chunk: Buffer) => void = () => undefined;
  subprocess.stdout.on('data', (chunk: Buffer) => stdout(chunk));
  subprocess.stderr.on('data', (chunk: Buffer) => stderr(chunk));
  // Ignore EPIPE from a process that exits before reading all input.
  subprocess.stdin.on('error', () => undefined);

  const closed = new Promise<ExitStatus>((resolve) => {
    subprocess.child?.on('close', (code, signal) => resolve({ code, signal }));
    subprocess.child?.on('exit', (code, signal) => {
      setTimeout(() => resolve({ code, signal }), outputGraceMs).unref();
    });
  });

  let wasReferenced = true;
  const channel: LocalChannel = {
    closed,
    setRef(isReferenced) {
      // Bun counts these calls.
      if (isReferenced === wasReferenced) return;
      wasReferenced = isReferenced;
      setRef([subprocess.child, subprocess.stdin, subprocess.stdout, subprocess.stderr], isReferenced);
    },
    write: createStreamWriter(subprocess.stdin, closed),
    end: () => subprocess.stdin.end(),
    destroy() {
      subprocess.stdin.end();
      kill();
      // A child that ignores the signal must not keep a finished run alive.
      setTimeout(() => channel.setRef(false), exitGraceMs).unref();
    },
    listen(onStdout, onStderr) {
      stdout = onStdout;
      stderr = onStderr;
    },
  };
  return channel;
}

/** Node's pipes are sockets. Those of Bun are not, but have these methods too. */
const canUnref = (handle: unknown): handle is Pick<ChildProcess, 'ref' | 'unref'> =>
  isObject(handle) && 'ref' in handle && 'unref' in handle;

/** Both the child and its stdio streams keep the event loop alive. */
function setRef(handles: readonly unknown[], isReferenced: boolean): void {
  for (const handle of handles.filter(canUnref)) {
    if (isReferenced) handle.ref();
    else handle.unref();
  }
}
