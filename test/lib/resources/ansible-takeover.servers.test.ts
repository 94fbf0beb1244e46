import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { block, blockAbsent, cronJob, cronJobAbsent } from '../../../lib/resources/index.ts';
import { withoutAnsibleJob } from '../../../lib/resources/schedule/ansible-job.ts';
import { sh } from '../../../lib/script/sh.ts';
import { installAnsible } from '../../support/ansible.ts';
import { unpackedPackage } from '../../support/debian-package.ts';
import { sandbox } from '../../support/sandbox.ts';
import { badInput, expectFailure, type Machine, machine } from './machine.ts';

/** Runs tasks with the real Ansible in the sandbox, and returns its output. */
async function runTasks(host: Machine, tasks: readonly object[]) {
  const bin = installAnsible();
  const vars = { ansible_python_interpreter: `${bin}/python`, ansible_pipelining: true };
  await host.put('/etc/play.json', JSON.stringify([{ hosts: 'localhost', gather_facts: false, vars, tasks }]));
  return host.sh(
    sh`LC_ALL=C.UTF-8 HOME=$MEMORY ${bin}/ansible-playbook /etc/play.json >/etc/play.log 2>&1 || :; cat /etc/play.log`,
  );
}

it("cronJob replaces Ansible's job and keeps all others", async () => {
  const host = await machine('dash', await sandbox({ folders: ['/var/spool', '/usr/local/bin'] }));
  await host.sh(sh`cd ${unpackedPackage('cron')}; cp usr/bin/crontab usr/sbin/cron /usr/local/bin
mkdir -p /var/spool/cron/crontabs /etc/cron.d; groupadd -f crontab`);
  const jobs = [
    { name: 'backup' },
    { name: 'backup-logs' },
    { name: 'Täglich: [a] $b', user: 'daemon', disabled: true },
    { name: 'app', user: 'root', cron_file: 'app' },
    { name: 'report', user: 'root', cron_file: 'app' },
  ];
  expect(
    await runTasks(
      host,
      jobs.map((job) => ({ cron: { ...job, job: 'old' } })),
    ),
  ).toContain('changed=5');
  const options = { schedule: '@daily', run: sh`true` };

  const backup = cronJob('backup', options);
  const changes = ['create file 0644 root:root', "remove Ansible's job backup from the crontab of root"];
  expect(await host.check(backup)).toEqual(changes);
  expect(await host.ensure(backup)).toEqual(changes);
  expect(await host.sh(sh`crontab -l`)).toBe('#Ansible: backup-logs\n* * * * * old');
  await host.ensure(cronJobAbsent('backup-logs'));
  await host.ensure(cronJob('daily', { ...options, user: 'daemon', replaces: { name: 'Täglich: [a] $b' } }));
  expect(await host.sh(sh`crontab -l; crontab -u daemon -l`)).toBe('');

  await expectFailure(host, cronJob('app', options), 'Refused', sh`cat /etc/cron.d/app`);
  await host.ensure(cronJob('report', { ...options, replaces: { cronFile: 'app' } }));
  expect(await host.get('/etc/cron.d/app')).toBe('#Ansible: app\n* * * * * root old\n');
  await host.ensure(cronJob('app', { ...options, replaces: { cronFile: 'app' } }));
  expect(await host.get('/etc/cron.d/app')).toMatch(/^# Managed by konverge.\nPATH=.*\n@daily root true\n$/);
});

it('removing a job keeps every other line of a crontab', async () => {
  const others = fc.array(fc.constantFrom('\n', 'A=\xff\n', '# note\r\n', '#Ansible: ab\n@daily x\n'));
  const job = fc.constantFrom('', '@daily x\n', '#5 * * * * x\n', '*/2 * * * * x\n');
  const property = fc.property(others, job, others, (before, line, after) => {
    const table = [...before, '#Ansible: a\n', line, ...after].join('');
    expect(withoutAnsibleJob(table, 'a')).toBe([...before, ...after].join(''));
  });
  await fc.assert(property, { seed: 1 });
});

it("block takes over Ansible's blocks in place", async () => {
  const host = await machine();
  const path = '/etc/limits';
  const marker = '; {mark} größe';
  const named = (content: string) => ({ blockinfile: { path, marker, block: content } });
  await runTasks(host, [{ blockinfile: { path, create: true, block: 'a\nb\n' } }, named('limit 10')]);
  const written = await host.get(path);

  await host.ensure(block(path, { name: 'size', content: 'limit 20' }));
  expect(await host.get(path)).toBe(`${written}# BEGIN size (konverge)\nlimit 20\n# END size (konverge)\n`);
  await host.ensure(block(path, { name: 'size', content: 'limit 20', marker }));
  await host.ensure(block(path, { name: 'same', content: 'a\nb\n' }));
  const same = '# BEGIN same (konverge)\na\nb\n# END same (konverge)\n';
  expect(await host.get(path)).toBe(`${same}; BEGIN größe\nlimit 20\n; END größe\n`);
  expect(await runTasks(host, [named('limit 20')])).toMatch(/ok=1 +changed=0/);

  await expectFailure(
    host,
    blockAbsent(path, 'size', { marker: ['; BEGIN größe', '; STOP'] }),
    'Refused',
    sh`cat ${path}`,
  );
  await host.ensure(blockAbsent(path, 'size', { marker }));
  expect(await host.get(path)).toBe(same);
});

it.each(['# fixed', '# {mark}\n', '{mark}'])('block refuses the marker %j for the content END', (marker) => {
  expect(() => block('/a', { name: 'a', content: 'END', marker })).toThrow(badInput);
});
