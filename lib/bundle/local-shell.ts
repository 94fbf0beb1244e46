import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { type Script, sh } from '../script/sh.ts';

export interface Said {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a script on this machine, to its end. */
export async function shell(script: Script): Promise<Said> {
  const env = { ...process.env, LC_ALL: 'C' };
  const child = spawn('sh', ['-c', script.text], { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = new Promise<number>((done, failed) => child.on('error', failed).on('close', (code) => done(code ?? 1)));
  const [code, stdout, stderr] = await Promise.all([ended, text(child.stdout), text(child.stderr)]);
  return { code, stdout, stderr: stderr.trim() };
}

export const hasProgram = async (name: string): Promise<boolean> =>
  (await shell(sh`command -v ${name} >/dev/null`)).code === 0;
