import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import * as k from '../../../../lib/index.ts';
import { declaredChecksum } from '../../../../lib/resources/subjects/checksums.ts';
import { subjectsOf } from '../../../../lib/resources/subjects/declared.ts';
import {
  existenceProbe,
  inRemovalOrder,
  presenceProbe,
  removalCode,
} from '../../../../lib/resources/subjects/removal.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { type Machine, machine } from '../machine.ts';
import { withSystemd } from '../systemd.ts';

const key = `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'A'.repeat(43)} al@laptop`;

const presenceOf = (host: Machine, subjects: readonly k.Subject[], declared: readonly k.Subject[] = []) =>
  Promise.all(subjects.flatMap((subject) => presenceProbe(subject, declared) ?? []).map((probe) => host.read(probe)));

/** Applies the resources, and then the code that removes each of their subjects. */
async function applyAndRemove(host: Machine, resources: readonly k.AnyResource[]): Promise<void> {
  for (const resource of resources) await host.ensure(resource);
  for (const resource of resources) {
    for (const subject of subjectsOf(resource)) {
      const [presence] = await presenceOf(host, [subject]);
      expect([subject.name, presence?.checksum]).toEqual([subject.name, declaredChecksum(resource, subject)]);
    }
  }
  for (const subject of inRemovalOrder(resources.flatMap(subjectsOf), (each) => each)) {
    expect([subject.name, await presenceOf(host, [subject])]).toMatchObject([subject.name, [{ state: 'present' }]]);
    await host.ensure(runInNewContext(removalCode(subject, []) ?? '', { ...k }));
    expect([subject.name, await presenceOf(host, [subject])]).toEqual([subject.name, [{ state: 'absent' }]]);
  }
}

it('removes accounts, files and mounts with the printed code', async () => {
  const host = await machine();
  await host.sh(sh`echo other >/etc/shared; : >/etc/fstab`);
  const observe = sh`cat /etc/passwd /etc/group /etc/shared /etc/fstab; find /srv ! -type d; grep ' /srv/' /proc/mounts || :`;
  const before = await host.sh(observe);
  await applyAndRemove(host, [
    k.user('al', { uid: 4110, groups: ['sudo', 4] }),
    k.authorizedKeys('al', [key]),
    k.file(`/srv/it's "a" \\ \${b}`, { content: 'a' }),
    k.symlink('/srv/link', 'nowhere'),
    k.block('/etc/shared', { name: 'a', content: 'a' }),
    k.block('/etc/shared', { name: 'b', content: 'b', marker: '; {mark} é' }),
    ...['/srv/m', '/srv/m/inner'].map((path) => k.mount(path, { source: 'tmpfs', type: 'tmpfs' })),
  ]);
  expect(await host.sh(observe)).toBe(before);
  expect(await host.sh(sh`cat /home/al/.ssh/authorized_keys`)).toBe('');
});

it('removes units, services and timers with the printed code', async () => {
  const host = await machine('dash', await withSystemd());
  await applyAndRemove(host, [
    k.unit('job-a.service', {
      content: '[Service]\nExecStart=/bin/sleep 1000\n[Install]\nWantedBy=multi-user.target\n',
    }),
    k.unit('job-a.service', { dropIn: 'limits', content: '[Service]\nLimitNOFILE=99\n' }),
    k.service('job-a', { enabled: true, running: true }),
    k.timer('job-b', { onCalendar: 'yearly', run: sh`true` }),
  ]);
  expect(await host.sh(sh`find /etc/systemd/system -name 'job-*'; systemctl list-units --no-legend 'job-*'`)).toBe('');
});

it('recognizes a subject that is declared under another name', async () => {
  const host = await machine();
  await host.sh(sh`useradd -m al; mkdir /srv/real; ln -s real /srv/alias`);
  const pairs: [k.AnyResource, k.AnyResource][] = [
    [k.user('root', { groups: ['adm'] }), k.user('root', { groups: [4] })],
    [k.authorizedKeys('al', [key]), k.authorizedKeys('al', [key], { path: '/home/al/.ssh/authorized_keys' })],
    [k.file('/srv/alias/a', { content: '' }), k.file('/srv/real/a', { content: '' })],
  ];
  for (const [before, after] of pairs) {
    await host.ensure(before);
    expect(await presenceOf(host, subjectsOf(before))).toMatchObject([{ state: 'present' }]);
    expect(await presenceOf(host, subjectsOf(before), subjectsOf(after))).toEqual([{ state: 'absent' }]);
  }
});

it('does not name keys that move between file and authorizedKeys', async () => {
  const host = await machine();
  await host.sh(sh`useradd -m al`);
  const keysOf = (user: string) => k.authorizedKeys(user, [key]);
  const file = (replace: boolean) => k.file('/home/al/.ssh/authorized_keys', { content: key, replace });
  await host.ensure(keysOf('al'));
  const cases: [k.AnyResource, k.AnyResource, string][] = [
    [file(true), keysOf('al'), 'absent'],
    [file(true), keysOf('root'), 'present'],
    [keysOf('al'), file(true), 'absent'],
    [keysOf('al'), file(false), 'present'],
  ];
  for (const [before, after, state] of cases)
    expect(await presenceOf(host, subjectsOf(before), subjectsOf(after))).toMatchObject([{ state }]);
});

it('cautions against removing the file of a package of dpkg, or a system account', async () => {
  const host = await machine();
  await host.put(
    '/var/lib/dpkg/status',
    'Package: shop\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n',
  );
  await host.put('/var/lib/dpkg/info/shop.list', '/etc/shop.conf\n');
  await host.put('/etc/shop.conf', '');
  const subjects = [k.file('/etc/shop.conf', { content: '' }), k.user('daemon')].flatMap(subjectsOf);
  expect((await presenceOf(host, subjects)).map(({ caution }) => caution)).toEqual([
    'it belongs to the package shop, which may need it',
    'it is a system account, which a package may need',
  ]);
});

it('a repository exists if its key does, which its removal would delete', async () => {
  const host = await machine();
  const probe = existenceProbe({ type: 'packageRepo', name: 'shop' });
  const exists = async () => probe && (await host.read(probe)).state;
  expect(await exists()).toBe('absent');
  await host.put('/etc/apt/keyrings/shop.asc', 'key');
  expect(await exists()).toBe('present');
});

it('records no checksum of a secret', () => {
  const checksums = ['pin-91827364', k.secret('pin-91827364')]
    .map((content) => k.file('/etc/pin', { content, mode: 0o600 }))
    .map((resource) => declaredChecksum(resource, subjectsOf(resource)[0]));
  expect(checksums).toEqual([expect.stringMatching(/^[0-9a-f]{4}$/), 'secret']);
});

it('records no checksum of a source with a private mode', () => {
  const checksums = [0o644, 0o600]
    .map((mode) => k.file('/etc/pin', { from: import.meta.filename, mode }))
    .map((resource) => declaredChecksum(resource, subjectsOf(resource)[0]));
  expect(checksums).toEqual([expect.stringMatching(/^[0-9a-f]{4}$/), 'secret']);
});
