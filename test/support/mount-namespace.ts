import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { onTestFinished } from 'vitest';

interface Holder {
  readonly pid: number;
  /** The command that runs a program in its namespaces. */
  readonly wrap: readonly string[];
  readonly end: () => void;
}

const isRoot = process.getuid?.() === 0;

/** Returns the nsenter(1) arguments that enter the holder's namespaces. */
const nsenterArgs = (pid: number, uts: boolean): readonly string[] => [
  ...(isRoot ? [] : [`--user=/proc/${pid}/ns/user`, '--preserve-credentials']),
  `--mount=/proc/${pid}/ns/mnt`,
  ...(uts ? [`--uts=/proc/${pid}/ns/uts`] : []),
];

/** Starts a process that performs the mounts and keeps the namespaces alive until the test finishes. */
export async function startHolder(mounts: readonly string[], uts = false): Promise<Holder> {
  const args = ['--mount', ...(isRoot ? [] : ['--map-root-user']), ...(uts ? ['--uts'] : [])];
  // `read` also returns if the test process is killed. As a builtin, it keeps no file busy that a test may overwrite.
  const prepare = `${mounts.join(' && ')} && echo ready && read -r _`;
  const holder = spawn('unshare', [...args, 'sh', '-c', prepare], { stdio: ['pipe', 'pipe', 'inherit'] });
  const end = (): void => void holder.kill('SIGKILL');
  onTestFinished(async () => {
    end();
    if (holder.exitCode === null && holder.signalCode === null) await once(holder, 'exit');
  });
  const firstEvent = await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
  if (holder.pid === undefined || !String(firstEvent[0]).startsWith('ready'))
    throw new Error('cannot mount the sandbox');
  return { pid: holder.pid, wrap: ['nsenter', ...nsenterArgs(holder.pid, uts)], end };
}
