import { hash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import * as k from '../../../../lib/index.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { serve } from '../../../support/file-server.ts';
import { makeTree } from '../../../support/file-trees.ts';
import { noPriorChanges, probeOn, runOn, shells, tempDir } from '../../../support/resource-harness.ts';
import { sandboxHost } from '../../../support/sandbox-host.ts';
import { machine } from '../machine.ts';

const writers = {
  file: async (dir: string, options = {}) => k.file(`${dir}/a`, { content: 'new', ...options }),
  tree: async (dir: string, options = {}) => k.tree(dir, { from: makeTree(await tempDir(), { a: 'new' }), ...options }),
  async download(dir: string, options = {}) {
    const { url } = await serve({ '/a': { body: Buffer.from('new') } });
    return k.download(`${dir}/a`, { urls: [`${url}/a`], sha256: hash('sha256', 'new'), ...options });
  },
};

describe.each(shells)('under %s', (shell) => {
  it.each(Object.entries(writers))('%s keeps what is not named, unless it may be planted', async (_, create) => {
    const host = await machine(shell);
    await host.sh(sh`cd /srv; mkdir own; mkdir -m 1777 shared
for dir in own shared; do echo old >$dir/a; chown daemon:adm $dir/a; chmod 640 $dir/a; done`);
    const show = (dir: string) => host.sh(sh`cat ${dir}/a; stat -c ' %a %U:%G' ${dir}/a`);

    await host.ensure(await create('/srv/own'));
    expect(await show('/srv/own')).toBe('new 640 daemon:adm');
    expect(await host.ensure(await create('/srv/own'))).toEqual([]);
    await host.ensure(await create('/srv/own', { owner: 'bin', mode: 0o644 }));
    expect(await show('/srv/own')).toBe('new 644 bin:adm');

    await host.ensure(await create('/srv/shared'));
    expect(await show('/srv/shared')).toBe('new 640 root:root');
    await host.ensure(await create('/srv/new'));
    expect(await show('/srv/new')).toBe('new 644 root:root');
  });

  it('directory keeps what is not named', async () => {
    const host = await machine(shell);
    await host.sh(sh`install -d -m 700 -o daemon -g adm /srv/a`);
    expect(await host.ensure(k.directory('/srv/a'))).toEqual([]);
    await host.ensure(k.directory('/srv/a', { group: 'bin' }));
    expect(await host.sh(sh`stat -c '%a %U:%G' /srv/a`)).toBe('700 daemon:bin');
  });

  it("symlink keeps a copy of a file, unless it is empty or a package's default", async () => {
    const host = await machine(shell);
    await host.sh(sh`echo mine >/srv/a; chmod 600 /srv/a; : >/srv/b`);
    const [note = ''] = await host.notes(k.symlink('/srv/a', 'x'));
    const copy = note.replace('the previous /srv/a is kept as ', '');
    expect(await host.sh(sh`cat ${copy}; stat -c %a ${copy}; readlink /srv/a`)).toBe('mine\n600\nx');

    for (const path of ['/srv/b', '/etc/debian_version']) expect(await host.notes(k.symlink(path, 'x'))).toEqual([]);
  });

  it('without root, a path in a closed directory does not count as missing', async () => {
    const host = await machine(shell);
    await host.sh(sh`chmod 755 /srv; mkdir -m 700 /srv/closed; mkdir /srv/closed/sub; touch /srv/closed/sub/a`);
    const wrap = [...(host.environment.wrap ?? []), 'setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'];
    const check = async (resource: k.AnyResource) => {
      const changes = resource.diff(await probeOn(shell, resource, { wrap }), noPriorChanges);
      return changes.length === 0 ? 'ok' : (await runOn(shell, resource.needsRoot?.(changes) ?? sh``, { wrap })).code;
    };

    const path = '/srv/closed/sub/a';
    const ifExists = { ifExists: true };
    for (const resource of [
      k.absent(path),
      k.blockAbsent(path, 'old'),
      k.attributes(path, { mode: 0o600, ...ifExists }),
      k.fetch(path, { to: '/none', ...ifExists }),
    ])
      expect(await check(resource)).toBe(64);
    expect(await check(k.absent('/srv/none/a'))).toBe('ok');
  });
});

it('a batch of writes keeps what is not named, and envFile stays private', async () => {
  const web = await sandboxHost();
  await web.shell(sh`cd /etc; touch a b c; chown daemon:adm a b c; chmod 600 a b`);
  await web.run(({ ensure }) =>
    ensure(
      k.file('/etc/a', { content: '1' }),
      k.file('/etc/b', { content: '2' }),
      k.envFile('/etc/c', { A: 1 }, { reader: 'shell' }),
    ),
  );
  expect(await web.shell(sh`cd /etc; stat -c '%a %U:%G' a b c`)).toBe('600 daemon:adm\n'.repeat(3));
});

it('absent reloads systemd after it has removed a drop-in, and stops nothing', async () => {
  const web = await sandboxHost();
  await web.box.stub('systemctl', 'echo "$*" >>"$MEMORY/calls"');
  await web.box.put('/etc/systemd/system/web.service.d/a.conf', '[Service]\n');
  for (const _ of [1, 2]) await web.run(({ ensure }) => ensure(k.absent('/etc/systemd/system/web.service.d/a.conf')));
  expect(await web.log('calls')).toBe('daemon-reload\n');
});

it('a file is refused if its reader ignores it for the owner that it keeps, or for the default mode', async () => {
  const web = await sandboxHost();
  await web.shell(
    sh`mkdir -p /etc/sudoers.d; cd /etc/sudoers.d; touch a; chown daemon a; install -D -m 755 a ../cron.daily/old`,
  );
  const write = (path: string, options = {}) =>
    web.run(({ ensure }) => ensure(k.file(path, { content: '#\n', ...options })));
  for (const path of ['/etc/sudoers.d/a', '/etc/cron.daily/new'])
    await expect(write(path)).rejects.toMatchObject({ details: { id: 'ignored-file' } });

  expect(await write('/etc/sudoers.d/a', { owner: 'root' })).toHaveLength(1);
  expect(await write('/etc/cron.daily/old')).toHaveLength(1);
});

it('an ACL that denies the named group fails the host, and is not widened', async () => {
  const web = await sandboxHost();
  await web.shell(sh`cd /etc; touch a; chgrp adm a; chmod 640 a; setfacl -m u:bin:r,g::- a`);
  const write = (options = {}) => web.run(({ ensure }) => ensure(k.file('/etc/a', { content: '', ...options })));
  await expect(write({ group: 'adm', mode: 0o640 })).rejects.toMatchObject({
    details: { id: 'acl-denies-group', fix: expect.stringContaining('setfacl -m group::r-- /etc/a') },
  });
  expect(await write({ mode: 0o640 })).toEqual([]);
  expect(await web.shell(sh`getfacl -cp /etc/a`)).toContain('group::---');
});

it.each([
  ['/etc/resolv.conf', '../run/systemd/resolve/stub-resolv.conf'],
  ['/etc/localtime', '/usr/share/zoneinfo/UTC'],
])('symlink replaces the regular file %s', async (path, target) => {
  const web = await sandboxHost();
  await web.shell(sh`rm -f ${path}; echo old >${path}`);
  expect(await web.run(({ ensure }) => ensure(k.symlink(path, target)))).toEqual([`symlink ${path}`]);
  expect(await web.shell(sh`readlink ${path}`)).toBe(`${target}\n`);
});
