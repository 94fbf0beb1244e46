import { describe, expect, it } from 'vitest';
import { secret } from '../../../../lib/core/secret.ts';
import { acceptNotes } from '../../../../lib/resources/accept-notes.ts';
import { cronJob, cronJobAbsent } from '../../../../lib/resources/schedule/cron-job.ts';
import { type TimerOptions, timer, timerAbsent } from '../../../../lib/resources/schedule/timer.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { shells } from '../../../support/resource-harness.ts';
import { badInput, expectFailure, machine } from '../machine.ts';
import { withSystemd } from '../systemd.ts';

const run = sh`true`;

describe('cronJob', () => {
  const files = sh`find /etc -path '*cron*' -name 'job*'`;

  it.each(shells)('writes, changes and removes a job under %s', async (shell) => {
    const host = await machine(shell);
    // A stub, because only the presence of the daemon matters.
    await host.stub('crond', ':');
    const simple = cronJob('job', {
      schedule: ' */5  1-3 * jan mon-fri',
      run: sh`date +%F`,
      user: 'daemon',
      mailTo: '',
    });
    expect(await host.ensure(simple)).toEqual(['create file 0644 root:root']);
    expect(await host.get('/etc/cron.d/job')).toMatch(/\nMAILTO=""\n\*\/5 1-3 \* jan mon-fri daemon date \+\\%F\n$/);
    const script = sh`printf '%s\n' "$A"
pwd`;
    await host.ensure(cronJob('job', { schedule: '@daily', run: script, cwd: '/usr', env: { A: '1 % 2' } }));
    expect(await host.sh(sh`eval "$(sed -n 's/^@daily root //p' /etc/cron.d/job)"`)).toBe('1 % 2\n/usr');
    await host.ensure(simple);
    expect(await host.sh(files)).toBe('/etc/cron.d/job');
    expect(await host.ensure(cronJobAbsent('job'))).toHaveLength(1);
    await expectFailure(host, cronJob('job', { schedule: '@daily', run, user: 'none' }), 'CommandFailed', files);
  });

  it.each([
    ['a handwritten job', '30 3 * * 0 root /usr/local/bin/job\n'],
    ['several jobs in Latin-1', '# B\xfcro\nMAILTO=ops\n@daily root a\n@hourly root b'],
    ['a job of Ansible with another name', '#Ansible: nightly\n@daily root true\n'],
  ])('replaces a file with %s only if that is accepted, removes it, and lists both', async (_, table) => {
    const host = await machine();
    await host.stub('crond', ':');
    const discard = 'discard the jobs in /etc/cron.d/job, which konverge did not write';
    const write = sh`mkdir -p /etc/cron.d; printf %s ${table} | iconv -f UTF-8 -t ISO-8859-1 >/etc/cron.d/job`;
    await host.sh(write);
    const job = cronJob('job', { schedule: '@weekly', run });
    await expectFailure(host, job, 'Refused', sh`sha256sum /etc/cron.d/job`);
    expect(await host.ensure(acceptNotes(job, 'cron-jobs-replaced'))).toContain(discard);
    expect(await host.sh(sh`grep '^[@0-9]' /etc/cron.d/job`)).toMatch(/^@weekly root [^\n]+$/);
    await host.sh(write);
    expect(await host.ensure(cronJobAbsent('job'))).toContain(discard);
    expect(await host.sh(sh`ls /etc/cron.d | grep -x job || :`)).toBe('');
  });

  it("replaces a package's unchanged file, and one without jobs (dpkg-query is a stub)", async () => {
    const host = await machine();
    await host.stub('crond', ':');
    await host.stub('dpkg-query', 'echo " /etc/cron.d/job $(md5sum </etc/cron.d/job | cut -c 1-32)"');
    await host.put('/etc/cron.d/job', '@hourly root true\n');
    await host.put('/etc/cron.d/other', '# @hourly root true\n');
    for (const name of ['job', 'other'])
      expect(await host.ensure(cronJob(name, { schedule: '@daily', run }))).toHaveLength(2);
  });

  it("replaces a file with only Ansible's job of that name as its own", async () => {
    const host = await machine();
    await host.stub('crond', ':');
    await host.put('/etc/cron.d/job', '#Ansible: job\n@hourly root true\n');
    expect(await host.ensure(cronJob('job', { schedule: '@daily', run }))).toHaveLength(1);
  });

  it.each([
    '',
    '* * * *',
    '60 * * * *',
    '* * 0 * *',
    '5-1 * * * *',
    '*/0 * * * *',
    '5/2 * * * *',
    '* * * * x',
    '1,,2 * * * *',
    '@often',
    '* * * * *\nx',
  ])('refuses the schedule %j', (schedule) => expect(() => cronJob('job', { schedule, run })).toThrow(badInput));

  it.each([
    () => cronJob('job.sh', { schedule: '@daily', run }),
    () => cronJob('job', { schedule: '@daily', run: sh` ` }),
    () => cronJob('job', { schedule: '@daily', run, mailTo: 'a\nb' }),
    () => cronJob('job', { schedule: '@daily', run, env: Object.assign({ A: '' }, { A: secret('hunter-two') }) }),
    () => cronJobAbsent('../passwd'),
  ])('refuses bad input %#', (make) => expect(make).toThrow(badInput));
});

describe('timer', () => {
  it('runs a command exactly as written, follows a new schedule and is removed, with real systemd', async () => {
    const box = await withSystemd({ '/usr/lib/systemd/system/packaged.service': '[Service]\nExecStart=/bin/true\n' });
    const host = await machine('bash --posix', box);
    const text = `%n $HOME \${A} "q" 's' \\n \\ ; é\t\n#x`;
    await host.sh(sh`install -d -o daemon '/run/a b'; echo B=b >/run/env`);
    const script = sh`printf '%s|' ${text} "$A" "\${B}" "$(id -un)" >out`;
    const options = {
      run: script,
      user: 'daemon',
      cwd: '/run/a b',
      env: { A: text },
      envFile: '/run/env',
      timeout: 60,
    };
    const job = timer('job', { ...options, every: 1, randomizedDelay: 0 });
    const predicted = await host.check(job);
    expect(await host.ensure(job)).toEqual(predicted);
    await expect.poll(() => host.get('/run/a b/out'), { timeout: 20_000 }).toBe(`${text}|${text}|b|daemon|`);
    await host.ensure(timer('job', { ...options, onCalendar: '2099-01-02 03:04' }));
    expect(await host.sh(sh`systemctl show -p NextElapseUSecRealtime job.timer`)).toContain('2099-01-02');

    const units = sh`ls -R /etc/systemd/system`;
    await expectFailure(host, timer('other', { run, onCalendar: 'sometimes' }), 'Refused', units);
    await expectFailure(host, timer('packaged', { run, every: 1 }), 'Refused', units);
    await expectFailure(host, timerAbsent('packaged'), 'Refused', units);
    await expectFailure(host, timer('other', { run, every: 1, user: 'none' }), 'CommandFailed', units);
    expect(await host.ensure(timerAbsent('job'))).toHaveLength(1);
    expect(await host.sh(sh`systemctl list-timers --all --no-legend; ${units}`)).not.toContain('job');
  });

  it.each<Partial<TimerOptions>>([
    {},
    { every: 1, onCalendar: 'daily' },
    { every: 0 },
    { every: 1, timeout: 0.5 },
    { onCalendar: 'daily\nUnit=x' },
    { every: 1, cwd: '/srv/x\\' },
    { every: 1, envFile: 'env' },
  ])('refuses %j', (options) => expect(() => timer('job', { run, ...options })).toThrow(badInput));
});
