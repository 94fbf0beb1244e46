/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [lib/connection, lib/resources/accounts, lib/resources/git, lib/resources/schedule, lib/resources/system]
proves:
  System resources and reboots: hosts without a cluster
*/

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { beforeAll, describe, expect, it } from 'vitest';
import { changed, env, lab, listBoots, playbook, playbookArgs, type SiteRun, ssh } from '../e2e/site.ts';
import { sshArguments } from '../lab/identity.ts';
import { installCommand } from '../lab/install.ts';
import { users } from '../lab/layout.ts';
import { killAtEachChange } from './kill-playbook.ts';
import { plainInventory, testHosts } from './plain-hosts.ts';

// Accounts, keys, jobs, mounts, checkouts and reboots on two hosts, as a sudo user. Set KONVERGE_LAB_SYSTEMS=mn03=el9
// for both OS families.

const file = 'test/faults/system-playbook.ts';
const slowly = { timeout: 180_000, interval: 2000 };

describe.each(testHosts('mn02', 'mn03'))('%s', (host) => {
  const args = (step: string): readonly string[] => [...plainInventory([host], { user: users.sudoer }), '--tags', step];

  beforeAll(() => void lab('reset', host));

  function run(step: string, ...flags: readonly string[]): SiteRun {
    return playbook(file, ...args(step), ...flags);
  }

  function start(step: string, onLine: (line: string, kill: () => void) => void = () => {}): Promise<unknown[]> {
    const child = spawn(process.execPath, playbookArgs(file, args(step)), {
      env: env(),
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    createInterface({ input: child.stdout }).on('line', (line) => onLine(line, () => child.kill('SIGKILL')));
    return once(child, 'close');
  }

  it('makes the changes that --check listed, and then none', () => {
    ssh(host, `command -v curl || ${installCommand('curl')}`);
    expect(run('remove').failures).toEqual([]);
    // If the mirror has no git for the host's system, the host gets this machine's.
    const copyGit = 'cd /usr/local/bin && cat >git && chmod 755 git && ln -sf git git-upload-pack';
    if (ssh(host, `${installCommand('git')} || echo missing`) === 'missing')
      ssh(host, copyGit, readFileSync('/usr/bin/git'));
    ssh(
      host,
      `rm -rf /srv/k-origin && git init -q --template= /srv/k-origin && cd /srv/k-origin && echo one >file && git add file &&
git -c user.name=t -c user.email=t@example.com commit -qm one && chown -R 4100 .`,
    );
    const predicted = run('create', '--check', '--diff');
    const first = run('create');
    expect(first).toMatchObject({ code: 0, failures: [] });
    expect(changed(first)).toEqual(changed(predicted));
    expect(changed(first)).toHaveLength(10);
    expect(predicted.stdout + first.stdout).not.toMatch(/lab password|lab token|\$6\$/);
    expect(changed(run('create'))).toEqual([]);
  });

  it('the password, the timer and the cron jobs work', async () => {
    const check = 'unix_chkpwd k-ada nonull && echo accepted';
    expect(ssh(host, check, 'lab password of ada\0')).toBe('accepted');
    const outputs =
      'systemctl start k-timer; cd /home/k-ada; cat token app/file builds timer cron-inline cron-script; :';
    await expect
      .poll(() => ssh(host, outputs).split('\n'), slowly)
      .toEqual(['lab token', 'one', 'built', '100% k-ada', '100% k-ada', String.raw`a\\b`]);
  });

  it('sudo accepts the password of the new user, and rejects another', () => {
    const runWith = (password: string) =>
      playbook(file, ...plainInventory([host], { user: 'k-ada', password }), '--tags', 'create');
    expect(runWith('lab password of ada')).toMatchObject({ code: 0, recap: [{ changed: 0 }] });
    expect(runWith('another password').failures).toMatchObject([{ error: { code: 'BecomeFailed' } }]);
  });

  it('refuses to remove the key of its own login', () => {
    expect(run('lock-out').failures).toMatchObject([{ error: { code: 'Refused' } }]);
  });

  it('reboots, continues with the lock, and finds everything as it was', async () => {
    const before = listBoots(host).length;
    expect(await start('reboot')).toEqual([0, null]);
    expect(listBoots(host)).toHaveLength(before + 1);
    expect(changed(run('create'))).toEqual([]);
  });

  it('does not repeat a reboot after a kill', async () => {
    ssh(host, 'rm /etc/k-boot.conf');
    // Without a slow shutdown, the run can finish before the kill.
    ssh(host, "systemd-run -p RemainAfterExit=yes -p 'ExecStop=/bin/sleep 15' true");
    const before = listBoots(host).length;
    // A login during the shutdown can block until the host is back, so this session is opened before it.
    const untilStopping = 'echo open; until [ "$(systemctl is-system-running)" = stopping ]; do sleep 0.1; done';
    const watcher = spawn('ssh', [...sshArguments(host), untilStopping]);
    await once(watcher.stdout, 'data');
    let killRun = (): void => {};
    const exit = start('reboot', (_, kill) => {
      killRun = kill;
    });
    await once(watcher, 'exit');
    killRun();
    expect(await exit).toEqual([null, 'SIGKILL']);
    await expect.poll(() => listBoots(host), slowly).toHaveLength(before + 1);
    expect(run('reboot')).toMatchObject({ code: 0, recap: [{ changed: 0 }] });
  });

  it('removes everything, and converges when runs are killed after each change', async () => {
    expect(run('remove')).toMatchObject({ code: 0, failures: [] });
    expect(
      ssh(host, 'grep -l k-[adt] /etc/passwd /etc/group /etc/fstab; ls /etc/cron.d /etc/systemd/system | grep ^k-; :'),
    ).toBe('');

    const kills = await killAtEachChange({}, file, ...args('create'));
    expect(kills.length).toBeGreaterThanOrEqual(4);

    expect(run('create')).toMatchObject({ code: 0, failures: [] });
    expect(ssh(host, 'cat /home/k-ada/builds')).toBe('built');
    // A job may be running as the user.
    await expect.poll(() => run('remove').failures, slowly).toEqual([]);
    ssh(host, 'rm -rf /srv/k-origin /srv/k-data /usr/local/bin/git /usr/local/bin/git-upload-pack');
  });
});
