import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { sh } from '../../../lib/script/sh.ts';
import { runOn } from '../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../support/sandbox.ts';

const units = '/usr/lib/systemd/system';
/** All that it starts at boot: of the machine's own units it sees none. */
const targets = ['sysinit', 'basic', 'local-fs', 'multi-user', 'shutdown'];

/**
 * A sandbox in which systemd(1) itself is process 1: real units, masks, generators and scripts of /etc/init.d. There is no
 * journal. Kernel settings and the machine's own units, processes and cgroups are out of its reach. Needs root.
 */
export async function withSystemd(files: Readonly<Record<string, string>> = {}): Promise<Sandbox> {
  const it = await sandbox({ folders: ['/run', units, '/etc/systemd/system', '/etc/init.d'] });
  for (const name of targets) await it.put(`${units}/${name}.target`, '[Unit]\nDefaultDependencies=no\n');
  for (const [path, text] of Object.entries(files)) await it.put(path, text, 0o755);
  await runOn('dash', fewGenerators, it.environment);
  const cgroup = await newCgroup(basename(join(it.memory, '..')));
  const words = ['--mount-proc', '--pid', '--fork', '--net', '--uts', '--ipc', '--cgroup', 'sh', '-c', boot];
  const enter = it.environment.wrap ?? [];
  const script = `echo $$ >${cgroup}/cgroup.procs; exec "$@"`;
  const holder = spawn('sh', ['-c', script, 'sh', ...enter, 'unshare', ...words], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const { pid } = holder;
  const [began] = await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
  if (pid === undefined || !String(began).startsWith('ready')) throw new Error(`systemd was not started: ${began}`);
  onTestFinished(async () => {
    // Its end is that of all its processes, and only then may the groups go.
    for (const child of readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ')) {
      process.kill(Number(child), 'SIGKILL');
    }
    await once(holder, 'exit');
    await runOn('dash', sh`find ${cgroup} -depth -type d -exec rmdir {} +`);
  });
  const wrap = ['nsenter', `--mount=/proc/${pid}/ns/mnt`, `--pid=/proc/${pid}/ns/pid_for_children`];
  const surroundings = { ...it.environment, wrap };
  // `--wait` misses an end that comes while it begins to listen.
  const up = sh`until systemctl is-system-running | grep -qE 'running|degraded'; do sleep 0.05; done 2>/dev/null`;
  await runOn('dash', up, surroundings);
  return { ...it, environment: surroundings };
}

/** Each `enable` and `mask` runs them all: those that have a test stay. systemd.generator(7) */
const fewGenerators = sh`
masks=/etc/systemd/system-generators
mkdir -p "$masks" && for each in /usr/lib/systemd/system-generators/*; do
  case $each in *sysv* | *fstab*) ;; *) ln -s /dev/null "$masks/"; mv "$masks/null" "$masks/\${each##*/}" ;; esac
done`;

/** With cgroup v1 beside v2 systemd counts on its own hierarchy. */
async function newCgroup(name: string): Promise<string> {
  const path = join('/sys/fs/cgroup', existsSync('/sys/fs/cgroup/systemd') ? 'systemd' : '', name);
  await mkdir(path);
  return path;
}

const boot = `exec 2>&1
mount --bind /dev/null /dev/console
mount --bind -o ro /proc/sys /proc/sys
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
else
  mount -t tmpfs tmpfs /sys/fs/cgroup && mkdir /sys/fs/cgroup/systemd
  mount -t cgroup -o none,name=systemd cgroup /sys/fs/cgroup/systemd
fi
echo ready
exec >/dev/null env -i container=test PATH=/usr/sbin:/usr/bin:/sbin:/bin /usr/lib/systemd/systemd --unit=multi-user.target`;
