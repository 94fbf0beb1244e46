import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { type Script, sh } from '../../lib/script/sh.ts';
import { startHolder } from './mount-namespace.ts';
import { requireTier } from './require-tier.ts';
import { type RunEnvironment, runOn } from './resource-harness.ts';

/** The top-level directories that a package manager writes to. */
const overlayDirs = ['etc', 'var', 'usr', 'opt', 'root'];

/** Which of its packages arrived as dependencies differs from machine to machine, and `pkg` would mark those. */
export const forgetAutomaticMarks: Script = sh`rm -f /var/lib/apt/extended_states`;

/**
 * Leaves a Debian host without sources and package lists, on which only dpkg is installed. Each start of apt and dpkg
 * would otherwise read the lists of this machine, and the names of all its files.
 */
export const emptyDebianHost: Script = sh`rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /var/lib/apt/lists/* /var/lib/dpkg/triggers/*
dpkg-query -s dpkg | sed '/Depends:/d' >/run/dpkg-status && mv /run/dpkg-status /var/lib/dpkg/status`;

export interface PackageSandbox extends RunEnvironment {
  /** Runs a script in the sandbox and returns its stdout. @throws if the script fails */
  inside(script: ReturnType<typeof sh>): Promise<string>;
}

/**
 * Creates an overlay of this machine in which the real dpkg, apt, rpm and dnf run, and all writes go to a temporary
 * directory. It uses overlayfs in a mount namespace, so it needs root or user namespaces. /run/systemd/system exists,
 * and `systemctl` is a stub that logs its arguments to /var/systemctl.log and reports every unit as enabled.
 */
export async function packageSandbox(): Promise<PackageSandbox> {
  requireTier('sandbox', 'a sandbox');
  // Prefers tmpfs, because package databases are synced to disk frequently.
  const dir = await mkdtemp(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'konverge-sandbox-'));
  onTestFinished(() => rm(dir, { recursive: true, force: true }));
  for (const name of overlayDirs) {
    await mkdir(join(dir, name, 'upper'), { recursive: true });
    await mkdir(join(dir, name, 'work'), { recursive: true });
  }
  await mkdir(join(dir, 'run/systemd/system'), { recursive: true });
  const { wrap } = await startHolder([
    ...overlayDirs.map((name) => mountOverlay(dir, name)),
    `mount --bind ${dir}/run /run`,
  ]);
  // Exclude the developer's /usr/local. Their .bashrc is removed too: every bash that RPM starts would read it, because
  // bash mistakes Node's pipes for a network connection.
  const path = 'PATH=/usr/sbin:/usr/bin:/sbin:/bin';
  // What a script mounts ends with that script.
  const environment = { wrap: [...wrap, 'unshare', '--mount', 'env', path] };
  const inside: PackageSandbox['inside'] = async (command) => {
    const result = await runOn('dash', command, environment);
    if (result.code !== 0) throw new Error(`${command.text}: exit ${result.code}: ${result.stderr.toString()}`);
    return result.stdout.toString();
  };
  await inside(sh`
rm -rf /usr/sbin/policy-rc.d /root/.rpmdb /var/lib/rpm /root/.bashrc /var/lib/konverge
${forgetAutomaticMarks}
# Tests of dnf empty dpkg's database, also on a machine that has none.
mkdir -p /var/lib/dpkg
# These hooks take half the time of an installation, and do nothing for the tests' packages.
rm -f /etc/apt/apt.conf.d/*debconf /etc/apt/apt.conf.d/*appstream /etc/apt/apt.conf.d/*packagekit
cat >/usr/bin/systemctl <<'END'
#!/bin/sh
echo "$*" >>/var/systemctl.log
case " $* " in *' is-enabled '*) echo enabled;; esac
END
chmod 755 /usr/bin/systemctl`);
  return { ...environment, inside };
}

const mountOverlay = (dir: string, name: string): string =>
  `mount -t overlay overlay -o lowerdir=/${name},upperdir=${dir}/${name}/upper,workdir=${dir}/${name}/work /${name}`;
