import { expect, it } from 'vitest';
import { acceptNotes } from '../../../../lib/resources/accept-notes.ts';
import { groupAbsent } from '../../../../lib/resources/accounts/group.ts';
import { membershipAbsent } from '../../../../lib/resources/accounts/membership.ts';
import { user } from '../../../../lib/resources/accounts/user.ts';
import { userAbsent } from '../../../../lib/resources/accounts/user-absent.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { converge, noPriorChanges, shells } from '../../../support/resource-harness.ts';
import { expectFailure, machine, machineWithOwnUids } from '../machine.ts';
import { withSystemd } from '../systemd.ts';

const access = sh`id -Gn al; getent shadow al | cut -d : -f 8`;

/** Returns a host with its own pid namespace, on which al runs the unit `work`. */
async function withBusyUser(work = 'exec sleep 1000') {
  const unit = `[Service]\nType=exec\nUser=al\nExecStart=/bin/sh -c '${work}'\n`;
  const host = await machine('dash', await withSystemd({ '/etc/systemd/system/work.service': unit }));
  await host.sh(sh`useradd -l -M -u 4120 -G adm al; systemctl start work`);
  return host;
}

it('ends the access of a user with a process, and removes the account once that has ended', async () => {
  const host = await withBusyUser();
  await host.put('/etc/sudoers.d/al', 'al ALL=(ALL) NOPASSWD: ALL\nDefaults !fqdn\n', 0o440);
  const sudo = sh`setpriv --reuid 4120 sudo -n id -u || echo denied`;
  expect(await host.sh(sudo)).toBe('0');
  expect(await host.ensure(userAbsent('al'))).toEqual([expect.stringContaining('expire the account')]);
  expect(await host.sh(sh`${sudo}; ${access}; systemctl is-active work`)).toBe('denied\nal\n1\nactive');
  expect(await host.check(userAbsent('al'))).toEqual([]);
  expect(await host.faults(userAbsent('al'))).toEqual([expect.stringContaining('endProcesses: true')]);
  const waiting = userAbsent('al', { endProcesses: false });
  expect([await host.faults(waiting), await host.notes(waiting)]).toEqual([
    [],
    [expect.stringContaining('keep running')],
  ]);
  await host.sh(sh`systemctl stop work`);
  expect(await host.notes(userAbsent('al'))).toEqual([]);
  expect(await host.sh(sh`getent passwd al || echo gone`)).toBe('gone');
});

it('predicts the removal that follows if the processes end, and keeps to a plan without it', async () => {
  const host = await withBusyUser();
  await host.sh(sh`mkdir /run/al; chown al /run/al; sed -i s,:/home/al:,:/run/al:, /etc/passwd`);
  const resource = userAbsent('al', { removeHome: true });
  const predict = async (changed = []) =>
    (await converge('dash', resource, { ...host.environment, check: true, changed })).map(({ path }) => path);
  const [expiry, ...removal] = await predict();
  expect(removal).toEqual(['remove user (uid 4120)', 'remove group (gid 4120)', 'remove /run/al and its contents']);
  expect(await host.ensure(resource)).toEqual([expiry]);
  expect([await predict(), await predict([groupAbsent('other')])]).toEqual([[], removal]);

  await host.sh(sh`systemctl stop work`);
  const state = await host.read(resource.probe);
  const withPlan = (paths) => resource.diff(state, { ...noPriorChanges, listPlanned: () => paths });
  expect([withPlan([expiry]).length, withPlan([]).length, withPlan(removal).length]).toEqual([0, 0, 3]);
});

it("ends a process that ignores SIGTERM, but not a container's with the same uid", async () => {
  const host = await withBusyUser('trap "" TERM; exec sleep 1000');
  await host.sh(sh`mkdir -p /run/box/usr; mount --bind -o ro /usr /run/box/usr; cp -P /lib* /run/box
systemd-run -q -u box -p Type=exec chroot --userspec 4120:4120 /run/box /usr/bin/sleep 1000`);
  expect(await host.ensure(userAbsent('al', { endProcesses: true }))).toEqual([
    'end its processes',
    'remove user (uid 4120)',
    'remove group (gid 4120)',
  ]);
  expect(await host.sh(sh`systemctl is-active work box; getent passwd al || echo gone`)).toBe('failed\nactive\ngone');
});

it('does not end the processes of another account with the same uid', async () => {
  const host = await withBusyUser();
  await host.sh(sh`useradd -l -M -o -u 4120 bo`);
  await expectFailure(host, userAbsent('bo', { endProcesses: true }), 'CommandFailed', sh`systemctl is-active work`);
});

it.each([
  ["root's directory", sh`chown root /home/al`],
  ['shared', sh`useradd -M -d /home/al bo`],
  ['above a mount', sh`mkdir /home/al/m; mount -t tmpfs x /home/al/m`],
])('ends the access, and removes nothing, if the home is %s', async (_, prepare) => {
  const host = await machine();
  await host.sh(sh`useradd -m -u 4121 -G adm al; ${prepare}`);
  await expectFailure(
    host,
    userAbsent('al', { removeHome: true }),
    'CommandFailed',
    sh`cat /etc/passwd; find /home -printf '%p %u %m\n'`,
  );
  expect(await host.sh(access)).toBe('al\n1');
});

const readAs = (name: string, path: string) => sh`setpriv --reuid ${name} cat ${path} 2>/dev/null || echo denied`;

it.each(shells)(
  'closes the home to the next user of the uid, and opens it for the same name, under %s',
  async (shell) => {
    const host = await machine(shell);
    await host.sh(sh`chmod 755 /home /var/mail; useradd -m -u 4121 al; chmod 750 /home/al
for path in /home/al/diary /var/mail/al; do echo private >"$path"; chown al:al "$path"; chmod 600 "$path"; done`);
    expect(await host.ensure(userAbsent('al'))).toContain('close /home/al (root, 0700)');
    expect(await host.notes(userAbsent('al'))).toEqual([]);

    await host.ensure(user('bo', { uid: 4121 }));
    const read = (name: string) => host.sh(sh`${readAs(name, '/home/al/diary')}; ${readAs(name, '/var/mail/al')}`);
    expect(await read('bo')).toBe('denied\ndenied');

    expect(await host.ensure(user('al'))).toEqual(['create user', 'open /home/al again']);
    expect([await read('al'), await read('bo')]).toEqual(['private\nprivate', 'denied\ndenied']);
    expect(await host.sh(sh`stat -c '%U:%G %a' /home/al /home/al/diary`)).toBe('al:al 750\nal:al 600');
  },
);

it('opens a closed home for another user who declares it', async () => {
  const host = await machine();
  await host.sh(sh`chmod 755 /home; useradd -m -u 4121 al; echo notes >/home/al/diary; chown al /home/al/diary`);
  await host.ensure(userAbsent('al'));

  expect(await host.ensure(user('bo', { uid: 4122, home: '/home/al' }))).toContain('open /home/al again');
  expect(await host.sh(sh`stat -c %U /home/al /home/al/diary`)).toBe('bo\nbo');
  expect(await host.ensure(userAbsent('al'))).toEqual([]);
});

it('closes the home of an account that is already gone, without notifying handlers', async () => {
  const host = await machine();
  await host.sh(sh`useradd -m -u 4121 al; userdel al`);
  const resource = userAbsent('al');
  expect(resource.probe.notifies?.(await host.read(resource.probe), noPriorChanges)).toBe(false);
  expect(await host.ensure(resource)).toEqual(['close /home/al (root, 0700)']);
  await host.ensure(user('al', { home: '/srv/al' }));
  expect(await host.sh(sh`stat -c '%u %a' /home/al`)).toBe('0 700');
});

it.each([
  ["a system account's", sh`useradd -r -m -d /home/al -u 912 al`],
  ['outside /home', sh`useradd -m -d /srv/al al`],
  ["above another user's", sh`useradd -m al; useradd -m -d /home/al/bo bo`],
  ['on a network file system', sh`useradd -m al; : >/run/nfs`],
])('only notes a home that is %s', async (_, prepare) => {
  const host = await machineWithOwnUids();
  // A stub, because the tests have no NFS server.
  await host.stub('stat', 'if [ "$1" = -f ] && [ -e /run/nfs ]; then echo nfs; else exec /usr/bin/stat "$@"; fi');
  const observe = sh`find /home /srv -printf '%p %U %m\n'`;
  const before = await host.sh(sh`${prepare}; ${observe}`);
  expect(await host.notes(userAbsent('al'))).toContainEqual(expect.stringContaining('the next user with uid'));
  expect(await host.sh(observe)).toBe(before);
});

it('gives no note for an accepted home, or for one of root', async () => {
  const host = await machineWithOwnUids();
  await host.sh(sh`useradd -m -d /srv/bo bo; useradd -M -d /srv cy`);
  for (const resource of [acceptNotes(userAbsent('bo'), 'home-kept'), userAbsent('cy')])
    expect(await host.notes(resource)).toEqual([]);
});

it('moves the crontab of a removed user, and notes the files of a removed group', async () => {
  const host = await machineWithOwnUids();
  await host.sh(sh`useradd -M al; groupadd -g 4733 finance; groupadd -g 4734 unused; install -d -g finance /srv/finance
mount -t tmpfs none /var/spool; mkdir -p /var/spool/cron/crontabs
for name in al gone; do echo "@daily $name" >/var/spool/cron/crontabs/$name; done`);
  for (const name of ['al', 'gone']) expect(await host.notes(userAbsent(name))).toEqual([]);
  expect(await host.sh(sh`ls /var/spool/cron/crontabs; cat /var/lib/konverge/replaced-cron/crontabs/*`)).toBe(
    '@daily al\n@daily gone',
  );
  expect(await host.notes(groupAbsent('finance'))).toEqual([expect.stringMatching(/\/srv\/finance.*keep gid 4733/)]);
  expect(await host.notes(groupAbsent('unused'))).toEqual([]);
});

it("removes one membership, but not the login user's in sudo", async () => {
  const host = await machine();
  await host.sh(sh`useradd -M -G adm,sudo al`);
  await expectFailure(host, membershipAbsent('al', 'sudo'), 'Refused', access, { KONVERGE_LOGIN_USER: 'al' });
  await host.ensure(membershipAbsent('al', 'sudo'));
  expect(await host.sh(access)).toBe('al adm');
  expect(await host.faults(membershipAbsent('al', 'al'))).toEqual([expect.stringContaining('primary group')]);
  expect(await host.ensure(membershipAbsent('bo', 'missing'))).toEqual([]);
});

it('names the home that removeHome comes too late for', async () => {
  const host = await machine();
  await host.sh(sh`useradd -m -u 4123 al; userdel al`);
  expect(await host.notes(userAbsent('al', { removeHome: true }))).toEqual([expect.stringContaining('/home/al stays')]);
  await host.sh(sh`rm -r /home/al`);
  expect(await host.notes(userAbsent('al', { removeHome: true }))).toEqual([]);
});
