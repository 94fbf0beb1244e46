// The faults of units and jobs, and the correct programs that they spare, with a real systemd.

import { expect, test } from 'vitest';
import * as k from '../../../../lib/index.ts';
import { command, file, service, sh, timer, unit } from '../../../../lib/index.ts';
import { systemdHost } from './daemons.ts';

const body = '[Service]\nExecStart=/bin/sleep infinity\n';

/** `sleep` is a stub, because none of these units crashes. */
async function createHost(units: Readonly<Record<string, string>> = {}) {
  const host = await systemdHost(units);
  await host.stub('sleep', ':');
  return host;
}

test('a running unit fails every run until it has been restarted for a change that needs that', async () => {
  const host = await createHost();
  const app = (settings: string) => unit('app.service', { content: `${body}${settings}\n` });
  const running = service('app', { running: true });
  expect(await host.faults(app(''), running)).toEqual([]);
  expect(await host.faults(app('Restart=always\nTasksMax=50\n[Unit]\nDescription=App'), running)).toEqual([]);

  const changed = app('Environment=A=1');
  await expect(host.run(changed, running)).rejects.toThrow(
    'app.service is still running with its previous Environment',
  );
  expect(await host.faults(changed)).toEqual(['unit-not-restarted']);
  expect(await host.faults(changed, service('app', { restartOn: [] }))).toEqual([]);
  expect(await host.faults(app('')), 'after a change back').toEqual([]);

  expect(await host.faults(changed)).toEqual(['unit-not-restarted']);
  expect(await host.faults(changed, service('app', { restartOn: [changed] }))).toEqual([]);

  const other = app('Nice=1');
  expect(await host.faults(other, k.onChange('restart', { of: [other], run: sh`systemctl restart app` }))).toEqual([]);
  expect(await host.faults(app('Nice=2'), service('app', { running: false }))).toEqual([]);
  expect(await host.faults(app('Nice=3'))).toEqual([]);
});

test('so does an instance of a template, but not a drop-in that repeats a value', async () => {
  const host = await createHost({ 'app@': `${body}Nice=1\n` });
  await host.sh(sh`systemctl start app@a`);
  const dropIn = (nice: number) => unit('app@.service', { dropIn: 'nice', content: `[Service]\nNice=${nice}\n` });
  expect(await host.faults(dropIn(1))).toEqual([]);
  await expect(host.run(dropIn(2))).rejects.toThrow('app@a.service is still running with its previous Nice');
});

test('a drop-in with restartOn: [] is no fault, and restarts nothing', async () => {
  const host = await createHost({ db: body });
  const showInvocation = sh`systemctl start db; systemctl show -p InvocationID db`;
  const started = await host.sh(showInvocation);
  const limits = unit('db.service', { dropIn: 'limits', content: '[Service]\nLimitNOFILE=1024\n' });
  expect(await host.faults(limits, service('db', { running: true, restartOn: [] }))).toEqual([]);
  expect(await host.sh(showInvocation)).toBe(started);
});

test('a changed socket listens again, also after a rollback, or fails the host while its service runs', async () => {
  const host = await createHost({ web: body });
  const socket = (name: string) => unit('web.socket', { content: `[Socket]\nListenStream=/run/${name}\n` });
  const listeners = () => host.sh(sh`nsenter -t 1 -n ss -Hlx | grep -oE '/run/[a-z] ' || :`);
  await host.run(socket('a'), service('web.socket', { running: true }));

  await host.run(socket('b'));
  expect(await listeners()).toBe('/run/b');

  const failing = k.waitFor('never', { until: sh`false`, seconds: 0, fix: 'none' });
  await expect(host.run(k.withRollback(socket('c'), failing))).rejects.toThrow('rolled back unit web.socket');
  expect(await listeners()).toBe('/run/b');

  await host.sh(sh`systemctl start web`);
  await expect(host.run(socket('d'))).rejects.toThrow('web.socket has not opened its new listener');
  await host.sh(sh`systemctl stop web`);
  await host.run(socket('d'));
  expect(await listeners()).toBe('/run/d');
});

test('a misspelled or misplaced key is refused before the file is written', async () => {
  const host = await createHost();
  const app = (settings: string) => unit('app.service', { content: `${body}${settings}\n` });
  await expect(host.run(app('Usr=nobody\nWantedBy=multi-user.target'))).rejects.toMatchObject({
    message: expect.stringContaining('ignore Usr= in [Service], WantedBy= in [Service] of'),
    details: { id: 'unit-setting-ignored', fix: 'write User= in [Service], WantedBy= in [Install]' },
  });
  expect(await host.sh(sh`ls /etc/systemd/system`)).toBe('');

  const spared =
    'ProtectHome=yes\nMemoryZSwapMax=1M\nRestartSteps=2\nX-Usr=a\nEnvironment=A=1 \\\n Usr=b\n[X-Own]\nUser=a';
  expect(await host.faults(app(spared))).toEqual([]);
  expect(await host.faults(app('ProtectHome=future')), 'a value of a newer systemd').toEqual([]);
});

test('enabled: true fails for a unit in /etc that nothing starts', async () => {
  const host = await createHost({ packaged: body });
  const enabled = (name: string, settings = '') => [
    unit(`${name}.service`, { content: body + settings }),
    service(name, { enabled: true }),
  ];
  expect(await host.faults(enabled('plain'))).toEqual(['service-not-enabled']);

  const schedule = [
    unit('job.timer', { content: '[Timer]\nOnCalendar=yearly\n' }),
    service('job.timer', { running: true }),
  ];
  const packaged = service('packaged', { enabled: true });
  expect(await host.faults(enabled('job'), schedule, enabled('bus', 'BusName=org.example.A\n'), packaged)).toEqual([]);

  const socket = [
    unit('web.socket', { content: '[Socket]\nListenStream=/run/web\n' }),
    service('web.socket', { running: true }),
  ];
  expect(await host.faults(enabled('web'), socket)).toEqual([]);
});

test('a handler or a drop-in of a unit that is missing at the end fails the host', async () => {
  const host = await createHost();
  const config = file('/etc/app.conf', { content: '' });
  const dropIn = unit('app.service', { dropIn: 'a', content: '[Service]\n' });
  expect(await host.faults(config, service('app', { reloadOn: [config] }))).toEqual(['unit-missing']);
  expect(await host.faults(config, service('app', { reloadOn: [config], running: 'any' }))).toEqual([]);
  expect(await host.faults(dropIn)).toEqual(['unit-missing']);
  expect(await host.faults(dropIn, unit('app.service', { content: body }))).toEqual([]);
});

test('a retired service whose socket is active fails the host, unless the run declares that socket', async () => {
  const host = await createHost({ app: body, 'app.socket': '[Socket]\nListenStream=/run/app\n', job: body });
  await host.put('/etc/systemd/system/job.timer', '[Timer]\nOnCalendar=yearly\n');
  await host.sh(sh`systemctl start app.socket job.timer`);
  const retired = (name: string) => service(name, { enabled: false, running: false });

  expect(await host.faults(retired('app'))).toEqual(['service-started-by-other']);
  expect(await host.faults(retired('app'), service('app.socket', { running: true }))).toEqual([]);
  expect(await host.faults(service('app', { running: false }), retired('job'))).toEqual([]);
});

test('a drop-in that replaces the command of a timer fails the host, unless the run declares or removes it', async () => {
  const host = await createHost();
  const job = timer('job', { onCalendar: 'yearly', run: sh`true` });
  const override = unit('job.service', { dropIn: 'override', content: '[Service]\nExecStart=\nExecStart=/bin/true\n' });
  expect(await host.faults(job, override)).toEqual([]);
  expect(await host.faults(job, override)).toEqual([]);
  expect(await host.faults(job)).toEqual(['timer-overridden']);
  expect(await host.faults(job, k.unitAbsent('job.service', { dropIn: 'override' }))).toEqual([]);
});

test('a cron job fails the host while cron is stopped (the daemon is a stub)', async () => {
  const host = await createHost({ cron: body });
  await host.stub('crond', ':');
  const job = k.cronJob('job', { schedule: '@daily', run: sh`true` });
  expect(await host.faults(job)).toEqual(['cron-job-not-running']);
  expect(await host.faults(job, service('cron', { running: false }))).toEqual([]);
  const start = command('start', { unless: sh`systemctl is-active cron`, run: sh`systemctl start cron` });
  expect(await host.faults(job, start)).toEqual([]);
});

test('a cron job whose user has been removed fails the host, unless a later step creates it (the daemon is a stub)', async () => {
  const host = await createHost({ cron: body });
  await host.stub('crond', ':');
  const ada = k.user('ada', { createHome: false });
  const job = k.cronJob('job', { schedule: '@daily', user: 'ada', run: sh`true` });
  await host.run(ada, service('cron', { running: true }), job);
  await host.sh(sh`userdel ada`);
  expect(await host.faults(job)).toEqual(['cron-job-not-running']);
  expect(await host.faults(job, ada)).toEqual([]);
});

test('ssh.socket on another port fails the host, unless a later step restarts it (sshd is a stub)', async () => {
  const host = await createHost({ ssh: body, 'ssh.socket': '[Socket]\nListenStream=22\n' });
  await host.stub('sshd', 'echo listenaddress 0.0.0.0:2200');
  await host.stub('ss', 'exec nsenter -t 1 -n /bin/ss "$@"');
  await host.sh(sh`systemctl start ssh.socket`);
  const sshd = service('ssh', { running: 'any' });
  expect(await host.faults(sshd)).toEqual(['sshd-socket-differs']);

  const port = unit('ssh.socket', { dropIn: 'port', content: '[Socket]\nListenStream=\nListenStream=2200\n' });
  expect(await host.faults(sshd, port, service('ssh.socket', { restartOn: [port] }))).toEqual([]);
});
