import { describe, expect, test } from 'vitest';
import { service, sh, waitFor, withRollback } from '../../../../lib/index.ts';
import { shells } from '../../../support/resource-harness.ts';
import { configPath, daemons, deployment, startDaemon, takenPort } from './daemons.ts';

const { nginx, haproxy, Apache } = daemons;
const kept = 'web has rejected the reload, and still has its previous configuration';
const exited = 'web has exited during the reload';
const shellOf = (i: number) => shells[i % shells.length];

test.each([
  ['nginx', kept, /bind\(\) to 127.0.0.1:81 failed/, shellOf(0)],
  ['haproxy', kept, /No (journal|entries)/, shellOf(1)],
  // systemd notices the exit by itself if the command of the reload is still running then.
  ['Apache', `(${exited}|web failed to reload)`, /could not bind to address 127.0.0.1:81/, shellOf(2)],
] as const)('withRollback keeps a reload of %s, and undoes one with a taken port', async (name, text, said, shell) => {
  const { config } = daemons[name];
  const web = await startDaemon(daemons[name], shell);
  await web.holdConnection();

  expect((await web.run(withRollback(deployment(config('v2'))))).notes).toEqual([]);
  expect([await web.version(), await web.countWaiting()]).toEqual(['v2', 1]);

  await expect(web.run(withRollback(deployment(config('v3', takenPort))))).rejects.toMatchObject({
    message: expect.stringMatching(`^${text}; rolled back file ${configPath}, service web$`),
    details: { said: expect.stringMatching(said) },
  });
  expect([await web.version(), await web.get(configPath)]).toEqual(['v2', config('v2')]);
  expect((await web.run(withRollback(deployment(config('v2'))))).appliedChanges).toEqual([]);
});

describe('outside withRollback', () => {
  test.each([
    ['nginx', { said: expect.stringMatching(/bind\(\) to 127.0.0.1:81 failed/) }, shellOf(1)],
    ['haproxy', { fix: expect.stringContaining('journalctl -u web') }, shellOf(2)],
  ] as const)('each run repeats a reload that %s rejects, and fails until it works', async (name, cause, shell) => {
    const web = await startDaemon(daemons[name], shell);
    const deploy = () => web.run(deployment(daemons[name].config('v2', takenPort), {}));

    for (const _ of ['first', 'second']) {
      await expect(deploy()).rejects.toMatchObject({ message: `${kept} [service-reload-rejected]`, details: cause });
      expect(await web.version()).toBe('v1');
    }

    await web.sh(sh`systemctl stop other`);
    expect(await deploy()).toMatchObject({ appliedChanges: [{ name: 'service web' }], notes: [] });
    expect(await web.version()).toBe('v2');
    expect((await deploy()).appliedChanges).toEqual([]);
  });

  test('with validate, a rejected reload restores the files, so that a restart works', async () => {
    const web = await startDaemon(nginx);
    const deploy = (content: string) => web.run(deployment(content, { validate: sh`nginx -t -c ${configPath}` }));
    await deploy(nginx.config('v2'));

    await expect(deploy(nginx.config('v3', takenPort))).rejects.toThrow(`${kept}; its changed files were rolled back`);
    expect(await web.get(configPath)).toBe(nginx.config('v2'));
    await web.sh(sh`systemctl restart web`);
    expect([await web.version(), (await deploy(nginx.config('v2'))).appliedChanges]).toEqual(['v2', []]);
  });

  test('a restart by somebody else ends the repeated reloads', async () => {
    const web = await startDaemon(haproxy);
    const deploy = () => web.run(deployment(haproxy.config('v2', takenPort), {}));
    await expect(deploy()).rejects.toThrow(kept);

    await web.sh(sh`systemctl stop other && systemctl restart web`);
    expect(await deploy()).toMatchObject({ appliedChanges: [], notes: [] });
  });

  test('an Apache that exits after the reload fails the host', async () => {
    const lateSignal = `ExecReload=/bin/sh -c '(sleep 3; kill -USR1 $MAINPID) &'`;
    const web = await startDaemon({ ...Apache, unit: Apache.unit.replace(/ExecReload=.*/, lateSignal) });
    await expect.poll(web.version, { timeout: 20_000 }).toBe('v1');
    await expect(web.run(deployment(Apache.config('v2', takenPort), {}))).rejects.toMatchObject({
      message: expect.stringContaining(exited),
      details: { said: expect.stringContaining('Address already in use') },
    });
    expect(await web.version()).toBe('');

    await web.run(deployment(Apache.config('v3')));
    await expect(web.run(deployment(Apache.config('v4', takenPort)))).rejects.toThrow(exited);
  });

  test('an nginx whose workers have died fails every run, until a reload brings them back', async () => {
    const web = await startDaemon(nginx);
    const broken = `working_directory /var/missing;\n${nginx.config('v2')}`;
    for (const _ of ['first', 'second'])
      await expect(web.run(deployment(broken))).rejects.toThrow('web has no workers left after the reload');
    expect(await web.faults(service('web', { running: true }))).toEqual(['service-without-workers']);

    await web.run(service('web', { running: true }), deployment(nginx.config('v3')));
    expect(await web.version()).toBe('v3');

    await expect(web.run(withRollback(deployment(broken)))).rejects.toThrow(/no workers left.*; rolled back/);
    expect(await web.version()).toBe('v3');
  });
});

// Only the daemon waits for this, and not the program that checks the file or sends the signal.
const slowDaemons = {
  nginx: {
    ...nginx,
    unit: nginx.unit.replace(/ExecReload=.*/, 'ExecReload=/bin/kill -HUP $MAINPID'),
    delay: 'include /run/gate;\n',
  },
  haproxy: {
    ...haproxy,
    unit: haproxy.unit.replace(/ExecReload=.* -c .*\n/, ''),
    delay: 'global\n  lua-load /run/gate\n',
  },
};

test.each(['nginx', 'haproxy'] as const)('a slow reload of %s is waited for', async (name) => {
  const { config, delay } = slowDaemons[name];
  const web = await startDaemon(slowDaemons[name]);
  // The daemon blocks when it opens the pipe, for three times as long as an idle one is given.
  await web.sh(sh`mkfifo /run/gate`);
  await web.sh(sh`systemd-run --quiet sh -c 'sleep 4; exec 3<>/run/gate; rm /run/gate; : >/run/gate'`);

  await web.run(withRollback(deployment(config('v2') + delay, {})));
  expect(await web.version()).toBe('v2');
});

test('a reload that is still loading after its time fails, and stays pending', async () => {
  const { config, delay } = slowDaemons.nginx;
  const web = await startDaemon(slowDaemons.nginx);
  await web.sh(sh`mkfifo /run/gate`);
  await web.stub('sleep', ':');
  const deploy = () => web.run(deployment(config('v2') + delay, {}));
  await expect(deploy()).rejects.toThrow('web is still loading its configuration');

  await web.sh(sh`exec 3<>/run/gate; rm /run/gate; : >/run/gate`);
  await web.stub('sleep', 'exec /bin/sleep "$@"');
  expect((await deploy()).appliedChanges).toMatchObject([{ name: 'service web' }]);
});

test('a rollback fails if the daemon rejects the previous configuration', async () => {
  const web = await startDaemon(haproxy);
  const takesOldPort = waitFor('the old port is taken', {
    until: sh`systemd-run --quiet socat TCP4-LISTEN:82,bind=127.0.0.1 STDOUT; false`,
    seconds: 1,
    fix: 'none',
  });

  await expect(web.run(withRollback(deployment(haproxy.config('v2', 83)), takesOldPort))).rejects.toMatchObject({
    message: expect.stringContaining('the rollback failed too'),
    details: { said: expect.stringContaining(kept) },
  });
  expect(await web.version()).toBe('v2');
});

test.each([
  ['that restarts instead', nginx.unit.replace(/\nExecReload=.*/, ''), 'v2'],
  [
    'whose main process is another program',
    `ExecStart=/bin/sh -c 'nginx -c ${configPath}; exec sleep infinity'\nExecReload=/bin/true`,
    'v1',
  ],
])('a unit %s counts as reloaded', async (_, unit, version) => {
  const web = await startDaemon({ ...nginx, unit });
  await expect.poll(web.version, { timeout: 20_000 }).toBe('v1');

  expect((await web.run(withRollback(deployment(nginx.config('v2'))))).notes).toEqual([]);
  expect(await web.version()).toBe(version);
});
