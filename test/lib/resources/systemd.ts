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
/** The only units that start at boot. This machine's own units are hidden. */
const targets = ['sysinit', 'basic', 'local-fs', 'multi-user', 'shutdown'];

/**
 * Creates a sandbox with real systemd(1) as PID 1, including masks, generators and /etc/init.d scripts, but no journal.
 * It cannot affect kernel settings or this machine's units, processes and cgroups. Requires root.
 */
export async function withSystemd(files: Readonly<Record<string, string>> = {}): Promise<Sandbox> {
  const box = await sandbox({ folders: ['/run', units, '/etc/systemd/system', '/etc/init.d'] });
  for (const name of targets) await box.put(`${units}/${name}.target`, '[Unit]\nDefaultDependencies=no\n');
  for (const [path, text] of Object.entries(files)) await box.put(path, text, 0o755);
  await runOn('dash', maskGenerators, box.environment);
  const cgroup = await createCgroup(basename(join(box.memory, '..')));
  const args = ['--mount-proc', '--pid', '--fork', '--net', '--uts', '--ipc', '--cgroup', 'sh', '-c', boot];
  const enter = box.environment.wrap ?? [];
  const script = `echo $$ >${cgroup}/cgroup.procs; exec "$@"`;
  const holder = spawn('sh', ['-c', script, 'sh', ...enter, 'unshare', ...args], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const { pid } = holder;
  const [firstOutput] = await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
  if (pid === undefined || !String(firstOutput).startsWith('ready'))
    throw new Error(`systemd was not started: ${firstOutput}`);
  onTestFinished(async () => {
    // Killing PID 1 ends all its processes, and only then can the cgroups be removed.
    for (const child of readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ')) {
      process.kill(Number(child), 'SIGKILL');
    }
    await once(holder, 'exit');
    await runOn('dash', sh`find ${cgroup} -depth -type d -exec rmdir {} +`);
  });
  const wrap = ['nsenter', `--mount=/proc/${pid}/ns/mnt`, `--pid=/proc/${pid}/ns/pid_for_children`];
  const environment = { ...box.environment, wrap };
  // Polls, because `--wait` misses a boot that finishes while it is subscribing.
  const waitForBoot = sh`until systemctl is-system-running | grep -qE 'running|degraded'; do sleep 0.05; done 2>/dev/null`;
  await runOn('dash', waitForBoot, environment);
  return { ...box, environment };
}

/** Masks all generators except the tested ones, because every `enable` and `mask` runs them (systemd.generator(7)). */
const maskGenerators = sh`
masks=/etc/systemd/system-generators
mkdir -p "$masks" && for generator in /usr/lib/systemd/system-generators/*; do
  case $generator in *sysv* | *fstab*) ;; *) ln -s /dev/null "$masks/"; mv "$masks/null" "$masks/\${generator##*/}" ;; esac
done`;

/** With cgroup v1 alongside v2, systemd uses its own named hierarchy. */
async function createCgroup(name: string): Promise<string> {
  const path = join('/sys/fs/cgroup', existsSync('/sys/fs/cgroup/systemd') ? 'systemd' : '', name);
  await mkdir(path);
  return path;
}

const boot = `exec 2>&1
[ ! -e /dev/console ] || mount --bind /dev/null /dev/console
mount --bind -o ro /proc/sys /proc/sys
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
else
  mount -t tmpfs tmpfs /sys/fs/cgroup && mkdir /sys/fs/cgroup/systemd
  mount -t cgroup -o none,name=systemd cgroup /sys/fs/cgroup/systemd
fi
echo ready
exec >/dev/null env -i container=test PATH=/usr/sbin:/usr/bin:/sbin:/bin /usr/lib/systemd/systemd --unit=multi-user.target`;
