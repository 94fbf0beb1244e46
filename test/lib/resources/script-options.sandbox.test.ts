// Each place where a user declares a script, with each option. A cell either runs, or has the reason why it cannot.

import { randomUUID } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import {
  command,
  commandOnce,
  cronJob,
  onChange,
  output,
  type Script,
  secret,
  sh,
  timer,
  waitFor,
} from '../../../lib/index.ts';
import { runWithCut, startServer } from '../engine/cut-connection.ts';
import { type Machine, machine } from './machine.ts';
import { withSystemd } from './systemd.ts';

const marker = '/run/shared/ran';
const markRun = (script: Script): Script => sh`touch ${marker}; ${script}`;

/** Without the options, the script fails. With `fails`, it is the other way round. */
const options = {
  user: { given: { user: 'daemon' }, script: sh`[ "$(id -un)" = daemon ]` },
  // Where bash is also sh, it then runs in POSIX mode.
  shell: {
    given: { shell: 'bash' },
    script: sh`set -o pipefail; [[ '50%' = *% ]] && ! false | true && ! shopt -oq posix`,
  },
  cwd: { given: { cwd: '/usr' }, script: sh`[ "$PWD" = /usr ]` },
  env: { given: { env: { A: "it's $5" } }, script: sh`[ "$(printenv A)" = "it's \$5" ]` },
  secrets: { given: { env: { A: secret('hunter-one') } }, script: sh`printenv A | grep -q 'r-one$'` },
  stdin: { given: { stdin: 'input' }, script: sh`[ "$(cat)" = input ]` },
  timeout: { given: { timeout: 1 }, script: sh`sleep 30`, fails: true },
  okCodes: { given: { okCodes: [3] }, script: sh`exit 3` },
  retries: { given: { retries: 1, delay: 0 }, script: sh`[ -e /run/shared/tried ] || ! touch /run/shared/tried` },
};

const isRepeated = 'a check runs any number of times, and the input belongs to `run`';
const isAnswer = 'the exit code of a check is its answer';
const isPublic = 'every user can read a job, so it reads this from a file';
const hasNextRun = 'the next scheduled run is the retry';
const isBare = 'it is a single check of a resource that has other options; it runs as root, and can call any program';
const allGaps = Object.fromEntries(Object.keys(options).map((option) => [option, isBare]));

/** Uses a real session over SSH, because the session enforces time limits and sends secret variables. */
async function ensure(host: Machine & { server }, ...resources): Promise<void> {
  host.server ??= await startServer();
  const role = (context) => context.ensure(resources);
  const { error } = await runWithCut(host.server, host, role, { transport: 'node-ssh', cut: () => false });
  if (error !== undefined) throw error;
}

/** `run` rejects if the script fails. */
const places = {
  command: {
    run: (host: Machine, script, given) =>
      ensure(host, command('x', { run: markRun(script), unless: sh`[ -e ${marker} ]`, ...given })),
    gaps: {},
  },
  commandOnce: {
    run: (host: Machine, run, given) => ensure(host, commandOnce('x', { run, once: randomUUID(), ...given })),
    gaps: {},
  },
  output: {
    run: (host: Machine, run, given) => ensure(host, output('x', { run, parse: String, ...given })),
    gaps: {},
  },
  onChange: {
    async run(host: Machine, run, given) {
      const cause = command('cause', { run: sh`touch /run/shared/cause`, unless: sh`[ -e /run/shared/cause ]` });
      await ensure(host, cause, onChange('x', { of: [cause], run: markRun(run), ...given }));
      await host.sh(sh`[ -e ${marker} ]`);
    },
    gaps: {},
  },
  unless: {
    run: (host: Machine, unless, given) => ensure(host, command('x', { run: sh`false`, unless, ...given })),
    gaps: {
      stdin: isRepeated,
      timeout: 'it shares a round trip, and its limit, with other probes',
      okCodes: isAnswer,
      retries: 'a check that fails starts `run`; `waitFor` repeats one',
    },
  },
  waitFor: {
    run: (host: Machine, until, given) => ensure(host, waitFor('x', { until, seconds: 0, fix: 'none', ...given })),
    gaps: {
      stdin: isRepeated,
      timeout: 'it is named `seconds`',
      okCodes: isAnswer,
      retries: 'it polls `every` seconds',
    },
  },
  timer: {
    async run(host: Machine, run, given) {
      await host.ensure(timer('job', { onCalendar: '2099-01-01', run, ...given }));
      await host.sh(sh`systemctl reset-failed; systemctl start job.service`);
    },
    gaps: { secrets: isPublic, stdin: isPublic, retries: hasNextRun },
  },
  cronJob: {
    /** cron is a stub. The test runs the line as crontab(5) describes. */
    async run(host: Machine, run, given) {
      await host.stub('crond', ':');
      await host.ensure(cronJob('job', { schedule: '@daily', run, ...given }));
      await host.sh(sh`tail -n 1 /etc/cron.d/job | sed 's/\\%/%/g' >/run/line; read -r _ user line </run/line
setpriv --reuid "$user" /bin/sh -c "$line"`);
    },
    gaps: { secrets: isPublic, stdin: isPublic, okCodes: 'cron ignores the exit code', retries: hasNextRun },
  },
  'validate of service': { gaps: allGaps },
  'when of reboot': { gaps: allGaps },
};

describe.each(Object.entries(places).filter(([, place]) => 'run' in place))('%s', (name, place) => {
  test('applies each option that has no reason for a gap', async () => {
    const host = await machine('dash', name === 'timer' ? await withSystemd() : undefined);
    const succeeds = async (script, given) => {
      await host.sh(sh`rm -rf /run/shared; mkdir -m 777 /run/shared`);
      return place.run(host, script, given).then(
        () => true,
        () => false,
      );
    };

    for (const [option, { given, script, fails = false }] of Object.entries(options)) {
      if (option in place.gaps) continue;
      expect.soft(await succeeds(script, given), option).toBe(!fails);
      expect.soft(await succeeds(fails ? sh`sleep 1.1` : script, {}), `without ${option}`).toBe(fails);
    }
  });
});
