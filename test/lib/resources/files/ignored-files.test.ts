import { expect, it } from 'vitest';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import { claimsOf } from '../../../../lib/resources/files/claims.ts';
import { describeIgnoredFiles } from '../../../../lib/resources/files/ignored-files.ts';
import * as r from '../../../../lib/resources/files/index.ts';
import { makeTree } from '../../../support/file-trees.ts';
import { tempDir } from '../../../support/resource-harness.ts';

const notesOf = (resource: AnyResource, family?: string) =>
  describeIgnoredFiles(claimsOf(resource), family).map((remark) => ('text' in remark ? remark.text : remark.message));
const notesFor = (path: string, options = {}, family?: string) =>
  notesOf(r.file(path, { content: '', ...options }), family);

it.each([
  ['/etc/sudoers.d', 'ada.lovelace', 'ada_lovelace'],
  ['/etc/sudoers.d', 'ada~', 'README'],
  ['/etc/cron.d', 'backup.cron', 'backup-1'],
  ['/etc/sysctl.d', '90-net', '90-net.conf'],
  ['/usr/lib/sysctl.d', '.net.conf', 'net.conf'],
  ['/etc/modules-load.d', 'overlay', 'overlay.conf'],
  ['/etc/modprobe.d', 'blacklist', 'blacklist.conf'],
  ['/etc/apt/sources.list.d', 'docker.repo', 'docker.sources'],
  ['/etc/apt/sources.list.d', 'g++.list', 'gcc.list'],
  ['/etc/apt/apt.conf.d', '90proxy.cfg', '90proxy'],
  ['/etc/apt/preferences.d', 'pin-1.2', 'pin-1.2.pref'],
  ['/etc/apt/trusted.gpg.d', 'vendor.key', 'vendor.asc'],
  ['/etc/yum.repos.d', 'vendor.conf', 'vendor.repo'],
  ['/etc/ssh/sshd_config.d', '10-hardening', '10-hardening.conf'],
  ['/etc/systemd/system/app.service.d', 'override', 'override.conf'],
  ['/etc/systemd/journald.conf.d', 'size.ini', 'size.conf'],
  ['/etc/systemd/network', 'eth0.conf', 'eth0.network'],
  ['/etc/profile.d', 'path.bash', 'path.sh'],
  ['/etc/security/limits.d', 'app', 'app.conf'],
  ['/etc/logrotate.d', 'app.dpkg-old', 'app.conf'],
  ['/etc/udev/rules.d', '70-disk.rule', '70-disk.rules'],
  ['/etc/ld.so.conf.d', 'app', 'app.conf'],
  ['/etc/tmpfiles.d', 'app', 'app.conf'],
  ['/usr/local/share/ca-certificates/company', 'ca.pem', 'ca.crt'],
])('in %s, %s is ignored and %s is not', (dir, ignored, read) => {
  expect(notesFor(`${dir}/${ignored}`)).toEqual([expect.stringContaining(` ignores ${dir}/${ignored}`)]);
  expect(notesFor(`${dir}/${read}`)).toEqual([]);
});

it.each([
  ['/etc/sudoers.d/a', { owner: 'ada' }, { owner: '0' }],
  ['/etc/sudoers.d/a', { mode: 0o666 }, { mode: 0o660 }],
  ['/etc/sudoers.d/a', { mode: 0o660, group: 'ops' }, { mode: 0o440, group: 'ops' }],
  ['/etc/cron.d/a', { mode: 0o664 }, { mode: 0o600 }],
  ['/etc/cron.d/a', { owner: 'ada' }, { group: 'ada' }],
  ['/etc/cron.daily/a', { mode: 0o644 }, { mode: 0o700 }],
  ['/etc/logrotate.d/a', { mode: 0o664 }, {}],
  ['/etc/logrotate.d/a', { owner: 'ada' }, {}],
])('%s is ignored with %j, but not with %j', (path, ignored, read) => {
  expect([notesFor(path, ignored).length, notesFor(path, read).length]).toEqual([1, 0]);
});

it.each([
  ['/etc/cron.d/a.cron', 0o644, [1, 0]],
  ['/etc/cron.d/a', 0o755, [0, 1]],
  ['/etc/cron.daily/a.sh', 0o755, [1, 0]],
])('the OS family decides on %s with mode %d', (path, mode, counts) => {
  expect(['debian', 'rhel'].map((family) => notesFor(path, { mode }, family).length)).toEqual(counts);
});

it.each([
  ['/etc/sudoers.d/ada.lovelace', 'fault'],
  ['/etc/cron.d/db.backup', 'fault'],
  ['/etc/cron.daily/db.sh', 'fault'],
  ['/etc/systemd/system/app.service.d/override', 'fault'],
  ['/etc/apt/trusted.gpg.d/vendor.key', 'fault'],
  ['/etc/ssh/sshd_config.d/banner', 'note'],
  ['/etc/ssh/sshd_config.d/user_ca.pub', 'note'],
  ['/etc/systemd/system/app.service.d/proxy.env', 'note'],
  ['/etc/systemd/system/app.service.d/environment', 'note'],
  ['/etc/systemd/network/wg0.privatekey', 'note'],
  ['/etc/yum.repos.d/RPM-GPG-KEY-vendor', 'note'],
  ['/etc/sudoers.d/ada.disabled', undefined],
  ['/etc/sysctl.d/net.conf.bak', undefined],
  ['/etc/cron.d/job.example', undefined],
])('%s is a %s', (path, kind) => {
  const [remark] = describeIgnoredFiles(claimsOf(r.file(path, { content: '' })), 'debian');
  expect(remark && ('text' in remark ? 'note' : 'fault')).toBe(kind);
});

it('attributes that disable a script are no fault', () => {
  const claims = claimsOf(r.attributes('/etc/cron.daily/man-db', { mode: 0o644 }));
  expect(describeIgnoredFiles(claims, 'debian')).toEqual([{ id: 'ignored-file', text: expect.any(String) }]);
});

it('every resource that creates a file is covered, and no other', async () => {
  const path = '/etc/sudoers.d/a.b';
  const source = { urls: ['http://127.0.0.1/a'], sha256: '0'.repeat(64) };
  const creating = [
    r.symlink(path, '/x'),
    r.download(path, source),
    r.line(path, { line: 'a', create: true }),
    r.block(path, { name: 'a', content: 'a', create: true }),
    r.ini(path, { values: { a: 1 }, create: true }),
    r.archive('/etc/sudoers.d', { name: 'a', ...source, members: { a: 'a.b' } }),
    r.tree('/etc', { from: makeTree(await tempDir(), { 'sudoers.d/a.b': '', 'sudoers.d/c': '' }) }),
    r.attributes('/etc/sudoers.d/a', { owner: 'ada' }),
  ];
  expect(creating.map((resource) => notesOf(resource).length)).toEqual(creating.map(() => 1));
  expect([r.absent(path), r.blockAbsent(path, 'a'), r.directory(path)].flatMap((item) => notesOf(item))).toEqual([]);
});

it.each(['/etc/cron.d/job', '/etc/crontab', '/var/spool/cron/crontabs/root'])('%s needs a final newline', (path) => {
  const job = '* * * * * root true';
  expect(notesFor(path, { content: job })).toEqual([expect.stringContaining('does not end in a newline')]);
  for (const content of [`${job}\n`, `${job}\n# end`, `${job}\n  `]) expect(notesFor(path, { content })).toEqual([]);
});
