// Users, groups and keys, with the real shadow tools.

import * as k from 'konverge';
import { ensures, type Programs } from '../program.ts';

const field = (bytes: Buffer): Buffer => Buffer.concat([Buffer.from([0, 0, 0, bytes.length]), bytes]);
const key = (seed: string): string =>
  `ssh-ed25519 ${Buffer.concat([Buffer.from('ssh-ed25519'), Buffer.alloc(32, seed)].map(field)).toString('base64')}`;

const untidyKeys = {
  files: {
    '/srv/home/app/.ssh/authorized_keys': `# team\r\n${key('a')} first\r\n\n  no-pty ${key('b')}\n${key('a')} again\nnot a key\n${key('c')}`,
  },
  setup: 'chown -R app:app /srv/home/app; chmod 775 /srv/home/app/.ssh',
};

export const accounts: Programs = {
  'user and group: new accounts': {
    role: ensures(() => [
      k.group('staff2', { gid: 4301 }),
      k.group('daemons', { system: true }),
      k.user('deploy', {
        uid: 4302,
        groups: ['staff2'],
        shell: '/bin/bash',
        comment: 'Deploy é',
        passwordHash: '$6$salt$hash',
      }),
      k.user('worker', { system: true, home: '/srv/worker', group: 'daemons', locked: true }),
    ]),
  },
  'user and group: existing accounts': {
    files: { '/srv/home/app/data': 'data\n' },
    setup: 'chown app /srv/home/app/data; groupadd -g 4301 old; groupadd -g 4302 new; usermod -aG old app',
    role: ensures(() => [
      k.group('new', { gid: 4303 }),
      k.user('app', { uid: 4210, groups: ['new'], exactGroups: true, home: '/srv/app', moveHome: true }),
    ]),
  },
  'userAbsent and groupAbsent: with and without the home': {
    // Programs that run at the same time have processes of app, which would stop its removal.
    setup: 'useradd -u 4301 -m other; groupadd -g 4302 team; useradd -u 4303 -m -G team former',
    role: ensures(() => [
      k.groupAbsent('team'),
      k.userAbsent('former', { removeHome: true }),
      k.userAbsent('other'),
      k.userAbsent('missing'),
    ]),
  },
  'authorizedKeys: a new file': { role: ensures(() => k.authorizedKeys('app', [`${key('a')} laptop\n`])) },
  'authorizedKeys: adds to an untidy file': {
    ...untidyKeys,
    role: ensures(() => k.authorizedKeys('app', [`${key('a')} renamed`, key('b'), `from="127.0.0.1" ${key('d')}`])),
  },
  'authorizedKeys: exclusive in an untidy file': {
    ...untidyKeys,
    role: ensures(() => k.authorizedKeys('app', [key('c')], { exclusive: true })),
  },
  'authorizedKeysAbsent: in an untidy file': {
    ...untidyKeys,
    role: ensures(() => k.authorizedKeysAbsent('app', [key('a'), key('c')])),
  },
};
