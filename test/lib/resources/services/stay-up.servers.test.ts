import { expect, test } from 'vitest';
import { acceptNotes, command, file, service, sh, withRollback } from '../../../../lib/index.ts';
import { startJournal, systemdHost } from './daemons.ts';

/** With `crash` in its file, it exits after two seconds, which the default check does not see. */
const app = (settings = '') =>
  `[Service]\nExecStart=/bin/sh -c 'grep -qs crash /etc/%N.conf || exec sleep infinity; sleep 2; exit 1'\n${settings}\n`;

function deployment(content: string, options: Parameters<typeof service>[1]) {
  const config = file('/etc/app.conf', { content });
  return [config, service('app', { ...options, restartOn: [config] })] as const;
}

/** Once a unit has been restarted twice, both its probe and the check at the end of the run report it. */
const distinct = (faults: readonly string[]) => [...new Set(faults)];

test.each(['Restart=no', 'Restart=always'])('stayUpSeconds undoes a late crash, with %s', async (settings) => {
  const host = await systemdHost({ app: app(settings) });
  await host.run(deployment('good', { running: true, stayUpSeconds: 1 }));

  await expect(host.run(withRollback(deployment('crash', { stayUpSeconds: 60 })))).rejects.toThrow(
    'app did not stay up for 60 s; rolled back file /etc/app.conf, service app',
  );
  expect(await host.sh(sh`systemctl is-active app; cat /etc/app.conf`)).toBe('active\ngood');
});

test('a restart stays pending until the unit has stayed up', async () => {
  const host = await systemdHost({ app: app('Restart=always\nRestartSec=0\nStartLimitBurst=100') });
  const deploy = (stayUpSeconds: number) => host.run(deployment('crash', { running: true, stayUpSeconds }));

  await expect(deploy(60)).rejects.toThrow('did not stay up');
  await expect(deploy(60)).rejects.toThrow('did not stay up');
});

test.each([0, 1.5, Number.NaN, 100_000])('stayUpSeconds: %s is refused', (stayUpSeconds) => {
  expect(() => service('app', { stayUpSeconds })).toThrow(`stayUpSeconds is ${stayUpSeconds}`);
});

test('stayUpSeconds is refused for a unit that is to be stopped', () => {
  expect(() => service('app', { running: false, stayUpSeconds: 5 })).toThrow('cannot stay up');
});

test.each([
  ['0', '100ms', []],
  ['0', '1h', []],
  ['1', '100ms', ['service-crashed']],
])('a worker that keeps ending with %s, and is restarted after %s, has the faults %j', async (code, delay, faults) => {
  const settings = `Restart=always\nRestartSec=${delay}\n[Unit]\nStartLimitIntervalSec=0`;
  const host = await systemdHost({ worker: `[Service]\nExecStart=/bin/sh -c 'sleep 2; exit ${code}'\n${settings}\n` });
  await startJournal(host);
  const worker = service('worker', { running: true });

  expect(distinct(await host.faults(worker))).toEqual(faults);
  expect(distinct(await host.faults(worker)), 'in the next run').toEqual(faults);
});

/** A later step of the run, which returns once systemd has seen the crash. */
const crash = (unit: string) =>
  command(`crash ${unit}`, {
    unless: sh`[ -e /run/${unit}.crashed ]`,
    run: sh`pid=$(systemctl show --value -p MainPID ${unit}); kill -KILL "$pid"; touch /run/${unit}.crashed
while [ "$(systemctl show --value -p MainPID ${unit})" = "$pid" ]; do sleep 0.05; done
[ ${unit} != looping ] || until systemctl is-active --quiet looping; do sleep 0.05; done`,
  });

test('a service that the run has started, and that has crashed by its end, fails the host unless it has recovered', async () => {
  const notify =
    'Type=notify\nNotifyAccess=all\nExecStart=\nExecStart=/bin/sh -c "systemd-notify --ready; exec sleep infinity"';
  const settings = {
    down: '',
    looping: 'Restart=always',
    waiting: 'Restart=always\nRestartSec=1h',
    accepted: '',
    stopped: 'Restart=always',
    foreign: '',
    healthy: '',
    optional: '',
    unclean: `ExecStart=\nExecStart=/bin/sh -c "trap 'exit 143' TERM; systemd-notify --ready; sleep infinity & wait"`,
  };
  const host = await systemdHost(
    Object.fromEntries(Object.entries(settings).map(([name, text]) => [name, app(`${notify}\n${text}`)])),
  );
  await host.sh(sh`systemctl start foreign optional`);
  const start = (unit: string) => service(unit, { running: true });

  const config = file('/etc/optional.conf', { content: '' });
  const error = await host
    .run(
      ['down', 'looping', 'waiting', 'stopped', 'foreign', 'healthy', 'unclean'].map(start),
      acceptNotes(start('accepted'), 'service-crashed'),
      [config, service('optional', { running: 'any', restartOn: [config] })],
      ['down', 'looping', 'waiting', 'accepted', 'stopped', 'foreign', 'optional'].map(crash),
      command('stop', { unless: sh`[ -e /run/done ]`, run: sh`systemctl stop stopped unclean && touch /run/done` }),
    )
    .catch((thrown) => thrown);
  expect(await host.sh(sh`systemctl show --value -p ActiveState unclean`)).toBe('failed');
  expect(error.message.split('\n')).toEqual([
    expect.stringMatching(/^down did not stay up .*: it has failed \(signal\) \[service-crashed\]/),
    expect.stringMatching(/^waiting did not stay up .*: it has failed \(signal\)/),
  ]);
  expect(host.hosts.notes).toEqual([
    expect.stringMatching(/looping did not stay up .*: systemd has had to restart it/),
    expect.stringMatching(/optional did not stay up .*: it has failed/),
  ]);

  const trips = host.session.trips;
  expect((await host.run(start('healthy'), start('looping'))).notes).toEqual([]);
  expect(host.session.trips - trips).toBe(1);
});

test('a crash after two seconds fails the run that has started the service, and each run while it loops', async () => {
  const host = await systemdHost({ app: app('Restart=on-failure\nStartLimitBurst=100') });
  const deploy = async (content: string) =>
    distinct(await host.faults(withRollback(deployment(content, { running: true }))));

  expect(await deploy('crash')).toEqual(['service-crashed']);
  // This run may find it between two starts, and then starts it.
  expect(await deploy('crash')).toEqual(['service-crashed']);
  expect(await deploy('good')).toEqual([]);
});

test('a missed watchdog is waited for', async () => {
  const host = await systemdHost({ app: app('WatchdogSec=7') });
  await expect(host.run(service('app', { running: true }))).rejects.toThrow('it has failed (watchdog)');
});

test('masked: true gets a note while the unit is still running', async () => {
  const host = await systemdHost({ app: app() });
  await host.sh(sh`systemctl start app`);

  const notes = await host.notes(service('app', { masked: true }));
  expect(await host.sh(sh`systemctl is-active app`)).toBe('active');
  expect(notes).toEqual([expect.stringContaining('masked: true does not stop app')]);

  expect(await host.notes(service('app', { masked: true, running: 'any' }))).toEqual([]);
  expect(await host.notes(service('app', { masked: true, running: false }))).toEqual([]);
  expect(await host.notes(service('app', { masked: true }))).toEqual([]);
});
