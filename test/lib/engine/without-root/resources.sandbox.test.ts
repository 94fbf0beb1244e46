import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import * as k from '../../../../lib/index.ts';
import { fakeFacts, host } from '../../../../lib/testing/hosts.ts';
import { realHosts } from '../../../../lib/testing/test-hosts.ts';
import { runOn, sessionOn } from '../../../support/resource-harness.ts';
import { type Machine, machine } from '../../resources/machine.ts';
import { withSystemd } from '../../resources/systemd.ts';

const { sh } = k;
const home = '/var/lib/ada';
const state = `${home}/state`;

/** Adds the user ada, and returns a function that ensures resources as that user and lists the changed ones and the notes. */
async function asAda(box: Machine) {
  await box.sh(sh`echo ada:x:4100:4100::${home}:/bin/sh >>/etc/passwd; printf 'ada:x:4100:\nops:x:4101:ada\n' >>/etc/group
rm -rf /var/lib/konverge; install -d -o ada -g ada ${home} ${state}`);
  const wrap = [...(box.environment.wrap ?? []), '/usr/bin/setpriv', '--reuid=ada', '--regid=ada', '--init-groups'];
  const environment = {
    wrap,
    path: ['/etc/stubs'],
    env: { ...box.environment.env, HOME: home, KONVERGE_USER_STATE: state },
  };
  const view = host('web1', '192.0.2.11');
  const hosts = realHosts([view], async () => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session: sessionOn('dash', environment, 'web1'),
    facts: fakeFacts(view, 'debian'),
    unprivileged: { uid: '4100', name: 'ada' },
  }));
  return async (resources: k.Ensurable, check = false) => {
    const step = k.tasks('test', ({ ensure }) => ensure(resources));
    const { appliedChanges, notes } = await hosts.run(step, 'web1', { check });
    return [...appliedChanges.map(({ name }) => name), ...notes];
  };
}

test('file resources need no owner, and converge as --check predicts', async () => {
  const box = await machine();
  const run = await asAda(box);
  const tar = join(box.memory, 'a.tar');
  await box.sh(sh`tar -cf ${tar} -C /etc passwd`);
  const source = { urls: ['http://127.0.0.1:1/a.tar'], sha256: hash('sha256', readFileSync(tar)) };
  // Complete partial downloads stand in for a server.
  await box.sh(sh`install -o ada ${tar} ${state}/tool-${source.sha256}.part
install -o ada ${tar} ${home}/.a.tar.konverge.${source.sha256.slice(0, 12)}.part`);
  const resources = [
    k.directory(`${home}/a/b`, { mode: 0o750 }),
    k.file(`${home}/shared`, { content: 'a', group: 'ops' }),
    k.file(`${home}/named`, { content: 'a', owner: 'ada', group: '4100' }),
    k.command('own', { user: 'ada', cwd: home, run: sh`touch done`, unless: sh`test -e done` }),
    k.commandOnce('once', { run: sh`true`, once: '001' }),
    k.envFile(`${home}/env`, { A: 'b' }, { reader: 'shell' }),
    k.file(`${home}/later`, { content: 'a' }),
    k.attributes(`${home}/later`, { group: 'ops' }),
    k.symlink(`${home}/link`, 'a'),
    k.line(`${home}/.profile`, { line: 'a', create: true }),
    k.download(`${home}/a.tar`, source),
    k.archive(`${home}/bin`, { ...source, name: 'tool', members: { passwd: 'tool' } }),
    k.unarchive(`${home}/unpacked`, { from: tar }),
    k.authorizedKeys('ada', ['ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl']),
  ];
  expect(await run(resources, true)).toHaveLength(resources.length);
  expect(await run(resources)).toHaveLength(resources.length);
  expect(await run(resources)).toEqual([]);
  expect(await box.sh(sh`stat -c %U:%G ${home}/shared ${home}/bin/tool; ls ${state}`)).toBe(
    'ada:ops\nada:ada\narchives\nchanges\ncommands\nsources\nunarchive',
  );
});

test('what root has converged needs no change, and a change that needs root is refused before any other', async () => {
  const box = await machine();
  const run = await asAda(box);
  await box.sh(sh`printf a >/etc/web.conf; printf a >/etc/own.conf; chown ada /etc/own.conf; printf a >${home}/foreign
mkdir -p /etc/cron.d; install -d -m 1777 /var/lib/sticky; : >/var/lib/sticky/a`);
  const converged = [
    k.file('/etc/web.conf', { content: 'a' }),
    k.directory('/etc/apt/apt.conf.d'),
    k.group('ops'),
    k.pkg('dash'),
  ];
  expect(await run(converged, true)).toEqual([]);
  expect(await run(k.file('/etc/own.conf', { content: 'a', mode: 0o600 }))).toHaveLength(1);

  const cases: [k.AnyResource, string][] = [
    [k.file('/etc/own.conf', { content: 'b' }), 'the user cannot write to /etc'],
    [k.file('/etc/new/a', { content: '' }), 'the user cannot write to /etc'],
    [k.file(`${home}/a`, { content: '', owner: 'root' }), 'give a file to the user root'],
    [k.directory(`${home}/a`, { group: 'adm' }), 'not in the group adm'],
    [k.line(`${home}/foreign`, { line: 'b' }), 'foreign belongs to another user'],
    [k.attributes('/etc/web.conf', { mode: 0o600 }), 'belongs to another user'],
    [k.absent('/var/lib/sticky/a'), 'belongs to another user'],
    [k.git('/srv/app', { repo: '/srv/origin' }), 'cannot write to /srv'],
    [k.group('new'), 'only root can manage groups'],
    [k.user('new', {}), 'only root can manage users'],
    [k.pkgAbsent('git'), 'only root can manage packages'],
    [k.sysctls('90-test.conf', { 'vm.swappiness': '1' }), 'only root can set kernel parameters'],
    [k.cronJob('job', { schedule: '@daily', run: sh`:` }), 'cannot write to /etc/cron.d'],
  ];
  for (const [resource, reason] of cases) {
    await expect(run([k.file(`${home}/first`, { content: '' }), resource])).rejects.toMatchObject({
      code: 'Refused',
      message: expect.stringMatching(new RegExp(`needs root, but konverge runs as ada: .*${reason}`)),
      details: { fix: expect.stringContaining('become.method') },
    });
  }
  expect(await run(k.file('/etc/web.conf', { content: 'b' }), true)).toEqual([
    'file /etc/web.conf',
    expect.stringContaining('file /etc/web.conf: this change needs root'),
  ]);
  expect(await box.sh(sh`ls ${home}`)).toBe('foreign\nstate');
  await expect(run(k.command('a', { run: sh`touch /etc/a`, unless: sh`false` }))).rejects.toMatchObject({
    details: { fix: expect.stringContaining('runs as ada, without root') },
  });
});

test('a file is not written if its handler needs root', async () => {
  const box = await machine();
  const run = await asAda(box);
  await box.put('/etc/stubs/systemctl', '#!/bin/sh\necho ActiveState=active\n', 0o755);
  const conf = k.file(`${home}/web.conf`, { content: '' });
  await expect(run([conf, k.service('web', { restartOn: [conf] })])).rejects.toThrow(
    'only root can manage system units',
  );
  await expect(run([conf, k.onChange('a', { of: [conf], run: sh`:`, user: 'root' })])).rejects.toThrow(
    'act as the user root',
  );
  expect(await box.sh(sh`ls ${home}`)).toBe('state');
});

test('--check only gives notes for what the user cannot read, and for its handlers', async () => {
  const box = await machine();
  const run = await asAda(box);
  await box.put('/etc/stubs/systemctl', '#!/bin/sh\necho ActiveState=active\n', 0o755);
  await box.sh(sh`mkdir -m 700 /etc/private; : >/etc/private/a`);
  const conf = k.file('/etc/private/a', { content: '' });
  const resources = [conf, k.service('web', { restartOn: [conf] })];
  expect(await run(resources, true)).toEqual([
    'file /etc/private/a',
    'service web',
    expect.stringMatching(/^file .* may be up to date.*needs root/),
    expect.stringMatching(/^service web may be up to date.*needs root/),
  ]);
  await expect(run(resources)).rejects.toThrow('needs root');
});

test('--check does not fail for a removal below a directory that the user cannot read', async () => {
  const box = await machine();
  const run = await asAda(box);
  await box.sh(sh`mkdir -m 700 /etc/private; : >/etc/private/a`);
  const resources = [k.absent('/etc/private/a'), k.absent('/etc/none/a')];
  expect(await run(resources, true)).toEqual(['absent /etc/private/a', expect.stringContaining('needs root')]);
  await expect(run(resources)).rejects.toThrow('needs root');
});

/** A stub for user@.service, without PAM and logind. The instance that it starts is real. */
const userManager = `[Service]
Type=notify
User=%i
Delegate=yes
RuntimeDirectory=user/%i
Environment=XDG_RUNTIME_DIR=/run/user/%i
ExecStart=/usr/lib/systemd/systemd --user
`;

test("the user's own service is restarted and rolled back", async () => {
  const files = {
    '/usr/lib/systemd/system/user@.service': userManager,
  };
  const box = await machine('dash', await withSystemd(files));
  const run = await asAda(box);
  await runOn(
    'dash',
    sh`chmod 755 /run; rm -rf /etc/systemd/user/*; systemctl start user@4100.service`,
    box.environment,
  );
  const path = `${home}/.config/systemd/user/agent.service`;
  const unitFile = (comment: string) =>
    k.file(path, { content: `# ${comment}\n[Service]\nExecStart=/bin/sleep infinity\n` });
  const agent = (comment: string) => {
    const conf = unitFile(comment);
    return [
      conf,
      k.service('agent', { user: 'ada', running: true, restartOn: [conf], validate: sh`! grep broken ${path}` }),
    ];
  };
  await box.put('/etc/stubs/loginctl', '#!/bin/sh\n: >/var/lib/systemd/linger/ada\n', 0o755);
  await expect(run(agent('first'))).rejects.toThrow('lets only root enable lingering');
  await box.sh(sh`install -d -o ada /var/lib/systemd/linger`);
  await run(agent('first'));
  await run(unitFile('second'));
  expect(await run(agent('second'))).toEqual(['service agent of ada']);
  await expect(run(agent('broken'))).rejects.toThrow('rolled back');
  expect(await run(agent('second'))).toEqual([]);
  expect(await box.sh(sh`head -n 1 ${path}; ls ${state}`)).toBe('# second\nchanges\nrollback\nunits');
});
