import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import * as k from '../../../../lib/index.ts';
import { serve } from '../../../support/file-server.ts';
import { type Shell, shells } from '../../../support/resource-harness.ts';
import { machine } from '../machine.ts';

const { sh } = k;

/** The home of ada is reached through a link, and she also owns /srv/data. */
async function withUser(shell?: Shell) {
  const host = await machine(shell);
  await host.sh(sh`echo ada:x:4100:4101::/home/ada:/bin/sh >>/etc/passwd; chmod 755 /home /srv
install -d -o 4100 -g 4102 /srv/home/ada /srv/data; ln -s /srv/home/ada /home/ada`);
  return { host, owners: (...paths: string[]) => host.sh(sh`stat -c '%a %u:%g' ${paths} | xargs`) };
}

it.each(shells)('missing parents belong to the user only in the home, under %s', async (shell) => {
  const { host, owners } = await withUser(shell);
  await host.sh(sh`mkdir /home/ada/roots /home/ada/.konverge.directory`);
  for (const dir of ['/home/ada/.config/a b', '/home/ada/roots/a', '/srv/data/a'])
    await host.ensure(k.file(`${dir}/f`, { content: '' }));
  expect(await owners('/home/ada/.config', '/home/ada/.config/a b')).toBe('755 4100:4101 755 4100:4101');
  expect(await owners('/home/ada/roots/a', '/srv/data/a')).toBe('755 0:0 755 0:0');
  expect(await host.sh(sh`ls -A /home/ada/ | xargs`)).toBe('.config roots');
});

it('every resource that creates parents gives those in a hidden directory to the user', async () => {
  const { host, owners } = await withUser();
  await host.sh(sh`cd ${host.memory}; mkdir source; : >source/f; tar -cf a.tar -C source f
git init -q /srv/origin; git -C /srv/origin -c user.name=t -c user.email=t@example.com commit -qm a --allow-empty`);
  const body = readFileSync(`${host.memory}/a.tar`);
  const source = { urls: [`${(await serve({ '/a': { body } })).url}/a`], sha256: hash('sha256', body) };
  await host.sh(sh`mount -t tmpfs tmpfs /var/cache`);
  const factories: ((path: string) => k.AnyResource)[] = [
    (path) => k.directory(path),
    (path) => k.symlink(path, 'a'),
    (path) => k.line(path, { line: 'a', create: true }),
    (path) => k.jsonKeys(path, { values: { a: 1 }, create: true }),
    (path) => k.download(path, source),
    (path) => k.archive(path, { ...source, name: 'a', members: { f: 'f' } }),
    (path) => k.unarchive(path, source),
    (path) => k.tree(path, { from: `${host.memory}/source` }),
    (path) => k.git(path, { repo: '/srv/origin' }),
    (path) => k.mount(path, { source: 'tmpfs', type: 'tmpfs' }),
  ];
  for (const [i, create] of factories.entries()) {
    const resource = create(`/home/ada/.${i}/parent/path`);
    await host.ensure(resource);
    const parents = await owners(`/home/ada/.${i}`, `/home/ada/.${i}/parent`);
    expect([resource.kind, parents]).toEqual([resource.kind, '755 4100:4101 755 4100:4101']);
  }

  const owned = [
    k.file('/home/ada/file/a', { content: '', owner: 'ada' }),
    k.directory('/home/ada/directory/a', { owner: '4100' }),
    k.download('/home/ada/download/a', { ...source, owner: 'ada' }),
    k.unarchive('/home/ada/unarchive/a', { ...source, owner: 'ada' }),
    k.tree('/home/ada/tree/a', { from: `${host.memory}/source`, owner: 'ada' }),
  ];
  for (const resource of owned) {
    await host.ensure(resource);
    expect([resource.kind, await owners(`/home/ada/${resource.kind}`)]).toEqual([resource.kind, '755 4100:4101']);
  }
});

it("root's release in a home stays root's, so that its links are followed", async () => {
  const { host, owners } = await withUser();
  await host.ensure(k.file('/home/ada/releases/1/bin/run', { content: '' }));
  await host.ensure(k.symlink('/home/ada/releases/1/data', '/srv/data'));
  await host.ensure(k.file('/home/ada/releases/1/data/x', { content: '' }));
  expect(await owners('/home/ada/releases', '/srv/data/x')).toBe('755 0:0 644 0:0');
});

it.each(shells)("a note names root's directories between a home and its user's path, under %s", async (shell) => {
  const { host } = await withUser(shell);
  const notedParents = async (path: string) => {
    const resource = k.directory(path, { owner: 'ada', group: 'users' });
    return (await host.notes(resource)).map((note) => note.split(' is in the home of ada')[0]);
  };
  await host.ensure(k.file('/home/ada/shop/shared/app.env', { content: '' }));
  expect(await notedParents('/home/ada/shop/releases/1')).toEqual(['/home/ada/shop', '/home/ada/shop/releases']);
  for (const path of ['/home/ada/shop', '/home/ada/shop/releases', '/home/ada/shop/releases/1', '/srv/data/a/b'])
    expect(await notedParents(path)).toEqual([]);
});
