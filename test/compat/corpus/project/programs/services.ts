// Services, handlers and scheduled jobs. systemctl and cron are stubs.

import * as k from 'konverge';
import { sh } from 'konverge';
import { ensures, type Programs, unitIs } from '../program.ts';

const config = (content = 'new\n') => k.file('/srv/app.conf', { content });
const running = { files: { '/srv/app.conf': 'old\n' }, setup: unitIs('active') };
const handwritten = { '/etc/cron.d/job': '# nightly\nMAILTO=""\n0 2 * * *\troot  /srv/job' };
const job = () => k.cronJob('job', { schedule: '0  3 * * mon-fri', run: sh`/srv/job $(date +%F)` });

export const services: Programs = {
  'service: installs, enables and starts a unit': {
    files: { '/etc/systemd/system/app.service': '[Service]\r\nExecStart=/bin/old' },
    setup: unitIs('inactive', 'disabled'),
    role: ensures(() => {
      const units = [
        k.unit('app.service', { content: '[Service]\nExecStart=/bin/true\n' }),
        k.unit('app.service', { dropIn: '10-limits.conf', content: '[Service]\nLimitNOFILE=1024\n' }),
      ];
      return [units, k.service('app', { enabled: true, running: true, restartOn: units })];
    }),
  },
  'service: stops, disables and masks': {
    ...running,
    role: ensures(() => k.service('app.service', { enabled: false, running: false, masked: true })),
  },
  'service: restarts instead of reloading': {
    ...running,
    role: ensures(() => {
      const [main, site] = [config(), k.symlink('/srv/site', 'app.conf')];
      return [main, site, k.service('app', { restartOn: [main], reloadOn: [site] })];
    }),
  },
  'service: reloads after an edit': {
    ...running,
    role: ensures(() => {
      const line = k.line('/srv/app.conf', { line: 'more' });
      return [line, k.service('app', { running: true, reloadOn: [line] })];
    }),
  },
  'service: leaves a stopped unit alone': {
    setup: unitIs('inactive'),
    role: ensures(() => [config()].flatMap((file) => [file, k.service('app', { restartOn: [file] })])),
  },
  'service: after a new mode of its file': {
    ...running,
    setup: `chmod 600 /srv/app.conf\n${unitIs('active')}`,
    role: ensures(() => [config('old\n')].flatMap((file) => [file, k.service('app', { restartOn: [file] })])),
  },
  'service: after another program has rewritten its file': {
    ...running,
    setup: `touch /srv/app.conf\n${unitIs('active')}`,
    role: ensures(() => [config('old\n')].flatMap((file) => [file, k.service('app', { restartOn: [file] })])),
  },
  'service: after a manual edit of its file is reverted': {
    files: running.files,
    setup: unitIs('inactive'),
    previous: {
      role: ensures(() => [config()].map((file) => [file, k.service('app', { running: true, restartOn: [file] })])),
    },
    async role({ ensure }) {
      await ensure(
        k.command('edit', { unless: sh`test -e /srv/edited`, run: sh`echo edited | tee /srv/edited >/srv/app.conf` }),
      );
      const file = config();
      await ensure(file, k.service('app', { running: true, restartOn: [file] }));
    },
  },
  'service: a failed validation restores the files': {
    ...running,
    role: ensures(() => {
      const changed = [config(), k.file('/srv/new.conf', { content: '' })];
      return [changed, k.service('app', { reloadOn: changed, validate: sh`false` })];
    }),
    failsWith: 'rolled back',
  },
  'service: a unit that fails after its start': {
    setup: `touch "$MEMORY/dies"\n${unitIs('inactive')}`,
    role: ensures(() => k.service('app', { running: true })),
    failsWith: 'exited right after starting',
  },
  'onChange: runs only for a change': {
    files: { '/srv/app.conf': 'old\n', '/srv/same': 'same\n' },
    role: ensures(() =>
      [config(), k.file('/srv/same', { content: 'same\n' })].map((file) => [
        file,
        k.onChange(file.id, { of: [file], run: sh`echo ${file.id} >>/srv/handled` }),
      ]),
    ),
  },
  'timer: over handwritten units': {
    files: {
      '/etc/systemd/system/job.timer': '[Timer]\nOnCalendar=daily',
      '/etc/systemd/system/job.service': '# mine\n',
    },
    setup: unitIs('inactive', 'disabled'),
    role: ensures(() =>
      k.timer('job', {
        onCalendar: 'Mon..Fri 02:30',
        user: 'app',
        env: { A: '"50%"' },
        run: sh`echo "$A" $(date +%F)`,
      }),
    ),
  },
  'timerAbsent: handwritten units': {
    files: {
      '/etc/systemd/system/job.timer': '[Timer]\nOnCalendar=daily',
      '/etc/systemd/system/job.service': '# mine\n',
    },
    role: ensures(() => k.timerAbsent('job')),
  },
  'cronJob: a line, and a script': {
    role: ensures(() => [
      job(),
      k.cronJob('long', { schedule: '@daily', user: 'app', mailTo: '', env: { A: 'b c' }, run: sh`printf 'a\n'` }),
    ]),
  },
  'cronJob: over a handwritten file': { brokenIn: '2bd74bb0', files: handwritten, role: ensures(job) },
  'cronJobAbsent: a handwritten file': {
    brokenIn: '2bd74bb0',
    files: handwritten,
    role: ensures(() => k.cronJobAbsent('job')),
  },
  'cronJobAbsent: a job that konverge wrote': {
    previous: { role: ensures(job) },
    role: ensures(() => k.cronJobAbsent('job')),
  },
};
