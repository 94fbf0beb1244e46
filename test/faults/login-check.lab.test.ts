/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [lib/engine/rollback, lib/resources/accounts/authorized-keys.ts, lib/resources/firewall, lib/resources/rollback, docs/examples/web-and-database/roles/sshd]
proves:
  A host undoes a change that ends the login: hosts without a cluster
*/

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { z } from 'zod';
import { env, failure, lab, playbookArgs, resourceEvent, ssh } from '../e2e/site.ts';
import { hostEntry } from '../lab/host-entry.ts';
import { keyPath } from '../lab/layout.ts';
import type { scenario } from './login-check/scenario.ts';

// Most of the time is waiting, so the hosts run their cases at the same time.
vi.setConfig({ maxConcurrency: 10, testTimeout: 600_000 });

const hosts = ['en19', 'en30', 'en31', 'en32', 'en33', 'en34', 'en35', 'en36', 'en37', 'en38', 'en39'] as const;
type Host = (typeof hosts)[number];
type Scenario = z.input<typeof scenario>;
type Login = Partial<Scenario['ssh']>;
type Change = Scenario['change'];

const folder = mkdtempSync(join(tmpdir(), 'konverge-login-'));
const knownHostsOf = (host: Host): string => join(folder, host);
const playbook = 'test/faults/login-check/site.ts';
const hostKeys = new Map<Host, string>();
const timings: string[] = [];

/** known_hosts names the host only with this port. */
function knowHost(host: Host, port: number): void {
  const { address } = hostEntry(host);
  writeFileSync(knownHostsOf(host), `${port === 22 ? address : `[${address}]:${port}`} ${hostKeys.get(host)}\n`);
}

beforeAll(() => {
  vi.stubEnv('KONVERGE_LAB_SYSTEMS', 'en34=el9,en35=el9,en36=newest');
  lab('reset', ...hosts);
  for (const host of hosts) {
    hostKeys.set(host, ssh(host, 'cat /etc/ssh/ssh_host_ed25519_key.pub'));
    knowHost(host, 22);
  }
  appendFileSync(knownHostsOf('en38'), `${hostEntry('en39').address} ${hostKeys.get('en39')}\n`);
}, 900_000);

afterAll(() => {
  console.log(`Seconds from the change until a login works:\n${timings.toSorted().join('\n')}`);
  rmSync(folder, { recursive: true });
});

function sshArguments(host: Host, { user = 'root', port = 22 }: Login, seconds = 60): string[] {
  const options = ['BatchMode=yes', `ConnectTimeout=${seconds}`, 'KexAlgorithms=curve25519-sha256'];
  const flags = [...options, `UserKnownHostsFile=${knownHostsOf(host)}`].map((option) => `-o${option}`);
  return ['-F', 'none', '-i', keyPath, '-p', `${port}`, ...flags, `${user}@${hostEntry(host).address}`];
}

/** Runs a command over a new connection of OpenSSH. */
const runOn = (host: Host, command: string, login: Login = {}, seconds?: number): Promise<string> =>
  new Promise((resolve, reject) => {
    execFile('ssh', [...sshArguments(host, login, seconds), command], (error, stdout) =>
      error ? reject(error) : resolve(stdout.trim()),
    );
  });

const canLogIn = (host: Host, login: Login): Promise<boolean> =>
  runOn(host, '[ "$(id -u)" = 0 ] || sudo -n true', login, 3).then(
    () => true,
    () => false,
  );

/** @param killAfter - the kind of the resource after whose change the controller gets SIGKILL */
async function site(host: Host, login: Login, what: Omit<Scenario, 'address' | 'ssh'>, killAfter?: string) {
  const settings = { user: 'root', port: 22, identity: keyPath, knownHosts: knownHostsOf(host), transport: 'node-ssh' };
  const LOGIN_SCENARIO = JSON.stringify({ ...what, address: hostEntry(host).address, ssh: { ...settings, ...login } });
  const args = playbookArgs(playbook, ['--inventory', 'test/faults/login-check/hosts.ts']);
  const child = spawn(process.execPath, args, {
    env: { ...env(), LOGIN_SCENARIO },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const closed = once(child, 'close');

  const result = { changed: [] as string[], errors: [] as string[], notes: [] as string[], changedAt: 0 };
  for await (const line of createInterface(child.stdout)) {
    const event = JSON.parse(line);
    if (event.type === 'host-failed') result.errors.push(failure.parse(event).error.message);
    if (event.type === 'note' && event.host !== '') result.notes.push(event.text);
    if (event.type !== 'resource' || event.status !== 'changed') continue;
    const { kind, id } = resourceEvent.parse(event);
    if (kind === killAfter) child.kill('SIGKILL');
    result.changed.push(`${kind} ${id}`);
    result.changedAt = performance.now();
  }
  const [code, signal] = await closed;
  return { ...result, end: signal ?? code };
}

const unchanged = { end: 0, errors: [], changed: [], notes: [] };

async function expectChange(...args: Parameters<typeof site>): Promise<void> {
  expect(await site(...args)).toMatchObject({ ...unchanged, changed: expect.arrayContaining([expect.any(String)]) });
}

const removeChanges = `rm -f /etc/ssh/sshd_config.d/10-login.conf /etc/sudoers.d/zz-login
sed -i '/BEGIN.*login/,/END.*login/d' /etc/pam.d/sshd
systemctl restart ssh.service 2>/dev/null || systemctl restart sshd.service`;

const readState = `exec 2>/dev/null
sha256sum /etc/ssh/sshd_config.d/* /etc/sudoers.d/* /etc/pam.d/sshd /etc/systemd/system/ssh.socket.d/* /etc/systemd/system/filter.service
stat -c '%a %U %n' /root/.ssh /home/ops/.ssh; sha256sum /root/.ssh/authorized_keys /home/ops/.ssh/authorized_keys
cat /etc/default/ufw /etc/ufw/ufw.conf /etc/ufw/*.rules | sha256sum
systemctl show -p ActiveState,UnitFileState ufw firewalld ssh.socket filter
if command -v ufw; then ufw status; iptables -S | grep -v ufw; fi
if command -v firewalld; then
  if systemctl is-active firewalld; then firewall-cmd --list-all; firewall-cmd --permanent --list-all; else firewall-offline-cmd --list-all; fi
fi | tr ' ' '\\n' | sort
ls /var/lib/konverge/rollback; :`;

/** ufw would load kernel modules and set sysctls. The policy and the rule are like those of Docker. */
const inactiveUfw = `command -v ufw || { apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends ufw; }
ufw --force reset; ufw logging off; systemctl disable ufw
sed -i 's/^IPT_SYSCTL=.*/IPT_SYSCTL=/; s/^IPT_MODULES=.*/IPT_MODULES=/' /etc/default/ufw
iptables -P FORWARD DROP; iptables -A FORWARD -i docker0 -j ACCEPT`;

const stoppedFirewalld = `systemctl disable --now firewalld; rm -f /etc/firewalld/zones/*
firewall-offline-cmd --remove-service-from-zone=ssh; firewall-offline-cmd --add-port=7990-8005/tcp`;

/** It admits everything, and has a rule that a reload would drop. */
const openFirewalld = `${stoppedFirewalld}; firewall-offline-cmd --set-target=ACCEPT
systemctl enable --now firewalld; firewall-cmd --add-port=9999/tcp`;

const lastKinds: Partial<Record<Change, string>> = {
  sudoers: 'file',
  PAM: 'block',
  firewall: 'firewallEnabled',
  'key file': 'file',
  'key options': 'authorizedKeys',
};

interface Lockout {
  readonly title?: string;
  readonly login: Login;
  readonly setUp?: string;
  /** Runs once the harmless version has been applied. */
  readonly check?: () => Promise<void>;
}

async function expectRollback(host: Host, change: Change, isKilled: boolean, lockout: Lockout): Promise<void> {
  const { title = change, login, setUp = ':', check } = lockout;
  await runOn(host, `${removeChanges}\n${setUp}`);
  const before = await runOn(host, readState);

  const killAfter = isKilled ? (lastKinds[change] ?? 'service') : undefined;
  const run = await site(host, login, { change, isHarmful: true }, killAfter);
  const affected = change === 'sudoers' ? { user: 'ops' } : login;
  const killed = { end: 'SIGKILL', canLogIn: false };
  const rolledBack = { end: 2, errors: [expect.stringContaining('; rolled back ')] };
  const seen = isKilled ? { ...run, canLogIn: await canLogIn(host, affected) } : run;
  expect(seen).toMatchObject(isKilled ? killed : rolledBack);

  const elapsed = () => Math.round((performance.now() - run.changedAt) / 1000);
  while (!(await canLogIn(host, affected)) && elapsed() <= 90) await sleep(2000);
  timings.push(`${title}, ${login.user}${isKilled ? ', killed' : ''}: ${elapsed()}`);
  expect(elapsed()).toBeLessThanOrEqual(90);
  await vi.waitFor(async () => expect(await runOn(host, readState)).toBe(before), { timeout: 45_000, interval: 3000 });

  await expectChange(host, login, { change });
  expect(await site(host, login, { change })).toMatchObject(unchanged);
  await check?.();
}

function testLockout(host: Host, change: Change, lockout: Lockout): void {
  const name = `${lockout.title ?? change} as ${lockout.login.user}`;
  test(`${name} is rolled back`, { concurrent: false }, () => expectRollback(host, change, false, lockout));
  test(`${name} is rolled back after SIGKILL`, { concurrent: false }, () =>
    expectRollback(host, change, true, lockout),
  );
}

/** The second move starts from a port that known_hosts names. */
function testExampleRole(host: Host, title: string, setUp = ':', login: Login = {}): void {
  test(`the example role moves the port ${title}`, { concurrent: false }, async () => {
    await runOn(host, `${removeChanges}\n${setUp}`);
    await expectChange(host, login, { change: 'role' });
    for (const [port, newPort] of [
      [22, 2200],
      [2200, 2300],
    ] as const) {
      await expectChange(host, { ...login, port }, { change: 'role', newPort });
      expect(await canLogIn(host, { port })).toBe(false);
      knowHost(host, newPort);
    }
    expect(await site(host, { ...login, port: 2300 }, { change: 'role', newPort: 2300 })).toMatchObject(unchanged);
  });
}

function testSlowLogin(host: Host, pamType: string, login: Login): void {
  test(`a login that takes 35 s in PAM's ${pamType} is kept`, { concurrent: false }, async () => {
    await runOn(host, removeChanges);
    await expectChange(host, login, { change: 'slow', pamType });
    expect(await site(host, login, { change: 'slow', pamType, timeoutMultiplier: 4 })).toMatchObject(unchanged);
  });
}

const [root, ops] = [{ user: 'root' }, { user: 'ops' }];
const plainKeys = `chmod 700 /root/.ssh; sed -i '/AQEBAQEB/d; s/^no-X11-forwarding //' /root/.ssh/authorized_keys /home/ops/.ssh/authorized_keys`;
const withoutUfw = 'ufw disable';
const withoutFirewalld = 'systemctl disable --now firewalld';

describe.concurrent('en30', () => {
  testLockout('en30', 'port', { login: root });
  testLockout('en30', 'AllowUsers', { login: root });
  testExampleRole('en30', 'on Debian 12, with OpenSSH', ':', { transport: 'openssh' });
});

describe.concurrent('en31', () => {
  testLockout('en31', 'port', { login: ops });
  testLockout('en31', 'AllowUsers', { login: ops });
  testLockout('en31', 'key options', { login: ops, setUp: plainKeys });
  test('a change of the user succeeds', { concurrent: false }, async () => {
    // The previous case has declared a key, so this one would fail with `undeclared-key`.
    await runOn('en31', 'rm -r /var/lib/konverge/records/playbooks');
    await expectChange('en31', root, { change: 'user' });
    expect(await canLogIn('en31', root)).toBe(false);
    expect(await site('en31', ops, { change: 'user' })).toMatchObject(unchanged);
  });
});

describe.concurrent('en32', () => {
  testLockout('en32', 'PAM', { login: root });
  testLockout('en32', 'sudoers', { login: root });
  testLockout('en32', 'key file', { login: root, setUp: plainKeys });
  testSlowLogin('en32', 'session', root);
});

describe.concurrent('en33', () => {
  testLockout('en33', 'PAM', { login: ops });
  testLockout('en33', 'firewall', { title: 'ufw', login: ops, setUp: inactiveUfw });
  const useSocket = 'systemctl disable --now ssh.service; systemctl enable --now ssh.socket';
  testExampleRole('en33', 'on Debian 12 with ssh.socket', `${withoutUfw}; ${useSocket}`);
});

describe.concurrent('en34', () => {
  testLockout('en34', 'firewall', { title: 'stopped firewalld', login: root, setUp: stoppedFirewalld });
  testExampleRole('en34', 'on the stub of Rocky Linux', withoutFirewalld);
});

describe.concurrent('en35', () => {
  const check = async () => {
    const listed = await runOn('en35', 'firewall-cmd --list-all');
    expect(listed).toMatch(/ports: .*9999\/tcp\b[^]*protocols: icmp ipv6-icmp[^]*rule priority="32767" drop/);
  };
  testLockout('en35', 'firewall', { title: 'running firewalld', login: ops, setUp: openFirewalld, check });
  testSlowLogin('en35', 'account', { user: 'ops', transport: 'openssh' });
});

describe.concurrent('en36', () => {
  testLockout('en36', 'sudoers', { login: ops });
  const setUp = 'rm -rf /etc/systemd/system/ssh.socket.d; systemctl daemon-reload';
  testLockout('en36', 'socket', { title: "ssh.socket's port", login: ops, setUp });
  testExampleRole('en36', 'on the stub of Ubuntu', setUp);
});

describe.concurrent('en37', () => {
  testLockout('en37', 'firewall', { title: 'ufw', login: root, setUp: inactiveUfw });
  test('a change that also cuts the connection is rolled back', { concurrent: false }, () =>
    expectRollback('en37', 'cut', false, { login: root, setUp: withoutUfw }),
  );

  test("the user's own ControlMaster does not count as a login", { concurrent: false }, async ({ onTestFinished }) => {
    const socket = join(folder, 'master');
    const master = spawn('ssh', ['-MN', '-S', socket, ...sshArguments('en37', root)], { stdio: 'ignore' });
    onTestFinished(() => void master.kill());
    const login: Login = { ...root, transport: 'openssh', options: [`ControlPath=${socket}`] };
    await expectRollback('en37', 'AllowUsers', false, { title: 'AllowUsers with a ControlMaster', login });
    expect(master.exitCode).toBeNull();
  });
});

describe.concurrent('en19', () => {
  test('a reload after the check is refused', { concurrent: false }, async () => {
    expect(await site('en19', root, { change: 'late reload' })).toMatchObject({ end: 3, changed: [] });
    expect(await canLogIn('en19', root)).toBe(true);
  });

  test('it rolls back rules that an inactive ufw.service has not loaded', { concurrent: false }, async () => {
    await runOn(
      'en19',
      `${inactiveUfw}; systemctl stop ufw; ufw allow 22/tcp; ufw --force enable; systemctl enable ufw`,
    );
    const before = await runOn('en19', readState);
    expect(before).toContain('Status: active');

    const run = await site('en19', root, { change: 'ufw rules', isHarmful: true });
    expect(run).toMatchObject({
      end: 2,
      errors: [expect.stringMatching(/service ufw is not running.*; rolled back /)],
    });
    expect(await runOn('en19', readState)).toBe(before);
  });

  test('a rate limit causes no rollback', { concurrent: false }, async () => {
    await runOn('en19', 'ufw limit 22/tcp');
    await expectChange('en19', root, { change: 'six checks' });
    const counters = await runOn('en19', 'iptables -nvxL ufw-user-limit; ufw disable');
    expect(counters).toMatch(/^ *[1-9]\d* +\d+ REJECT/m);
  });

  test('the check of the firewall uses a port that an earlier group has moved', { concurrent: false }, async () => {
    await runOn('en19', inactiveUfw);
    await expectChange('en19', root, { change: 'move, then firewall' });
    expect(await canLogIn('en19', root)).toBe(false);
    knowHost('en19', 2222);
    expect(await runOn('en19', 'ufw status', { port: 2222 })).toContain('Status: active');
  });
});

describe.concurrent('en39 behind en38', () => {
  const forwarding = { change: 'forwarding', behind: hostEntry('en39').address } as const;

  test.each(['node-ssh', 'openssh'] as const)(
    'a bastion that stops forwarding is rolled back (%s)',
    { concurrent: false },
    async (transport) => {
      await Promise.all([runOn('en38', removeChanges), runOn('en39', removeChanges)]);
      const run = await site('en38', { transport }, { ...forwarding, isHarmful: true });
      expect(run.end).toBe(2);
      expect(run.errors).toContainEqual(expect.stringMatching(/inner: the bastion cannot reach .*; rolled back /));
      expect(await runOn('en38', 'sshd -T')).toContain('allowtcpforwarding yes');

      await expectChange('en38', { transport }, forwarding);
      expect(await site('en38', { transport }, forwarding)).toMatchObject(unchanged);
    },
  );
});
