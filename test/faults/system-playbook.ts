// The playbook of system-resources.lab.test.ts. KONVERGE_TEST_STEP selects its tasks.

import { readFileSync } from 'node:fs';
import {
  absent,
  authorizedKeys,
  command,
  cronJob,
  cronJobAbsent,
  file,
  git,
  group,
  groupAbsent,
  httpCheck,
  main,
  mount,
  mountAbsent,
  onChange,
  play,
  playbook,
  reboot,
  secret,
  sh,
  tasks,
  timer,
  timerAbsent,
  user,
  userAbsent,
  waitFor,
} from 'konverge';
import { keyPath, users } from '../lab/layout.ts';
import type { inventory } from '../lab/variants/plain.ts';
import { publicKey } from '../support/public-key.ts';

const create = tasks('create', async ({ ensure, read, facts }) => {
  const isDebian = facts.os.family === 'debian';
  const options = { uid: 4100, group: 'k-team', groups: [isDebian ? 'sudo' : 'wheel'], shell: '/bin/bash' };
  const ada = user('k-ada', { ...options, password: secret('lab password of ada') });
  await ensure(group('k-team', { gid: 4100 }), ada);
  const { home } = await read(ada.account);
  const checkout = git(`${home}/app`, { repo: '/srv/k-origin', user: 'k-ada' });
  await ensure(
    authorizedKeys('k-ada', [readFileSync(`${keyPath}.pub`, 'utf8'), publicKey('a')], { exclusive: true }),
    command('token', {
      user: 'k-ada',
      cwd: home,
      env: { TOKEN: secret('lab token') },
      run: sh`printenv TOKEN >token`,
      unless: sh`test -s token`,
    }),
    mount('/srv/k-data', { source: 'tmpfs', type: 'tmpfs', options: ['size=1m', 'noexec'] }),
    checkout,
    onChange('build', { of: [checkout], user: 'k-ada', cwd: home, run: sh`echo built >>builds` }),
    timer('k-timer', { every: 3600, user: 'k-ada', cwd: home, run: sh`printf '%s\n' "100% $USER" >timer` }),
    cronJob('k-inline', { schedule: '* * * * *', user: 'k-ada', run: sh`echo "100% $LOGNAME" >cron-inline` }),
    cronJob('k-script', { schedule: '* * * * *', user: 'k-ada', run: sh`printf '%s\n' 'a\\b' >cron-script` }),
    httpCheck('http://mirror/', { status: [200, 403, 404], seconds: 5 }),
  );
});

const restart = tasks('reboot', async ({ ensure }) => {
  const conf = file('/etc/k-boot.conf', { content: 'read at boot\n' });
  await ensure(conf, reboot({ on: [conf], seconds: 300 }));
  // The lock is held again.
  await ensure(waitFor('the lock', { until: sh`! flock -n /run/konverge.lock true`, seconds: 0, fix: '' }));
});

const lockOut = tasks('lock-out', async ({ ensure }) => {
  await ensure(authorizedKeys(users.sudoer, [publicKey('a')], { exclusive: true }));
});

const remove = tasks('remove', async ({ ensure }) => {
  await ensure(
    timerAbsent('k-timer'),
    ['k-inline', 'k-script'].map(cronJobAbsent),
    mountAbsent('/srv/k-data'),
    absent('/etc/k-boot.conf'),
    userAbsent('k-ada', { removeHome: true }),
    groupAbsent('k-team'),
  );
});

// A run selects one of these with --tags.
const steps = [create, restart, lockOut, remove];

await main(
  import.meta,
  playbook<typeof inventory>('system', ({ all }) => [play('System resources', all, steps)]),
);
