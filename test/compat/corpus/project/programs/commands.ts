// Commands, waits and probes.

import { writeFileSync } from 'node:fs';
import * as k from 'konverge';
import { sh } from 'konverge';
import { ensures, type Programs } from '../program.ts';

const install = sh`printf '#!/bin/sh\n' >/srv/tool && chmod 755 /srv/tool`;
const saved = (value: unknown) => k.file('/srv/result.json', { content: JSON.stringify(value, undefined, 1) });

export const commands: Programs = {
  'command: runs only where unless fails': {
    files: { '/srv/done': '' },
    role: ensures(() =>
      ['done', "it's new"].map((name) =>
        k.command(name, { unless: sh`cd /srv; test -e ${name}`, run: sh`false; cd /srv; echo ran >>${name}` }),
      ),
    ),
  },
  'command: user, cwd, env and stdin': {
    role: ensures(() =>
      k.command('report', {
        user: 'app',
        cwd: '/srv/home/app',
        env: { WORDS: 'a "b" $c', TOKEN: k.secret('env-secret') },
        stdin: 'input\r\n',
        unless: sh`test -e report`,
        run: sh`{ id; umask; echo "$HOME $USER $PWD $WORDS $TOKEN $LC_ALL $LANG"; cat; } >report`,
      }),
    ),
  },
  'command: the default environment': {
    role: ensures(() =>
      k.command('report', {
        unless: sh`test -e /srv/report`,
        run: sh`{ umask; echo "$HOME $PWD $LC_ALL $LANG $DEBIAN_FRONTEND"; cat; } >/srv/report`,
      }),
    ),
  },
  'command: env sets the locale and PATH': {
    role: ensures(() =>
      k.command('report', {
        env: { LANG: 'C.UTF-8', PATH: '/srv/bin:/usr/bin:/bin' },
        unless: sh`test -e /srv/report`,
        run: sh`{ echo "$PATH"; printf é | wc -m; } >/srv/report`,
      }),
    ),
  },
  'command: a failure stops the role': {
    role: ensures(() => [
      k.file('/srv/before', { content: '' }),
      k.command('fails', { unless: sh`false`, run: sh`exit 7` }),
      k.file('/srv/after', { content: '' }),
    ]),
    failsWith: 'exit 7',
  },
  'command: unless still fails afterwards': {
    role: ensures(() => k.command('no effect', { unless: sh`false`, run: sh`echo ran >>/srv/log` })),
    failsWith: 'check still fails',
  },
  'command: unless runs the program that is not installed yet': {
    brokenIn: '2bd74bb0',
    role: ensures(() => k.command('tool', { unless: sh`/srv/tool --version`, run: install })),
  },
  'command: unless runs a program that is not executable yet': {
    brokenIn: '2bd74bb0',
    files: { '/srv/tool': '' },
    role: ensures(() => k.command('tool', { unless: sh`/srv/tool --version`, run: install })),
  },
  'command: unless leaves a background process': {
    brokenIn: '2bd74bb0',
    // The process ends once the command has run. If konverge waits for it first, it gives up and creates /srv/waited.
    role: ensures(() =>
      k.command('tool', {
        unless: sh`{ timeout 5 sh -c 'until [ -e /srv/tool ] || [ -e /srv/waited ]; do /bin/sleep 0.05; done' || touch /srv/waited; } &
test -e /srv/tool`,
        run: sh`${install}; /bin/sleep 0.5`,
      }),
    ),
  },
  'command: okCodes, retries and shell': {
    since: '2bd74bb0',
    role: ensures(() =>
      k.command('second try', {
        shell: 'bash',
        okCodes: [3],
        retries: 1,
        delay: 0,
        unless: sh`[[ -e /srv/tries ]]`,
        run: sh`echo try >>/srv/tries; exit $(($(wc -l </srv/tries) + 1))`,
      }),
    ),
  },
  'command: removal deletes a tree without following its links': {
    files: { '/srv/old/sub/file': '', '/srv/kept/file': '' },
    setup: 'ln -s /srv/kept /srv/old/link',
    role: ensures(() =>
      k.command('remove', { unless: sh`! test -e /srv/old`, run: k.lines(k.removal, sh`remove_tree /srv/old`) }),
    ),
  },
  'output: returns the exact text': {
    async role({ ensure }) {
      const [{ out }] = await ensure(
        k.output('text', { run: sh`printf ' a\r\n\nb \n'; echo noise >&2`, parse: String }),
      );
      await ensure(saved({ out }));
    },
  },
  'output: unless runs a missing program': {
    brokenIn: '2bd74bb0',
    role: ensures(() => k.output('tool', { unless: sh`/srv/tool`, run: install, parse: String })),
  },
  'waitFor and httpCheck: pass': {
    role: ensures(() => [
      k.command('install', { unless: sh`test -e /srv/tool`, run: install }),
      k.waitFor('tool', { until: sh`/srv/tool`, seconds: 30, fix: 'install it' }),
      k.httpCheck(`${process.env['FIXTURES_URL']}/health`, { contains: 'ok' }),
      k.httpCheck(`${process.env['FIXTURES_URL']}/missing`, { status: 404 }),
      k.file('/srv/after', { content: '' }),
    ]),
  },
  'waitFor: times out': {
    role: ensures(() => k.waitFor('never', { until: sh`/srv/missing`, seconds: 1, fix: 'install it' })),
    failsWith: 'timed out',
  },
  'precondition: refuses before the first change': {
    files: { '/srv/lock': '' },
    role: ensures(() => [
      k.file('/srv/before', { content: '' }),
      k.precondition('lock', 'free', {
        probe: k.stat('/srv/lock'),
        refuse: (found) => found && k.refused('it is locked', { fix: 'remove the lock' }),
      }),
    ]),
    failsWith: 'it is locked',
  },
  'locally: calls its function once': {
    role: ensures(() => k.locally('log', async () => writeFileSync('/srv/log', 'called\n', { flag: 'a' }))),
  },
  'probes: paths and accounts': {
    files: { '/srv/data/a.conf': 'é\r\n', '/srv/data/new\nline.conf': '', '/srv/data/sub/.hidden.conf': '' },
    setup: 'cd /srv/data; chown 4300:app a.conf; chmod 4640 a.conf; ln -s a.conf link; touch -h -d 2020-01-01 link sub',
    async role({ ensure, read }) {
      const found = {
        link: await read(k.stat('/srv/data/link')),
        followed: await read(k.stat('/srv/data/link', { follow: true })),
        missing: await read(k.stat('/srv/data/a.conf/below')),
        entries: await read(k.find('/srv/data', { name: '*.conf', depth: 2 })),
        content: await read(k.fileContent('/srv/data/a.conf')),
        user: await read(k.userInfo('app')),
        group: await read(k.groupInfo(4200)),
      };
      const content = (await read(k.secretFileContent('/srv/data/a.conf'))) ?? '';
      await ensure(saved(found), k.file('/srv/copy', { content, mode: 0o600 }));
    },
  },
  'probes: mounts and disks': {
    since: '2bd74bb0',
    async role({ ensure, read }) {
      const mounted = (await read(k.mounts())).filter(({ path }) => path === '/srv');
      // Other tests may attach loop devices.
      const disks = (await read(k.disks())).filter(({ path }) => !path.startsWith('/dev/loop'));
      await ensure(saved({ types: mounted.map(({ type }) => type), disks }));
    },
  },
};
