import { expect, it } from 'vitest';
import { userAbsent } from '../../../../lib/resources/accounts/user-absent.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { shells } from '../../../support/resource-harness.ts';
import { machine } from '../machine.ts';

it.each([
  ['its own', sh`:`],
  ['one that lists only the user', sh`usermod -aG al al`],
  ['one with another member', sh`usermod -aG al daemon`],
  ["another user's primary group", sh`usermod -g al daemon`],
  ['not its primary group', sh`usermod -g adm al`],
  ['one that login.defs keeps', sh`sed -i 's/^USERGROUPS_ENAB.*/USERGROUPS_ENAB no/' /etc/login.defs`],
])('userAbsent lists the removal of the group if userdel makes it: %s', async (_, prepare) => {
  const host = await machine();
  await host.sh(sh`groupadd -g 4320 al; useradd -l -u 4320 -g al al; ${prepare}`);
  const isListed = (await host.ensure(userAbsent('al'))).includes('remove group (gid 4320)');
  expect(await host.sh(sh`grep -c ^al: /etc/group || :`)).toBe(isListed ? '0' : '1');
});

it.each(shells)('userAbsent names the files that keep the gid, under %s', async (shell) => {
  const host = await machine(shell);
  await host.sh(sh`groupadd -g 4320 al; useradd -lm -u 4320 -g al al; install -d -m 2770 -g al /srv/releases`);
  expect(await host.notes(userAbsent('al'))).toEqual([
    expect.stringContaining('the files of the group al, such as /srv/releases, keep gid 4320'),
  ]);
});
