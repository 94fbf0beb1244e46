// Examples beside the generated histories of test/fuzz, with the same stub of systemd.

import { expect, test } from 'vitest';
import { sh } from '../../../../lib/script/sh.ts';
import { fixture } from '../../../compat/formats/fixtures.ts';
import type { Machine, RoleName } from '../../../fuzz/rollback/machine.ts';
import { deploy, firstProject, type RunRequest, startDeployed } from '../../../fuzz/rollback/run.ts';

const withShop = (shop: string) => ({ contents: { ...firstProject.contents, shop } });
const shopOf = (machine: Machine) => [machine.file('shop'), machine.loaded('shop')];
const original = ['good shop 0', 'good shop 0'];

/** The number of writes that a change has needed in an earlier test, so that the search for it is not repeated. */
const writesNeeded = new Map<string, number>();

/** Kills a run as soon as the service has loaded the content. */
async function leaveUnconfirmed(
  machine: Machine,
  content: string,
  request: Partial<RunRequest> = {},
  role: RoleName = 'shop',
) {
  const contents = { ...firstProject.contents, [role]: content };
  const change = JSON.stringify([contents, request]);
  const first = writesNeeded.get(change) ?? 0;
  for (let after = first; after < 10 && machine.loaded(role) !== content; after++) {
    await (after === first ? machine.save(0) : machine.restore(0));
    await deploy([machine], { contents, ...request, kill: { after, isInScript: true } });
    if (machine.loaded(role) === content) writesNeeded.set(change, after);
  }
  expect([machine.loaded(role), machine.hasSavedState()]).toEqual([content, true]);
}

test('a host with an unconfirmed change goes first, even if it is the slowest', async () => {
  const [healthy, broken] = await startDeployed(2);
  await leaveUnconfirmed(broken, 'broken');

  const loaded = new Set();
  const afterTrip = () => void loaded.add(healthy.loaded('shop'));
  const { errors, fixes } = await deploy([healthy, broken], { ...withShop('broken'), afterTrip });

  expect(errors).toEqual([
    'web2: shop does not work; rolled back service app, the changes of an interrupted run',
    'web1: not changed, because a change failed on web2',
  ]);
  expect(fixes[1]).toContain("--limit '!web2'");
  expect([[...loaded], shopOf(broken)]).toEqual([['good shop 0'], original]);
});

test.each([
  ['shop', 0],
  ['blog', 1],
] as const)('a killed trial is repeated on its host, although another has an unconfirmed %s', async (role, index) => {
  const machines = await startDeployed(2);
  const [broken, healthy] = [machines[index], machines[1 - index]];
  await leaveUnconfirmed(healthy, `good ${role} 1`, {}, role);
  await leaveUnconfirmed(broken, 'broken');

  const loaded = new Set();
  const afterTrip = () => void loaded.add(healthy.loaded('shop'));
  const { errors } = await deploy([healthy, broken], { ...withShop('broken'), roles: ['shop'], afterTrip });

  expect(errors).toContain(`${healthy.name}: not changed, because a change failed on ${broken.name}`);
  expect([...loaded]).toEqual([role === 'shop' ? 'good shop 1' : 'good shop 0']);
});

test('while a host stays broken after its rollback, no other host gets a change', async () => {
  const [healthy, broken] = await startDeployed(2);
  await broken.setFault('cannot-start');
  expect((await deploy([broken], withShop('good shop 1'))).errors).toEqual([
    expect.stringContaining('rollback failed too'),
  ]);

  const { errors } = await deploy([healthy, broken], withShop('good shop 1'));
  expect(errors).toContain('web1: not changed, because a change failed on web2');
  expect(shopOf(healthy)).toEqual(original);
  expect((await deploy([healthy], withShop('good shop 1'))).errors).toEqual([]);
});

test('a host that cannot write the file passes the trial on, and needs no rollback', async () => {
  const [faulty, ...others] = await startDeployed(3);
  await faulty.setFault('read-only');

  const { errors } = await deploy([faulty, ...others], withShop('good shop 1'));
  expect(errors).toEqual([expect.stringMatching(/^web1: .*the file is unchanged$/)]);
  expect(others.map((machine) => machine.loaded('shop'))).toEqual(['good shop 1', 'good shop 1']);
  expect(faulty.hasSavedState()).toBe(false);
});

test('a host that cannot save its state reports no rollback', async () => {
  const [faulty, other] = await startDeployed(2);
  await faulty.shell(
    sh`mount -t tmpfs -o size=4k tmpfs /var/lib/konverge/rollback && echo >/var/lib/konverge/rollback/full`,
  );

  const { errors } = await deploy([faulty, other], withShop('good shop 1'));
  expect(errors).toEqual([expect.stringMatching(/^web1: save the previous state[^;]*$/)]);
  expect([shopOf(faulty), other.loaded('shop')]).toEqual([original, 'good shop 1']);
});

test('an invalid configuration fails the trial', async () => {
  const machines = await startDeployed(2);
  const { errors } = await deploy(machines, withShop('invalid'));
  expect(errors).toEqual([expect.stringContaining('is invalid'), expect.stringContaining('a change failed on web1')]);
});

test('a role does not confirm the change of another, and a note names what is left', async () => {
  const [machine] = await startDeployed(1);
  await leaveUnconfirmed(machine, 'broken');

  const blog = await deploy([machine], { roles: ['blog'], contents: { blog: 'good blog 1', shop: 'broken' } });
  expect(blog).toMatchObject({
    errors: [],
    notes: [expect.stringMatching(/^rollback-pending: a run of 20.* the role shop /)],
  });

  await deploy([machine], { roles: ['shop'], ...withShop('broken') });
  expect([shopOf(machine), machine.file('blog'), machine.hasSavedState()]).toEqual([original, 'good blog 1', false]);
});

test.each(['066a1e2f', '962a6bba'])('that also holds for the state of a killed run of %s', async (release) => {
  const [machine] = await startDeployed(1);
  await machine.shell(sh`echo broken >/opt/shop.conf && systemctl restart app &&
tar -C /var/lib/konverge -xzf ${fixture(`${release}/rollback.tgz`)}`);

  const { errors } = await deploy([machine], withShop('broken'));
  expect(errors).toEqual(['web1: shop does not work; rolled back the changes of an interrupted run']);
  expect([shopOf(machine), machine.hasSavedState()]).toEqual([original, false]);
});

test.each(['broken', 'broken again'])('a rollback of %s keeps a manual edit that it overwrites', async (next) => {
  const [machine] = await startDeployed(1);
  await leaveUnconfirmed(machine, 'broken');
  await machine.shell(sh`echo hotfix >/opt/shop.conf && systemctl restart app`);

  const { errors, notes } = await deploy([machine], withShop(next));
  expect(errors).toEqual([expect.stringMatching(/service app, the changes of an interrupted run$/)]);
  const [, dir] = /^rollback-kept: .* before a run of 20.* UTC; .* are in (\S+)$/.exec(notes.join('\n')) ?? [];
  await machine.shell(sh`[ "$(cat ${dir}/opt/shop.conf) $(stat -c %a ${dir})" = 'hotfix 700' ]`);
  expect([shopOf(machine), machine.copies('overwritten')]).toEqual([original, ['hotfix']]);
});

test('a rollback keeps no copy of what its own run has written', async () => {
  const [machine] = await startDeployed(1);
  expect(await deploy([machine], withShop('broken'))).toMatchObject({ errors: [expect.any(String)], notes: [] });
  expect([shopOf(machine), machine.copies('overwritten')]).toEqual([original, []]);
});

test('app.service finds the state of app', async () => {
  const [machine] = await startDeployed(1);
  await leaveUnconfirmed(machine, 'good shop 1');
  expect((await deploy([machine], { ...withShop('good shop 1'), unit: 'app.service' })).errors).toEqual([]);
  expect(machine.hasSavedState()).toBe(false);
});

test('a service that a killed run has restarted loads the restored file after a reload by the next', async () => {
  const [machine] = await startDeployed(1);
  await leaveUnconfirmed(machine, 'good shop 1', { actions: { blog: 'restartOn', shop: 'restartOn' } });
  await deploy([machine], withShop('broken'));
  expect(shopOf(machine)).toEqual(original);
});
