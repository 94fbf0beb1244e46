import { expect, it } from 'vitest';
import { git } from '../../../lib/resources/git/git.ts';
import { notifiesFrom } from '../../../lib/resources/notifying-changes.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { noPriorChanges, type Shell, shells } from '../../support/resource-harness.ts';
import { expectFailure, type Machine, machine } from './machine.ts';

const repo = 'file:///srv/origin';
const app = git('/srv/app', { repo });
const contents = sh`cd /srv/app; find . -name .git -prune -o -type f -exec grep -H '' {} + | sort`;
const released = './.gitmodules ./added:new ./lib/code:two ./other:a ./other:b ./version:two';
const summarize = async (host: Machine) =>
  (await host.sh(contents)).replace(/(\.\/\.gitmodules.*\n)+/, './.gitmodules ').replaceAll('\n', ' ');

/** Checks out a first release with the submodule `lib`, and then publishes a second one. */
async function withNewRelease(shell?: Shell): Promise<Machine> {
  const host = await machine(shell);
  await host.put('/etc/gitconfig', '[user]\nname = t\nemail = t@example.com\n[protocol "file"]\nallow = always\n');
  await host.sh(sh`git init -qb main /srv/lib; cd /srv/lib; echo one >code; git add .; git commit -qm one
git init -qb main /srv/origin; cd /srv/origin; echo one >version; printf 'a\nb\n' >other
git submodule -q add file:///srv/lib; git add .; git commit -qm one`);
  await host.ensure(app);
  await host.sh(sh`cd /srv/lib; echo two >code; git commit -qam two
cd /srv/origin; git -C lib pull -q; echo two >version; echo new >added; git add .; git commit -qm two`);
  return host;
}

async function failSubmodule(host: Machine): Promise<void> {
  await host.sh(sh`mv /srv/lib /srv/away; git config --system fetch.recurseSubmodules no`);
  await expect(host.ensure(app)).rejects.toMatchObject({ code: 'CommandFailed' });
  expect(await host.sh(sh`mv /srv/away /srv/lib; cd /srv/app; cat version lib/code`)).toBe('two\none');
}

/** A filter kills git when it comes to the file, after it has deleted the old one. */
const killAt = (path: string, damage: string) => async (host: Machine) => {
  await host.put('/srv/attributes', `${path.replace('lib/', '')} filter=kill\n`);
  await host.sh(sh`git config --system core.attributesFile /srv/attributes
git config --system filter.kill.smudge 'rm /srv/attributes; kill -9 $PPID'`);
  await expect(host.ensure(app)).rejects.toMatchObject({ code: 'CommandFailed' });
  expect(await host.sh(sh`cd /srv/app; [ ! -e ${path} ]; cat added; printf %s ${damage} >${path}`)).toBe('new');
};

/** Up to 0.20, the marker was empty. */
async function failInEarlierRelease(host: Machine): Promise<void> {
  await failSubmodule(host);
  await host.sh(sh`: >/srv/app/.git/konverge-checkout`);
}

const edits: readonly Script[] = [
  sh`echo mine >>other`,
  sh`echo a >other`,
  sh`echo mine >version`,
  sh`echo mine >added`,
  sh`echo mine >lib/code`,
  sh`cd lib; rm -f ../.git/modules/lib/index.lock; echo mine >code; git commit -qam mine`,
];

it.each([
  ['a submodule that cannot be fetched', failSubmodule],
  ['the same under an earlier release', failInEarlierRelease],
  ['a killed checkout', killAt('version', 'tw')],
  ['a killed checkout of a submodule', killAt('lib/code', '')],
])('after %s, it refuses every edit, and finishes without one', async (_, interrupt) => {
  const host = await withNewRelease();
  await interrupt(host);
  await host.sh(sh`cp -a /srv/app /srv/saved`);
  for (const edit of edits) {
    await host.sh(sh`cd /srv/app; ${edit}`);
    expect([edit.text, await host.check(app)]).toEqual([edit.text, expect.arrayContaining(['discard local changes'])]);
    await expectFailure(host, app, 'Refused', contents);
    await host.sh(sh`rm -rf /srv/app; cp -a /srv/saved /srv/app`);
  }

  expect(await host.ensure(app)).toContain('finish an interrupted checkout');
  expect(await summarize(host)).toBe(released);
});

it.each(shells)('force discards an edit after a killed checkout, and says so, under %s', async (shell) => {
  const host = await withNewRelease(shell);
  await killAt('version', 'tw')(host);
  expect(await host.check(app)).not.toContain('discard local changes');
  await host.sh(sh`echo mine >>/srv/app/other`);
  expect(await host.ensure(git('/srv/app', { repo, force: true }))).toContain('discard local changes');
  expect(await summarize(host)).toBe(released);
});

it('finishes a first checkout in which one of two submodules could not be cloned', async () => {
  const host = await withNewRelease();
  await host.sh(sh`rm -rf /srv/app; git clone -q /srv/lib /srv/second
cd /srv/origin; git submodule -q add file:///srv/second; git commit -qm second; mv /srv/second /srv/away`);
  await expect(host.ensure(app)).rejects.toMatchObject({ code: 'CommandFailed' });
  await host.sh(sh`mv /srv/away /srv/second`);
  await host.ensure(app);
  expect(await host.sh(sh`cd /srv/app; cat lib/code second/code`)).toBe('two\ntwo');
});

it.each(shells)('checks out the empty submodule of a plain clone, and notifies no handler, under %s', async (shell) => {
  const host = await withNewRelease(shell);
  await host.sh(sh`rm -rf /srv/app; git clone -q ${repo} /srv/app; git -C /srv/app config submodule.lib.update none`);
  expect(await host.ensure(app)).toEqual([]);

  await host.sh(sh`git -C /srv/app config --unset submodule.lib.update`);
  expect(notifiesFrom(app, await host.read(app.probe), noPriorChanges)).toBe(false);
  await host.sh(sh`git -C /srv/app checkout -q -b own`);
  expect(await host.ensure(app)).toEqual(['check out the submodule lib']);
  expect(await host.sh(sh`git -C /srv/app symbolic-ref --short HEAD`)).toBe('own');
  expect(await summarize(host)).toBe(released);
});
