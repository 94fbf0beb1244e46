// Each place where a user's script changes something.

import { describe, expect, test } from 'vitest';
import { host as fakeHost, fakeHosts } from '../../../entries/testing.ts';
import {
  command,
  commandOnce,
  cronJob,
  file,
  line,
  onChange,
  output,
  reboot,
  type Script,
  service,
  sh,
  tasks,
  timer,
  waitFor,
  withRollback,
} from '../../../lib/index.ts';
import { verbatimScript } from '../../../lib/script/sh.ts';
import { examplesOf, page } from '../../docs/pages.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';
import { machine } from './machine.ts';
import { withSystemd } from './systemd.ts';

const conf = file('/etc/web.conf', { content: 'a\n' });
const unless = sh`test -e /etc/reached`;

const places = {
  command: (run: Script) => command('x', { run, unless }),
  'command with options': (run: Script) => command('x', { run, unless, user: 'root', shell: 'sh', cwd: '/etc' }),
  'validate in withRollback': (validate: Script) => withRollback(conf, service('web', { reloadOn: [conf], validate })),
  commandOnce: (run: Script) => commandOnce('x', { run, once: '1' }),
  output: (run: Script) => output('x', { run, parse: String }),
  onChange: (run: Script) => [conf, onChange('x', { of: [conf], run })],
  'validate of file': (run: Script) => file('/etc/checked', { content: 'a', validate: () => run }),
  'validate of line': (run: Script) => [conf, line('/etc/passwd', { line: '# a', validate: () => run })],
  'validate of service': (validate: Script) => [conf, service('web', { reloadOn: [conf], validate })],
};

test.each(Object.entries(places))('%s stops at a failure, and then runs once it is corrected', async (_, declare) => {
  const host = await sandboxHost();
  const run = (first: Script) => host.run(({ ensure }) => ensure(declare(sh`${first}; touch /etc/reached`)));

  for (const failing of [sh`cp /etc/missing /etc/copy`, sh`cat /etc/missing | sort >/etc/copy`]) {
    const error = await run(failing).catch((thrown) => thrown);
    expect(error.details.said).toContain('/etc/missing');
    expect(error.details.ran ?? '').not.toContain('konverge_member');
    expect(await host.box.get('/etc/reached')).toBeUndefined();
  }
  await run(sh`yes | head -n 1`);
  expect(await host.box.get('/etc/reached')).toBe('');
});

test('unless gives the exit code of its last command', async () => {
  const host = await sandboxHost();
  const check = command('x', { run: sh`false`, unless: sh`false; false | true` });
  expect(await host.run(({ ensure }) => ensure(check))).toEqual([]);
});

test('until, when and a probe go on after a failed statement', async () => {
  const host = await machine();
  const script = sh`false; false | { cat; echo reached; }`;
  expect(await host.ensure(waitFor('x', { until: script, seconds: 5, fix: 'wait' }))).toEqual([]);
  expect(await host.check(reboot({ when: script }))).toEqual(['reboot for its condition']);

  const { run } = await sandboxHost();
  let printed = '';
  await run(async ({ read }) => {
    printed = await read({ script, parse: String });
  });
  expect(printed).toBe('reached\n');
});

test('a test of a role sees the script as it is written', async () => {
  const run = sh`umask 077; pg_dumpall | gzip >dump`;
  const hosts = fakeHosts({ hosts: [fakeHost('web1', '192.0.2.11')], state: {} });
  const role = tasks('dump', ({ ensure }) => ensure(output('dump', { run, parse: String })));
  expect((await hosts.run(role, 'web1')).appliedChanges[0].ran).toEqual([{ text: run.text, stdin: '' }]);
});

describe('a cron job', () => {
  /** cron is a stub. This runs the line as crontab(5) describes. */
  const runJob = sh`tail -n 1 /etc/cron.d/job | sed 's/\\%/%/g' | { read -r _ _ line; /bin/sh -c "$line"; echo "exit $?"; }`;

  test.each(['false; echo reached', 'false | cat; echo reached'])(
    '%j is rewritten without an effect on its handlers',
    async (text) => {
      const host = await sandboxHost();
      await host.box.stub('crond', ':');
      const role =
        (schedule: string) =>
        ({ ensure }) => {
          const job = cronJob('job', { schedule, run: verbatimScript(text) });
          return ensure(conf, job, onChange('count', { of: [conf, job], run: sh`:` }));
        };
      // The table is that of 962a6bba, and so is the digest that the handler has recorded.
      const table = `# Managed by konverge.\nPATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\n@daily root ${text}\n`;
      await host.shell(sh`mkdir -p /etc/cron.d; printf %s ${table} >/etc/cron.d/job`);
      expect(await host.shell(runJob)).toBe('reached\nexit 0\n');
      await host.box.put(conf.id, 'a\n');

      expect(await host.run(role('@daily'), true)).toEqual(['cronJob job']);
      expect(await host.run(role('@daily'))).toEqual(['cronJob job']);
      expect(await host.run(role('@daily'))).toEqual([]);
      expect(await host.shell(runJob)).toBe('exit 1\n');
      expect(await host.run(role('@weekly'))).toEqual(['cronJob job', 'onChange count']);
    },
  );
});

test('a job keeps the digest that it has in 962a6bba', () => {
  const run = sh`a | b; c`;
  expect(cronJob('job', { schedule: '@daily', run }).evidence?.digest).toBe(
    '30530e694a172c8ecd51634ffb569100580ffb4902786c892a5102d51a52ed89',
  );
  expect(timer('job', { onCalendar: 'daily', run }).evidence?.digest).toBe(
    'bef674983e08c6fab2280f4bc0978183e078247036509475fab0a8e17939456a',
  );
});

describe('a timer', () => {
  test('is rewritten without a run, and then fails with a member of a pipeline', async () => {
    const host = await machine('dash', await withSystemd());
    const run = sh`echo ran >>/run/log; yes | head -n 1; cat /run/source | sort; echo end >>/run/log`;
    const job = timer('job', { every: 86_400, run });
    await host.sh(sh`touch /run/source`);
    await host.ensure(job);
    const state = sh`systemctl start job.service; systemctl show -p InvocationID job.timer`;
    const started = await host.sh(state);

    const unchecked = `s#^ExecStart=.*#ExecStart=:/bin/sh -c "${run.text}"#; /^IgnoreSIGPIPE/d`;
    await host.sh(
      sh`sed -i ${unchecked} /etc/systemd/system/job.service; systemctl daemon-reload; rm /run/log /run/source`,
    );
    expect(await host.ensure(job)).toEqual([expect.stringMatching(/^job.service: content/)]);
    expect(await host.sh(sh`[ ! -e /run/log ] && systemctl show -p InvocationID job.timer`)).toBe(started);
    expect(await host.sh(sh`! systemctl start job.service && cat /run/log`)).toBe('ran');
  });

  test("of the manual's example starts the service again after a failed copy", async () => {
    const { code } = examplesOf(page('reference/system-resources.md')).find((each) => each.code.includes('trap'));
    const run = verbatimScript(/sh`([^`]*)`/.exec(code)[1]);
    const host = await machine('dash', await withSystemd());
    await host.put('/etc/systemd/system/shop.service', '[Service]\nExecStart=/bin/sleep 1000\n');
    await host.ensure(timer('copy-shop', { onCalendar: '2099-01-01', run }));
    const report = sh`systemctl start shop; ! systemctl start copy-shop; systemctl is-failed copy-shop; systemctl is-active shop`;
    expect(await host.sh(report)).toBe('failed\nactive');
  });
});

test('a commandOnce may appear in two roles, and have another script in a later run', async () => {
  const host = await sandboxHost();
  const migrate = (role: string, version: number) =>
    tasks(role, ({ ensure }) => ensure(commandOnce('migrate', { run: sh`: ${version}`, once: '1' })));
  expect(await host.play([migrate('a', 1), migrate('b', 1)])).toEqual(['command migrate']);
  expect(await host.play([migrate('a', 2), migrate('b', 2)])).toEqual([]);
  await expect(host.play([migrate('a', 1), migrate('b', 2)])).rejects.toMatchObject({
    details: { id: 'once-other-script' },
  });
});
