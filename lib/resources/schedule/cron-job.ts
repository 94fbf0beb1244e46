import { badInput } from '../../core/errors.ts';
import { fault } from '../../core/faults.ts';
import { omitUndefined } from '../../core/objects.ts';
import { joinProbes } from '../../script/joined-probes.ts';
import { type Script, sh } from '../../script/sh.ts';
import { getent } from '../accounts/entries.ts';
import { allOf, extendBatchable, withBatchChanges } from '../batched-write.ts';
import { type Combined, combine } from '../combine.ts';
import type { Resource } from '../contract.ts';
import { execution, runWith } from '../exec-options.ts';
import { absent } from '../files/absent.ts';
import type { TextState } from '../files/edit.ts';
import { file } from '../files/file.ts';
import { rootFile } from '../files/ownership.ts';
import { withFindings } from '../findings.ts';
import type { Remark } from '../note-ids.ts';
import { unitSetting } from '../services/unit-name.ts';
import { cronJobSubject } from '../subjects/subject.ts';
import { type AnsibleJob, ansibleJobAbsent } from './ansible-job.ts';
import { existingTable, replacedTable } from './existing-table.ts';
import { checkJob, checkJobName, checkRunnable, type JobOptions, jobHeader, whileUpToDate } from './job.ts';
import { stoppingJob } from './stopping-job.ts';

export interface CronJobOptions extends JobOptions {
  /** Five fields, such as `30 2 * * mon-fri`, or a nickname such as `@daily` (crontab(5)). */
  readonly schedule: string;
  /** Where cron mails the job's output. `''` discards it. Default: the user. */
  readonly mailTo?: string;
  /** The job of Ansible to remove. Default: the one of the same name in the user's crontab. */
  readonly replaces?: AnsibleJob;
}

const tablePath = (name: string): string => `/etc/cron.d/${name}`;
const scriptPath = (name: string): string => `/etc/konverge-cron/${name}.sh`;

type Part = Parameters<typeof combine>[2][number];

/** Checks that the table may be replaced, and removes Ansible's job last, so that a failure leaves it scheduled. */
function combineJob(
  kind: 'cronJob' | 'cronJobAbsent',
  name: string,
  { user = 'root', replaces }: Pick<CronJobOptions, 'user' | 'replaces'>,
  parts: readonly Part[],
): Combined {
  const previous = { ...replaces, name: replaces?.name ?? name, user: replaces?.user ?? user };
  const subjects = [cronJobSubject(name, tablePath(name))];
  const table: Resource<TextState> = (kind === 'cronJob' ? replacedTable : existingTable)(
    tablePath(name),
    previous.name,
  );
  const ansibleJob = ansibleJobAbsent(`${kind} ${name}`, previous);
  return combine(
    kind,
    name,
    [
      { resource: whileUpToDate(table) },
      ...parts,
      {
        resource: whileUpToDate(
          ansibleJob,
          sh`[ "$(${ansibleJob.probe.script}
)" = yes ]`,
        ),
      },
    ],
    kind === 'cronJob' ? { subjects } : { absentSubjects: subjects },
  );
}

/** The default PATH of cron has no sbin directories, so a command that works in a role would fail in a job. */
const defaultPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** cron cuts a command at 1000 bytes, and its implementations disagree on backslashes. */
const fitsInTable = (command: string): boolean => !/[\\\p{Cc}]/u.test(command) && Buffer.byteLength(command) < 900;

/** Like systemd, it sends SIGKILL 90 seconds after SIGTERM. */
const withTimeout = (seconds: number, script: Script): Script => runWith(['timeout', '-k', 90, seconds, 'sh'], script);

const daemonCheck = {
  script: sh`command -v cron >/dev/null && exit
command -v crond >/dev/null || exit 66
if crond --help 2>&1 | grep -q BusyBox; then exit 67; fi`,
  errors: {
    66: {
      message: 'cron is not installed, so the job would never run',
      fix: 'install cron (Debian) or cronie (RHEL) with pkg() and start it with service(), or use timer()',
      touched: false,
    },
    67: {
      message: 'the crond of BusyBox does not read /etc/cron.d, so the job would never run',
      fix: "install cronie, or add the job to the user's crontab with line()",
      touched: false,
    },
  },
};

/** Both Debian's cron and cronie write this file, also in the foreground. */
const pidFile = '/run/crond.pid';

/** An image that is being built has no init, and its cron starts with the container. */
const printDaemonObstacle = sh`pid=; read -r pid <${pidFile}
[ -d "/proc/\${pid:-none}" ] || systemctl is-active --quiet cron.service crond.service ||
  if [ -d /run/systemd/system ] || [ -d /run/openrc ] || [ -e /run/initctl ]; then echo stopped; else echo no-init; fi`;

/** All jobs share the first part, and those of one user the second. */
const printObstacles = (user: string): Script =>
  joinProbes(printDaemonObstacle, sh`[ "$(${getent('passwd', [user])})" ] || echo no-user`);

function describeObstacle(title: string, user: string, obstacle: string): Remark {
  if (obstacle === 'no-user') {
    const message = `${title} does not run, because the user ${user} does not exist`;
    return fault('cron-job-not-running', { message, fix: 'create it with user()' });
  }

  const message = `${title} does not run, because cron is not running`;
  const fix = 'start cron (Debian) or crond (RHEL) with service()';
  if (obstacle === 'no-init') return { id: 'cron-job-not-running', text: `${message}; ${fix}` };
  return fault('cron-job-not-running', {
    message,
    fix,
    isIntended: (declared) =>
      ['cron', 'crond'].some((unit) => declared.valueOf(unitSetting(unit, 'running')) === 'false'),
  });
}

/**
 * Writes /etc/cron.d/NAME with one job. A command that a crontab line cannot hold goes to /etc/konverge-cron/NAME.sh.
 * @throws BadInput for an invalid name, schedule or option; Refused for a file that Ansible shares between jobs
 * @example
 * ```ts
 * await ensure(cronJob('cleanup', { schedule: '30 2 * * 0', run: sh`find /srv/tmp -mtime +7 -delete` }));
 * ```
 */
export function cronJob(name: string, options: CronJobOptions): Combined {
  checkJob('cronJob', name, options);
  return stoppingJob(`cronJob ${name}`, options, (run) => buildCronJob(name, { ...options, run }));
}

function buildCronJob(name: string, options: CronJobOptions): Combined {
  const title = `cronJob ${name}`;
  const { run, user = 'root', shell, cwd, env, timeout, mailTo } = options;
  const schedule = parseCronSchedule(title, options.schedule);
  if (/\s/.test(user) || !/^[\w.@+,-]*$/.test(mailTo ?? '')) {
    throw badInput(`${title}: cron cannot use this user or mailTo`, { fix: 'use names and addresses without spaces' });
  }
  const script = execution(title, omitUndefined({ shell, cwd, env })).standalone(run);
  const command = (timeout === undefined ? script : withTimeout(timeout, script)).text.trim();
  const isInline = fitsInTable(command);
  const rows = [
    jobHeader,
    `PATH=${defaultPath}`,
    ...(mailTo === undefined ? [] : [`MAILTO="${mailTo}"`]),
    `${schedule} ${user} ${isInline ? command.replaceAll('%', '\\%') : `/bin/sh ${scriptPath(name)}`}`,
  ];
  const tableFile = file(tablePath(name), { ...rootFile, content: `${rows.join('\n')}\n` });
  const probe = withFindings(tableFile.probe, printObstacles(user), (obstacles) =>
    obstacles.map((obstacle) => describeObstacle(title, user, obstacle)),
  );
  const table = { resource: extendBatchable(tableFile, { probe }) };
  const label = scriptPath(name);
  // The table never names a script that does not exist.
  const parts = isInline
    ? [table, { resource: absent(label), label }]
    : [{ resource: file(label, { ...rootFile, content: `${jobHeader}\n${command}\n` }), label }, table];
  const job = combineJob('cronJob', name, options, parts);
  const checked = extendBatchable(job, {
    async apply(host, state, prior) {
      await checkRunnable(host, options, daemonCheck);
      await job.apply(host, state, prior);
    },
  });
  // No probe follows for a job that a batch passes over.
  const hasNoObstacle = sh`[ -z "$({ ${printObstacles(user)}
} 2>/dev/null)" ]`;
  return withBatchChanges(checked, (write, states, prior) =>
    job.diff(states, prior).length > 0 ? write : { ...write, isAsProbed: allOf(write.isAsProbed, hasNoObstacle) },
  );
}

/**
 * Removes /etc/cron.d/NAME, its script, and Ansible's job of that name in root's crontab.
 * @example
 * ```ts
 * await ensure(cronJobAbsent('cleanup'));
 * ```
 */
export function cronJobAbsent(name: string): Combined {
  checkJobName('cronJobAbsent', name);
  const parts = [tablePath(name), scriptPath(name)].map((path) => ({ resource: absent(path), label: path }));
  return combineJob('cronJobAbsent', name, {}, parts);
}

const nicknames = ['@reboot', '@yearly', '@annually', '@monthly', '@weekly', '@daily', '@hourly'];

interface Field {
  readonly name: string;
  readonly min: number;
  readonly max: number;
  /** The names of the values from `min` on. */
  readonly names?: readonly string[];
}

const fields: readonly Field[] = [
  { name: 'minute', min: 0, max: 59 },
  { name: 'hour', min: 0, max: 23 },
  { name: 'day of month', min: 1, max: 31 },
  { name: 'month', min: 1, max: 12, names: 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ') },
  { name: 'day of week', min: 0, max: 7, names: 'sun mon tue wed thu fri sat'.split(' ') },
];

/**
 * Returns the schedule with single spaces. It accepts what both Debian's cron and cronie accept (crontab(5)), because
 * either skips an invalid line without telling anyone but the log. @throws BadInput
 */
function parseCronSchedule(title: string, schedule: string): string {
  const words = typeof schedule === 'string' ? schedule.trim().split(/\s+/) : [];
  const normalized = words.join(' ');
  if (nicknames.includes(normalized)) return normalized;
  if (words.length !== fields.length) {
    throw badInput(`${title}: ${JSON.stringify(schedule)} is not a cron schedule`, {
      fix: `write five fields, such as "30 2 * * mon-fri", or one of ${nicknames.join(', ')}`,
    });
  }
  for (const [i, field] of fields.entries()) {
    if (words[i]?.split(',').every((item) => isValidItem(item, field))) continue;
    throw badInput(`${title}: ${words[i]} is not a valid ${field.name} in "${normalized}"`, {
      fix: `use *, values from ${field.min} to ${field.max}, ascending ranges, and steps such as */2`,
    });
  }
  return normalized;
}

function isValidItem(item: string, { min, max, names = [] }: Field): boolean {
  const [all, from, to, step] = /^(?:\*|(\w+)(?:-(\w+))?)(?:\/(\d+))?$/.exec(item) ?? [];
  const toNumber = (word: string): number => {
    const index = names.indexOf(word.toLowerCase());
    return index === -1 ? Number(/^\d+$/.exec(word)?.[0]) : min + index;
  };
  if (all === undefined || (step !== undefined && !(Number(step) >= 1 && Number(step) <= max + 1))) return false;
  if (from === undefined) return true;
  if (to === undefined && step !== undefined) return false;
  return min <= toNumber(from) && toNumber(from) <= toNumber(to ?? from) && toNumber(to ?? from) <= max;
}
