import { expect, test } from 'vitest';
import { commandFailed } from '../../../../lib/core/errors.ts';
import { sh, timer } from '../../../../lib/index.ts';
import { localWriter, noPriorChanges, probeOn } from '../../../support/resource-harness.ts';
import { type Machine, machine } from '../machine.ts';
import { withSystemd } from '../systemd.ts';

const units = '/usr/lib/systemd/system';
const run = sh`echo ran >>/run/runs`;
const never = '2099-01-02 03:04';

/** As on a real host, timers.target keeps a stopped timer in memory. */
async function startHost(): Promise<Machine> {
  const box = await withSystemd({
    [`${units}/timers.target`]: '[Unit]\nDefaultDependencies=no\n',
    [`${units}/multi-user.target.d/timers.conf`]: '[Unit]\nWants=timers.target\n',
  });
  await box.put('/run/runs', '');
  return machine('dash', box);
}

/** Returns a calendar with a time that is after the timer's start and last run but has passed, and one in the future. */
const passedTime = (host: Machine): Promise<string> => host.sh(sh`sleep 1; date '+%m-%d %T'; sleep 0.1`);

/** Counts the runs, once a timer that is due has had the time to start its job. */
const countRuns = async (host: Machine): Promise<number> => Number(await host.sh(sh`sleep 1.5; wc -l </run/runs`));

const describeTimer = (host: Machine): Promise<string> =>
  host.sh(sh`systemctl daemon-reload; systemctl show --value -p SubState job.timer; systemctl is-enabled job.timer`);

test.each([
  ['a calendar', { onCalendar: never }, {}],
  ['a calendar without persistence', { onCalendar: never, persistent: false }, { persistent: false }],
  ['a calendar that has ended', { onCalendar: '2020-01-01' }, {}],
  ['an interval', { every: 86_400 }, { run: sh`${run}; true` }],
])('a new time does not run a job that had %s', async (_, before, after) => {
  const host = await startHost();
  await host.ensure(timer('job', { run, ...before }));
  await host.ensure(timer('job', { run, onCalendar: await passedTime(host), ...after }));

  expect(await describeTimer(host)).toBe('waiting\nenabled');
  expect(await countRuns(host)).toBe(0);
});

test('a timer that replaces one without [Install] is enabled in the same run', async () => {
  const host = await startHost();
  await host.sh(sh`cd /etc/systemd/system
printf '[Service]\nExecStart=/bin/true\n' >job.service; printf '[Timer]\nOnCalendar=yearly\n' >job.timer; systemctl daemon-reload`);
  await host.ensure(timer('job', { run, onCalendar: never }));

  expect(await describeTimer(host)).toBe('waiting\nenabled');
});

test('a new time does not run a job that has run before, and a new interval lists the run that is due', async () => {
  const host = await startHost();
  await host.ensure(timer('job', { run: sh`echo ran >/run/before`, onCalendar: '*:*:0/3', persistent: false }));
  await expect.poll(() => host.get('/run/before'), { timeout: 30_000 }).toBe('ran\n');

  await host.ensure(timer('job', { run, onCalendar: await passedTime(host), persistent: false }));
  await host.ensure(timer('job', { run, every: 3600 }));
  await host.ensure(timer('job', { run, every: 7200, randomizedDelay: 0 }));
  expect(await countRuns(host)).toBe(0);

  expect(await host.ensure(timer('job', { run, every: 1 }))).toContain(
    'run the job now, unless it has run in the last 1 s',
  );
  await expect.poll(() => host.get('/run/runs'), { timeout: 30_000 }).toContain('ran');
});

test('a timer keeps running through a change that leaves its time as it is', async () => {
  const host = await startHost();
  const started = sh`systemctl show -p ActiveEnterTimestampMonotonic job.timer`;
  await host.ensure(timer('job', { run, onCalendar: 'yearly' }));
  const before = await host.sh(started);

  await host.ensure(timer('job', { run, onCalendar: '01-01', randomizedDelay: 60, timeout: 5 }));
  expect(await host.sh(started)).toBe(before);
});

/** Applies the job, and throws instead of running the command with this number. Returns false if there are fewer. */
async function failAt(host: Machine, job, number: number, error: Error): Promise<boolean> {
  const writer = localWriter('dash', host.environment);
  let count = 0;
  const failing = { ...writer, run: (...args) => (++count === number ? Promise.reject(error) : writer.run(...args)) };
  const thrown = await job.apply(failing, await probeOn('dash', job, host.environment), noPriorChanges).catch((e) => e);
  expect([error, undefined]).toContain(thrown);
  return thrown === error;
}

test('a run that is killed before any command does not run the job, and the next one finishes', async () => {
  const host = await startHost();
  await host.ensure(timer('job', { run, onCalendar: never }));

  let number = 2;
  for (; ; number++) {
    const job = timer('job', { run, onCalendar: await passedTime(host) });
    if (!(await failAt(host, job, number, new Error('killed')))) break;

    expect(await describeTimer(host)).toBe('dead\nenabled');
    await host.ensure(job);
    expect(await describeTimer(host)).toBe('waiting\nenabled');
  }
  expect(number).toBeGreaterThan(4);
  expect(await countRuns(host)).toBe(0);
});

test('the old time stays if the new one cannot be written', async () => {
  const host = await startHost();
  await host.ensure(timer('job', { run, onCalendar: never }));

  expect(await failAt(host, timer('job', { run, onCalendar: 'yearly' }), 2, commandFailed('no space'))).toBe(true);
  expect(await host.sh(sh`systemctl show -p NextElapseUSecRealtime job.timer`)).toContain('2099-01-02');
});

test('a timer whose last job has failed gets a note, until the job succeeds', async () => {
  const host = await startHost();
  const job = timer('job', {
    shell: 'bash',
    run: sh`set -o pipefail; cat /run/data | gzip >/run/dump`,
    onCalendar: never,
  });
  expect(await host.notes(job)).toEqual([]);

  await host.sh(sh`! systemctl start job.service`);
  expect(await host.notes(job)).toEqual([expect.stringContaining('the last run of the timer job failed')]);
  expect(await host.check(job)).toEqual([]);

  await host.sh(sh`touch /run/data; systemctl start job.service`);
  expect(await host.notes(job)).toEqual([]);
});
