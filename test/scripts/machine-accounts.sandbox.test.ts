import { existsSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { connect } from '../../lib/connection/index.ts';
import { sh } from '../../lib/script/sh.ts';
import { machine } from '../lib/resources/machine.ts';
import { removeFormerAccounts } from '../support/former-accounts.ts';
import { listAccountChanges, readAccounts } from '../support/machine-accounts.ts';
import { password, startSshd } from '../support/sshd.ts';

/** A sandbox without the accounts of earlier runs, which this machine may have. */
async function cleanMachine() {
  const host = await machine();
  await host.sh(sh`cd /etc; sed -i /^kv-/d passwd shadow group gshadow subuid subgid; rm -f sudoers.d/kv-*`);
  const root = `${/\/proc\/\d+/.exec(host.environment.wrap?.join(' ') ?? '')?.[0]}/root`;
  return { ...host, root, removeFormer: () => removeFormerAccounts(host.environment.wrap) };
}

it("a server's accounts and rules exist only for that server", async () => {
  const before = readAccounts();
  const name = 'kv-private';
  const sshd = await startSshd({ accounts: [{ name, sudoers: `${name} ALL=(ALL) NOPASSWD: ALL` }] });
  onTestFinished(() => sshd.remove());
  const session = await connect(sshd.target({ user: name }));
  onTestFinished(() => session.close());

  const [result] = await session.run([sh`echo "$SUDO_USER"; ls -d /home/${name}`]);
  expect(String(result?.stdout)).toBe(`${name}\n/home/${name}\n`);
  expect(listAccountChanges(before, readAccounts())).toEqual([]);
  expect(existsSync(`/home/${name}`)).toBe(false);
});

describe('the check of the machine', () => {
  const installPackage = sh`touch /var/lib/dpkg/status; useradd --system -G adm daemon2`;

  it.each([
    ['a system account', sh`useradd --system al`, '/etc/passwd: al'],
    ['a group', sh`groupadd team`, '/etc/group: team'],
    ['a member', sh`usermod -aG sudo nobody`, '/etc/group: sudo'],
    ['a password', sh`usermod -p x root`, '/etc/shadow: root'],
    ['a sudo rule', sh`echo 'al ALL=(ALL) ALL' >/etc/sudoers.d/al`, '/etc/sudoers.d/al'],
    ['a doas rule', sh`echo 'permit al' >>/etc/doas.conf`, '/etc/doas.conf'],
    ['a user beside a new package', sh`${installPackage}; useradd al`, '/etc/passwd: al'],
  ])('finds %s', async (_, change, expected) => {
    const host = await cleanMachine();
    const before = readAccounts(host.root);
    await host.sh(change);
    expect(listAccountChanges(before, readAccounts(host.root))).toContain(expected);
  });

  it('accepts the system account of a new package', async () => {
    const host = await cleanMachine();
    const before = readAccounts(host.root);
    await host.sh(installPackage);
    expect(listAccountChanges(before, readAccounts(host.root))).toEqual([]);
  });
});

describe('the accounts of earlier releases', () => {
  it('are removed with their homes and rules', async () => {
    const host = await cleanMachine();
    const before = readAccounts(host.root);
    await host.put('/run/passwords', ['asking', 'plain', 'odd'].map((name) => `kv-${name}:${password}\n`).join(''));
    await host.sh(sh`for name in asking plain odd terminal expired; do useradd -m -p '*' -s /bin/sh "kv-$name"; done
useradd -m -p '*' -s /bin/bash kv-trusted; chpasswd </run/passwords; cd /etc/sudoers.d
printf 'kv-asking ALL=(ALL) ALL\nkv-trusted ALL=(ALL) NOPASSWD: ALL\n' >kv-test
printf 'Defaults:kv-terminal requiretty\nkv-odd ALL=(ALL) ALL\nkv-terminal ALL=(ALL) NOPASSWD: ALL\n' >kv-odd`);

    expect(host.removeFormer()).toHaveLength(8);
    expect(listAccountChanges(before, readAccounts(host.root))).toEqual([]);
    expect(await host.sh(sh`ls /home`)).toBe('');
    expect(host.removeFormer()).toEqual([]);
  });

  it("are not confused with somebody else's of the same names", async () => {
    const host = await cleanMachine();
    await host.sh(sh`useradd -m -s /bin/sh kv-asking; echo kv-asking:another | chpasswd
useradd -m -p '*' -s /bin/bash kv-trusted; useradd -m -s /bin/sh kv-plain
printf 'kv-asking ALL=(ALL) ALL\nal ALL=(ALL) ALL\n' >/etc/sudoers.d/kv-test`);
    const before = readAccounts(host.root);

    expect(host.removeFormer()).toEqual([]);
    expect(listAccountChanges(before, readAccounts(host.root))).toEqual([]);
  });
});
