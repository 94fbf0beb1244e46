import { expect, it } from 'vitest';
import { type GitOptions, git } from '../../../lib/resources/git/git.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { type Shell, shells } from '../../support/resource-harness.ts';
import { badInput, expectFailure, type Machine, machine } from './machine.ts';

const repo = 'file:///srv/origin';
const everything = sh`find /srv /home -name .git -prune -o -printf '%p %u %s\n'`;
const commit = (text: string): Script =>
  sh`cd /srv/origin; echo ${text} >file; git add file; git commit -qm ${text}; git rev-parse HEAD`;

async function withOrigin(shell?: Shell): Promise<{ host: Machine; first: string }> {
  const host = await machine(shell);
  await host.put('/etc/gitconfig', '[user]\nname = t\nemail = t@example.com\n[safe]\ndirectory = *\n');
  const first = await host.sh(sh`git init -qb main --template= /srv/origin; ${commit('one')}; git tag -am v1 v1`);
  await host.sh(commit('two'));
  return { host, first };
}

it.each(shells)('clones as a user and follows a branch under %s', async (shell) => {
  const { host } = await withOrigin(shell);
  const app = git('/srv/a b/app', { repo, user: 'daemon', depth: 1 });
  expect(await host.ensure(app)).toEqual([`clone ${repo} at HEAD`]);
  const third = await host.sh(commit('three'));
  expect(await host.ensure(app)).toEqual([expect.stringMatching(`^commit \\w+ ${third.slice(0, 12)}$`)]);
  expect(await host.sh(sh`cd '/srv/a b/app'; cat file; find . ! -user daemon`)).toBe('three');
});

it.each(shells)('names the submodule of an earlier declaration under %s', async (shell) => {
  const { host } = await withOrigin(shell);
  await host.sh(sh`git config --system protocol.file.allow always; git clone -q /srv/origin /srv/library
cd /srv/origin; git submodule -q add /srv/library 'lib/a b'; git commit -qm submodule`);
  expect(await host.notes(git('/srv/app', { repo, depth: 1 }))).toEqual([]);
  expect(await host.notes(git('/srv/app', { repo, ref: 'v1' }))).toEqual([
    expect.stringContaining('/srv/app/lib/a b is no longer a submodule'),
  ]);

  await host.sh(sh`cd /srv/app; rm -r 'lib/a b'`);
  expect(await host.notes(git('/srv/app', { repo, ref: 'v1' }))).toEqual([]);
});

it('moves between a tag, a branch and a commit, and keeps untracked files', async () => {
  const { host, first } = await withOrigin();
  for (const [ref, text] of [
    ['v1', 'one'],
    ['main', 'two'],
    [first, 'one'],
  ] as const) {
    await host.ensure(git('/srv/app', { repo, ref }));
    expect(await host.sh(sh`cat /srv/app/file; echo >>/srv/app/mine`)).toBe(text);
  }
  expect(await host.ensure(git('/srv/app', { repo: '/srv/origin', ref: 'v1' }))).toEqual([
    `origin ${repo} /srv/origin`,
  ]);
  expect(await host.get('/srv/app/mine')).toBe('\n\n\n');
});

it('discards changes only with force, or after an interrupted checkout', async () => {
  const { host } = await withOrigin();
  const app = git('/srv/app', { repo });
  await host.ensure(app);
  await host.sh(sh`echo edited >/srv/app/file`);
  await expectFailure(host, app, 'Refused', everything);
  expect(await host.ensure(git('/srv/app', { repo, force: true }))).toEqual(['discard local changes']);
  // The hook kills the script before it can finish.
  await host.sh(sh`${commit('three')}; mkdir -p /srv/app/.git/hooks; cd /srv/app/.git
printf '#!/bin/sh\nrm "$0"; : >file; : >.git/index.lock; kill -9 $PPID\n' >hooks/post-checkout; chmod +x hooks/post-checkout`);
  await expect(host.ensure(app)).rejects.toMatchObject({ code: 'CommandFailed' });
  expect(await host.ensure(app)).toEqual(['finish an interrupted checkout']);
  expect(await host.get('/srv/app/file')).toBe('three\n');
  await host.sh(sh`rm -rf /srv/origin`);
  expect(await host.check(app)).toEqual(['check out HEAD']);
});

it.each<[string, string, Partial<GitOptions>, string, Script?]>([
  ['a missing repository', '/srv/app', { repo: '/srv/none' }, 'CommandFailed'],
  ['a missing ref', '/srv/app', { ref: 'none' }, 'CommandFailed'],
  ['a missing user', '/srv/app', { user: 'none' }, 'CommandFailed'],
  ['a directory with files', '/srv/app', {}, 'Refused', sh`mkdir /srv/app; touch /srv/app/x`],
  ["another user's checkout", '/srv/origin', { user: 'daemon' }, 'Refused'],
  [
    "a user's link",
    '/home/d/app',
    { user: 'daemon' },
    'Refused',
    sh`mkdir /srv/e; install -d -o daemon /home/d; ln -s /srv/e /home/d/app; chown -h daemon /home/d/app`,
  ],
])('changes nothing for %s', async (_, path, options, code, prepare = sh`:`) => {
  const { host } = await withOrigin();
  await host.sh(prepare);
  await expectFailure(host, git(path, { repo, ...options }), code, everything);
});

it.each<[string, Partial<GitOptions>]>([
  ['/etc', {}],
  ['/srv/app', { repo: '--upload-pack=x' }],
  ['/srv/app', { repo: 'https://user:token@example.com/app.git' }],
  ['/srv/app', { ref: '-x' }],
  ['/srv/app', { ref: 'a:b' }],
  ['/srv/app', { depth: 0 }],
])('refuses %s with %j', (path, options) => {
  expect(() => git(path, { repo, ...options })).toThrow(badInput);
});

it.each<[Partial<GitOptions>, Script]>([
  [{}, sh`:`],
  [{ ref: 'v1' }, sh`git switch -qc mine`],
  [{ depth: 1 }, sh`git commit -q --allow-empty -m earlier`],
])('resets a checkout with local commits, and keeps them unless forced: %j', async (options, prepare) => {
  const { host } = await withOrigin();
  const app = git('/srv/app', { repo, ...options });
  const commitLocally = (text: string) =>
    host.sh(sh`cd /srv/app; echo ${text} >file; git commit -qam ${text}; git rev-parse --short=12 HEAD`);
  await host.ensure(app);
  const upstream = await host.get('/srv/app/file');
  await host.sh(sh`cd /srv/app; ${prepare}`);
  const ref = `refs/konverge/local/${await commitLocally('hotfix')}`;
  expect(await host.ensure(app)).toContain(`move local commits to ${ref}`);
  expect(await host.get('/srv/app/file')).toBe(upstream);
  expect(await host.notes(app)).toEqual([expect.stringContaining(`push ${ref}`)]);
  await commitLocally('experiment');
  expect(await host.ensure(git('/srv/app', { repo, ...options, force: true }))).toContain('discard local commits');
  expect(await host.get('/srv/app/file')).toBe(upstream);
  const kept = sh`cd /srv/app; git reflog expire --expire=now --all; git gc -q --prune=now
git for-each-ref --format='%(refname) %(subject)' refs/konverge/local`;
  expect(await host.sh(kept)).toBe(`${ref} hotfix`);
});

it.each([
  ['this release', sh`rm .git/FETCH_HEAD`],
  ['an earlier release', sh`git update-ref -d refs/konverge/checkout`],
])('follows a forced push in a checkout of %s', async (_, prepare) => {
  const { host } = await withOrigin();
  await host.ensure(git('/srv/app', { repo }));
  await host.sh(sh`cd /srv/app; ${prepare}; git -C /srv/origin reset -q --hard v1; ${commit('other')}`);
  await host.ensure(git('/srv/app', { repo }));
  expect(await host.get('/srv/app/file')).toBe('other\n');
});

it('overwrites an ignored file only with force', async () => {
  const { host } = await withOrigin();
  await host.ensure(git('/srv/app', { repo }));
  await host.sh(sh`cd /srv/app; mkdir -p .git/info; echo .env >.git/info/exclude; echo mine >.env
cd /srv/origin; echo theirs >.env; git add .env; git commit -qm env`);
  await expectFailure(host, git('/srv/app', { repo }), 'CommandFailed', sh`cat /srv/app/.env`);
  await host.ensure(git('/srv/app', { repo, force: true }));
  expect(await host.get('/srv/app/.env')).toBe('theirs\n');
});
