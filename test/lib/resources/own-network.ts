import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { onTestFinished } from 'vitest';
import { sandbox } from '../../support/sandbox.ts';
import { accountFolders, type Machine, machine } from './machine.ts';

/** A machine with a network namespace of its own, so that firewalls and container engines do not touch the real one. */
export async function machineWithOwnNetwork(folders: readonly string[] = []): Promise<Machine> {
  const box = await sandbox({ folders: [...accountFolders, '/run', ...folders] });
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'ip link set lo up && echo ready && exec sleep infinity']);
  onTestFinished(() => void holder.kill('SIGKILL'));
  const [first] = await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
  if (!String(first).startsWith('ready')) throw new Error('cannot create a network namespace');
  const wrap = [...(box.environment.wrap ?? []), `--net=/proc/${holder.pid}/ns/net`];
  return machine('dash', { ...box, environment: { ...box.environment, wrap } });
}
