import { execFile } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { z } from 'zod';
import type { ApiServer } from '../../support/api-server.ts';
import { caPem } from '../../support/kubernetes-hosts.ts';
import { root } from '../comparison.ts';

type Server = Pick<ApiServer, 'kubeconfig' | 'port' | 'kubectl' | 'environment'>;

async function readServerCpu(server: Server): Promise<number> {
  return Number(/^process_cpu_seconds_total (\S+)$/m.exec(await server.kubectl(['get', '--raw', '/metrics']))?.[1]);
}

/** Whether a kubectl command lists the pods of all namespaces and Nodes, or the first page of them. */
const listsAllPods = (command: string): boolean =>
  /\/api\/v1\/pods\?.*continue=$/.test(command) ||
  (/ get \S*pods\S* --all-namespaces/.test(command) && !command.includes('spec.nodeName='));

const listsAllNodes = (command: string): boolean =>
  / get (?:\S+,)?nodes[ ,]/.test(command) && !command.includes('--field-selector');

/** Creates the control-plane node's admin.conf, and a kubectl that records its peak memory and CPU time with GNU time. */
function prepareHost(server: Server, dir: string): NodeJS.ProcessEnv {
  for (const name of ['etc/kubernetes/pki', 'bin', 'home']) mkdirSync(join(dir, name), { recursive: true });
  copyFileSync(server.kubeconfig, join(dir, 'etc/kubernetes/admin.conf'));
  writeFileSync(join(dir, 'etc/kubernetes/pki/ca.crt'), caPem);
  writeFileSync(join(dir, 'usage'), '');
  const kubectl = join(server.environment().path?.at(-1) ?? '', 'kubectl');
  const wrapper = `#!/bin/sh\nexec /usr/bin/time -q -a -o ${dir}/usage -f '%M %U %S %C' ${kubectl} "$@"\n`;
  writeFileSync(join(dir, 'bin/kubectl'), wrapper, { mode: 0o755 });
  return { ...process.env, HOME: join(dir, 'home') };
}

/** Runs in a private mount namespace. konverge's shell looks in /usr/local/sbin first. */
const mountHost = `mount -t overlay -o "lowerdir=$0/etc:/etc" overlay /etc &&
  mount --bind "$0/bin" /usr/local/sbin && exec "$@"`;

const controllerSchema = z.object({
  seconds: z.number(),
  cpu: z.number(),
  megabytes: z.number(),
  shellCpu: z.number(),
  calls: z.object({ all: z.number(), distinct: z.number(), bytes: z.number(), waits: z.number(), lists: z.number() }),
  messages: z.array(z.string()),
});

const round = (value: number): number => Number(value.toFixed(1));

interface Options {
  /** The folder of the revision to run. */
  readonly checkout?: string | undefined;
  /** See stub-workers.ts. */
  readonly restartsDir?: string;
}

/** Runs controller.ts in a process of its own, for at most `seconds`. */
export async function measure(
  server: Server,
  command: string,
  workers: number,
  seconds: number,
  { checkout = root, restartsDir = '' }: Options = {},
) {
  const dir = mkdtempSync(join(tmpdir(), 'konverge-bench-'));
  try {
    const env = prepareHost(server, dir);
    const controller = [process.execPath, '--import', 'tsx', join(checkout, 'test/bench/nodes/controller.ts')];
    const args = [
      '-m',
      'sh',
      '-c',
      mountHost,
      dir,
      ...controller,
      command,
      ...[workers, server.port, seconds].map(String),
      restartsDir,
    ];
    const before = await readServerCpu(server);
    const { stdout } = await promisify(execFile)('unshare', args, { env, timeout: (seconds + 120) * 1000 });
    const after = await readServerCpu(server);
    const own = controllerSchema.parse(JSON.parse(stdout));
    const lines = readFileSync(join(dir, 'usage'), 'utf8').split('\n').filter(Boolean);
    const kubectl = lines.map((line) => line.split(' ', 3).map(Number));
    const figures = {
      seconds: round(own.seconds),
      'controller MB': Math.round(own.megabytes),
      'controller CPU s': round(own.cpu),
      'kubectl runs': kubectl.length,
      'kubectl MB': Math.round(Math.max(0, ...kubectl.map(([kilobytes = 0]) => kilobytes)) / 1024),
      'kubectl CPU s': round(kubectl.reduce((sum, [, user = 0, system = 0]) => sum + user + system, 0)),
      'API server CPU s': round(after - before),
      'lists of all pods': lines.filter(listsAllPods).length,
      'lists of all Nodes': lines.filter(listsAllNodes).length,
      load: round(loadavg()[0] ?? 0),
    };
    const each = (total: number): number => Number((total / workers).toFixed(2));
    const perWorker = {
      calls: each(own.calls.all),
      'distinct calls': each(own.calls.distinct),
      'kubectl runs': each(kubectl.length),
      'waits in the shell': each(own.calls.waits),
      'lists of all Nodes': each(own.calls.lists + figures['lists of all Nodes']),
      kB: each(own.calls.bytes / 1000),
      'CPU s': each(own.shellCpu + after - before),
    };
    return { figures, perWorker, messages: own.messages };
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}
