import { type ChildProcess, spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

/** A program running in a pseudo-terminal, through util-linux script(1). */
export interface Terminal {
  /** Returns all output so far. */
  readonly screen: () => string;
  /** Resolves once the output contains the text. @throws Error on timeout */
  readonly waitFor: (text: string) => Promise<void>;
  readonly type: (keys: string) => void;
  /** Resolves to the program's exit code. */
  readonly ended: Promise<number | null>;
  /** The script(1) process. */
  readonly process: ChildProcess;
}

export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

export interface TerminalOptions {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** Without a size, konverge prints plain lines. */
  readonly size?: TerminalSize;
}

/** Starts a program in a terminal that echoes input unless the program turns echo off. */
export function spawnInTerminal(
  program: readonly string[],
  { cwd, env = process.env, size }: TerminalOptions = {},
): Terminal {
  const resize = size === undefined ? '' : `stty cols ${size.columns} rows ${size.rows}; `;
  const args = ['-q', '-e', '-f', '--echo', 'always', '-c', `${resize}exec $PROGRAM`, '/dev/null'];
  const child = spawn('script', args, {
    env: { ...env, PROGRAM: program.join(' '), TERM: 'xterm', SHELL: '/bin/sh' },
    ...(cwd === undefined ? {} : { cwd }),
  });
  let screen = '';
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (chunk) => (screen += String(chunk)));
  const ended = new Promise<number | null>((resolve) => child.on('close', (code) => resolve(code)));
  return {
    screen: () => screen,
    async waitFor(text) {
      for (let tries = 0; tries < 1500 && !screen.includes(text); tries++) await sleep(20);
      if (!screen.includes(text)) throw new Error(`'${text}' did not appear; the screen shows:\n${screen}`);
    },
    type: (keys) => child.stdin.write(keys),
    ended,
    process: child,
  };
}
