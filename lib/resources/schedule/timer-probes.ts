// What the probe of `timer` asks beside the states of its units. Many timers start each program once.

import { batchable } from '../../script/batch.ts';
import { type Script, sh } from '../../script/sh.ts';
import { unitDir } from '../services/unit-name.ts';

const nothing = Buffer.alloc(0);

const analyzeCalendars = (calendars: readonly string[]): Script =>
  sh`systemd-analyze calendar -- ${calendars} >/dev/null 2>&1`;

/** Prints `calendar` if systemd does not accept it. A batch with such a calendar fails. */
export const checkCalendar = batchable<{ readonly onCalendar: string }>(
  ({ onCalendar }) => sh`${analyzeCalendars([onCalendar])} || echo calendar`,
  (queries) => ({
    script: analyzeCalendars(queries.map(({ onCalendar }) => onCalendar)),
    answers: () => queries.map(() => nothing),
  }),
);

interface Job {
  readonly name: string;
}

export const failedFinding = 'ActiveState=failed';

/** Prints `failedFinding` if the job's last run has failed. `is-failed` prints a line for each unit, and reads only that. */
export const printFailure = batchable<Job>(
  ({ name }) => sh`systemctl show -p ActiveState -- ${`${name}.service`} | grep -x ${failedFinding} || :`,
  (jobs) => ({
    script: sh`systemctl is-failed -- ${jobs.map(({ name }) => `${name}.service`)} || :`,
    answers(out) {
      const states = out.toString().trimEnd().split('\n');
      if (states.length !== jobs.length) return undefined;
      return states.map((state) => (state === 'failed' ? Buffer.from(`${failedFinding}\n`) : nothing));
    },
  }),
);

const dropInDirs = ({ name }: Job): readonly string[] => [`${unitDir}/${name}.timer.d`, `${unitDir}/${name}.service.d`];

const findOverrides = (jobs: readonly Job[]): Script =>
  sh`for dir in ${jobs.flatMap(dropInDirs)}; do
  [ ! -d "$dir" ] || grep -slE '^[[:space:]]*(On[A-Za-z]*Sec|OnCalendar|ExecStart)[[:space:]]*=[[:space:]]*$' "$dir"/*.conf || :
done`;

/** Prints the drop-ins that discard the schedule or the command, as those of `systemctl edit` do. */
export const printOverrides = batchable<Job>(
  (job) => findOverrides([job]),
  (jobs) => ({
    script: findOverrides(jobs),
    answers(out) {
      const rows = out.toString().split(/(?<=\n)/);
      const rowsIn = (dir: string): readonly string[] => rows.filter((row) => row.startsWith(`${dir}/`));
      return jobs.map((job) => Buffer.from(dropInDirs(job).flatMap(rowsIn).join('')));
    },
  }),
);
