import { expect, it } from 'vitest';
import { unitAbsent } from '../../../../lib/resources/services/unit-absent.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { machine } from '../machine.ts';
import { withSystemd } from '../systemd.ts';

const dir = '/etc/systemd/system';
const content = '[Service]\nExecStart=/bin/sleep 1000\n[Install]\nWantedBy=multi-user.target\n';
const start = sh`cp /etc/job.service ${dir}; systemctl enable --now job`;

it('leaves no process, file or link of a unit, from any state', async () => {
  const host = await machine(
    'dash',
    await withSystemd({ '/etc/job.service': content, [`${dir}/other.service`]: content }),
  );
  await host.sh(sh`systemctl enable --now other`);
  const observe = sh`find ${dir} ! -type d; systemctl list-units --all --plain --no-legend 'job*' 'other*'`;
  const before = await host.sh(observe);
  const states: [state: string, setUp: Script, name?: string][] = [
    ['running', start],
    ['failed', sh`${start}; systemctl kill -s KILL job`],
    ['without its file', sh`${start}; rm ${dir}/job.service`],
    ['without its file after a reload', sh`${start}; rm ${dir}/job.service; systemctl daemon-reload`],
    ['linked', sh`systemctl enable --now /etc/job.service`],
    ['an alias', sh`ln -s ${dir}/other.service ${dir}/job.service; systemctl daemon-reload`],
    ['a template', sh`cp /etc/job.service ${dir}/job@.service; systemctl enable --now job@a job@b.c`, 'job@.service'],
  ];
  for (const [state, setUp, name = 'job.service'] of states) {
    await host.sh(setUp);
    await host.ensure(unitAbsent(name));
    expect([state, await host.sh(observe)]).toEqual([state, before]);
  }
});

it("keeps a package's unit running when its override and drop-in go, and keeps its mask", async () => {
  const packaged = '/usr/lib/systemd/system/job.service';
  const files = { '/etc/job.service': content, [packaged]: content, [`${dir}/job.service.d/a.conf`]: '[Unit]\n' };
  const host = await machine('dash', await withSystemd(files));
  await host.sh(start);
  const observe = sh`systemctl show -p MainPID,UnitFileState job`;
  const before = await host.sh(observe);
  expect(await host.ensure(unitAbsent('job.service', { dropIn: 'a' }))).toEqual([`remove ${dir}/job.service.d/a.conf`]);
  expect(await host.notes(unitAbsent('job.service'))).toEqual([expect.stringContaining(`${packaged} still defines`)]);
  expect(await host.sh(observe)).toBe(before);
  expect(await host.sh(sh`readlink ${dir}/multi-user.target.wants/job.service`)).toBe(packaged);
  await host.sh(sh`systemctl mask job`);
  expect(await host.check(unitAbsent('job.service'))).toEqual([]);
});
