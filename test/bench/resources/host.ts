// The lab host on which the cases run.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lab, ssh } from '../../e2e/site.ts';
import { cgroupOf } from '../../lab/containers.ts';
import type { ContainerName } from '../../lab/layout.ts';
import { cgroupSeconds, childSeconds } from '../cluster-cpu.ts';
import { root } from '../comparison.ts';
import { type LinkedHost, linkHost } from '../linked-host.ts';
import { seconds } from '../start/pairs.ts';
import { run } from '../start/programs.ts';
import { folder } from './case.ts';
import { type Software, software } from './software.ts';

/** Times are in seconds. The host's CPU time includes its daemons, such as systemd and a database server. */
export type Cost = Readonly<Record<'processes' | 'time' | 'hostCpu' | 'controllerCpu', number>>;

export interface BenchHost extends LinkedHost, Disposable {
  /** Undoes the previous case, and starts the units of `needs`. */
  restore(needs: readonly Software[]): void;
  /** Runs a script of a case through the link, and returns its output. */
  runScript(script: string, count: number): Promise<string>;
  /** Measures a command that runs as a child process. */
  measure(command: () => Promise<unknown>): Promise<Cost>;
}

/** Prints an archive of the packages that a host with the dpkg status in `installed` needs. The mirror lacks some. */
const download = `sh "$0" "$PWD" bookworm "$(dpkg --print-architecture)"
APT_CONFIG=$PWD/apt.conf apt-get -qq install --download-only --no-install-recommends -o "Dir::State::status=$PWD/installed" "$@" >&2
tar -c archives`;

function installPackages(work: string, name: ContainerName, packages: readonly string[]): void {
  const cwd = mkdtempSync(join(work, 'apt-'));
  writeFileSync(join(cwd, 'installed'), `${ssh(name, 'cat /var/lib/dpkg/status')}\n`);
  const args = ['-ec', download, join(root, 'test/lab/recipes/apt-sources.sh'), ...packages];
  const archive = execFileSync('sh', args, { cwd, stdio: 'pipe', maxBuffer: 2 ** 30 });
  const install = 'DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends ./archives/*.deb';
  ssh(name, `cd /tmp && tar -x && apt-get -qq update && ${install} && rm -r archives`, archive);
}

const unitsOf = (needs: readonly Software[]): string => needs.flatMap((need) => software[need].units ?? []).join(' ');

/** All that a case changes is below these. */
const savedPaths = 'etc home srv var/lib var/log var/spool var/www';
const copy = `rsync --archive --relative --one-file-system --delete --inplace --modify-window=-1 --ignore-missing-args ${savedPaths}`;

/** Resets the host, and installs the software. */
export async function startBenchHost(
  work: string,
  name: ContainerName,
  roundTripMs: number,
  installed: readonly Software[],
): Promise<BenchHost> {
  lab('reset', name);
  installPackages(work, name, ['curl', 'rsync', 'tzdata', ...installed.flatMap((need) => software[need].packages)]);
  const stop = `systemctl stop '*bench*' ${unitsOf(installed)}`;
  // A timer such as apt-daily would add to a case's figures.
  ssh(name, `${stop} '*.timer' && mkdir -p ${folder} /var/www && cd / && ${copy} /saved/`);
  const [host, cgroup] = [await linkHost(work, name, roundTripMs), await cgroupOf(name)];

  return {
    ...host,
    [Symbol.dispose]: () => host.stop(),
    restore(needs) {
      const script = `${stop}
if grep -qs ^ENABLED=yes /etc/ufw/ufw.conf; then ufw disable; fi
findmnt --list --noheadings --output TARGET | grep ^${folder}/ | xargs -r umount
hostname ${name}
cd /saved; ${copy} --exclude=/var/log/journal /
systemctl daemon-reload; systemctl reset-failed
for unit in ${unitsOf(needs)}; do systemctl start "$unit"; done`;
      ssh(name, `set -e\n${script}`);
    },
    async runScript(script, count) {
      const { port, key, knownHosts } = host.login;
      const options = [`UserKnownHostsFile=${knownHosts}`, 'KexAlgorithms=curve25519-sha256', 'BatchMode=yes'];
      const login = ['-F', 'none', '-p', `${port}`, '-i', key, ...options.map((text) => `-o${text}`), 'root@127.0.0.1'];
      return (await run(work, 'ssh', ...login, `set -e; cd ${folder}; count=${count}\n${script}`)).trim();
    },
    async measure(command) {
      const countProcesses = await host.countProcesses();
      const [hostBefore, controllerBefore] = [cgroupSeconds(cgroup), childSeconds()];
      const time = await seconds(command);
      const [hostCpu, controllerCpu] = [cgroupSeconds(cgroup) - hostBefore, childSeconds() - controllerBefore];
      return { processes: await countProcesses(), time, hostCpu, controllerCpu };
    },
  };
}
