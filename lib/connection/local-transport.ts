import { ChildProcess, spawn } from 'node:child_process';
import { Socket } from 'node:net';
import type { Readable, Writable } from 'node:stream';
import { quote } from '../script/sh.ts';
import { createStreamWriter } from './shell/pipe-writer.ts';
import type { Channel, Dialer, ExitStatus } from './transport.ts';

/** The controller itself: the same shell, without SSH. */
export const dialLocal: Dialer = () =>
  Promise.resolve({
    exec: spawnLocalCommand,
    lost: new Promise(() => undefined),
    close: () => Promise.resolve(),
  });

// zx keeps what a program prints until it ends; a shell that lives as long as the run must not fill the memory.
const forgetful = {
  push: () => 0,
  length: 0,
  join: () => '',
  reduce: <T>(_add: unknown, nothing: T): T => nothing,
  [Symbol.iterator]: () => [][Symbol.iterator](),
};

/** Output that is still on its way when a program ends. */
const lastWordsMs = 300;

/** A program here, which keeps this process from ending unless it is told not to. */
export interface LocalChannel extends Channel {
  /** whether this process waits for it */
  setRef(isAwaited: boolean): void;
}

/** Programs begin where this process did: a folder that it has entered since may be gone. */
const cwd = process.cwd();

export async function spawnLocalCommand(command: string): Promise<LocalChannel> {
  // Only a run with a local host loads it.
  const { $ } = await import('zx/core');
  const program = $({
    shell: '/bin/sh',
    prefix: '',
    quote,
    quiet: true,
    cwd,
    nothrow: true,
    // a session of its own, so that stopping it stops its children and not us
    detached: true,
    store: { stdout: forgetful, stderr: forgetful, stdall: forgetful },
  })`sh -c ${command}`;
  return pipeTo(program, () => void program.kill('SIGKILL').catch(() => undefined));
}

/**
 * A bare `sh` for our own errands. Not by zx: with its first program it has Node follow every promise of the process
 * (AsyncLocalStorage), and a run of many hosts has millions.
 */
export function spawnLocalShell(): LocalChannel {
  const child = spawn('/bin/sh', { cwd, detached: true });
  // One that cannot be started closes, too.
  child.on('error', () => undefined);
  const { stdin, stdout, stderr } = child;
  return pipeTo({ child, stdin, stdout, stderr }, () => void child.kill('SIGKILL'));
}

interface Program {
  readonly child: ChildProcess | undefined;
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
}

function pipeTo(program: Program, kill: () => void): LocalChannel {
  let stdout: (chunk: Buffer) => void = () => undefined;
  let stderr: (chunk: Buffer) => void = () => undefined;
  program.stdout.on('data', (chunk: Buffer) => stdout(chunk));
  program.stderr.on('data', (chunk: Buffer) => stderr(chunk));
  // EPIPE when the program ends before it has read everything
  program.stdin.on('error', () => undefined);
  const closed = new Promise<ExitStatus>((resolve) => {
    program.child?.on('close', (code, signal) => resolve({ code, signal }));
    // What the program started may keep its output open for ever.
    program.child?.on('exit', (code, signal) => {
      setTimeout(() => resolve({ code, signal }), lastWordsMs).unref();
    });
  });
  return {
    closed,
    setRef: (isAwaited) => setAwaited([program.child, program.stdin, program.stdout, program.stderr], isAwaited),
    write: createStreamWriter(program.stdin, closed),
    end: () => program.stdin.end(),
    destroy() {
      program.stdin.end();
      kill();
    },
    listen(onStdout, onStderr) {
      stdout = onStdout;
      stderr = onStderr;
    },
  };
}

/** The parts of a program that keep this process from ending: itself, and its streams, which are sockets. */
function setAwaited(parts: readonly unknown[], isAwaited: boolean): void {
  for (const part of parts) {
    if (!(part instanceof Socket || part instanceof ChildProcess)) continue;
    if (isAwaited) part.ref();
    else part.unref();
  }
}
