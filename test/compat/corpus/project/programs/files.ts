// Whole files, directories, links and archives.

import * as k from 'konverge';
import { sh } from 'konverge';
import { ensures, latin1, type Programs, served } from '../program.ts';

const site = {
  '/srv/role/files/site/index.html': '<p>new</p>\r\n',
  '/srv/role/files/site/bin/run': '#!/bin/sh\n',
  '/srv/role/files/site/with space/é.txt': '',
  '/srv/role/files/site/debug.log': 'source\n',
  '/srv/www/index.html': 'old\n',
  '/srv/www/stale/page.html': 'stale\n',
  '/srv/www/access.log': 'kept\n',
};
const siteSetup = 'cd /srv/role/files/site; chmod 700 bin/run; ln -s index.html home; chmod 2770 /srv/www';

/** Converts a value as a template string does. */

export const files: Programs = {
  'file: new, with missing parents, binary and secret content': {
    role: ensures(() => [
      k.file('/srv/a/b/text', { content: 'no final newline' }),
      k.file("/srv/it's $a `name`", { content: '' }),
      k.file('/srv/binary', { content: Buffer.from([0, 255, 13, 10]), mode: 0o4755, owner: 'app', group: '4300' }),
      k.file('/srv/secret', { content: k.secret('file-secret\n'), mode: 0o600 }),
    ]),
  },
  'file: replaces odd modes, another owner, a symlink and a hard link': {
    files: { '/srv/mode': 'same\n', '/srv/owner': 'old\r\n', '/srv/target': 'target\n' },
    setup: 'cd /srv; chmod 6711 mode; chown app:app owner; ln -s target symlink; ln target hard',
    role: ensures(() =>
      ['mode', 'owner', 'symlink', 'hard'].map((name) => k.file(`/srv/${name}`, { content: 'same\n' })),
    ),
  },
  'file: from, backup and validate': {
    files: { '/srv/role/files/app.conf': latin1('# caf\xe9\r\nnew'), '/srv/app.conf': 'old\n' },
    role: ensures(() =>
      k.file('/srv/app.conf', { from: 'app.conf', backup: true, validate: (path) => sh`grep -q new ${path}` }),
    ),
  },
  'file: a failed validation keeps the file': {
    files: { '/srv/app.conf': 'old\n' },
    role: ensures(() => k.file('/srv/app.conf', { content: 'new\n', validate: () => sh`false` })),
    failsWith: 'validation failed',
  },
  'file: a directory is in the way': {
    files: { '/srv/app/data': 'data\n' },
    role: ensures(() => k.file('/srv/app', { content: '' })),
    failsWith: 'not a regular file',
  },
  'file: through a symlink of root and a setgid directory': {
    setup: 'mkdir /srv/disk; chgrp app /srv/disk; chmod 2755 /srv/disk; ln -s disk /srv/data',
    role: ensures(() => [k.file('/srv/data/sub/file', { content: 'x\n' }), k.directory('/srv/data/folder')]),
  },
  'file: replace false keeps the content': {
    since: '2bd74bb0',
    files: { '/srv/edited': 'edited\n' },
    role: ensures(() =>
      ['edited', 'new'].map((name) => k.file(`/srv/${name}`, { content: 'x\n', mode: 0o640, replace: false })),
    ),
  },
  'file: a JSON dump of vars with a secret': {
    brokenIn: '2bd74bb0',
    role: ensures(() =>
      k.file('/srv/vars.json', { content: JSON.stringify({ port: 80, password: k.secret('dumped') }) }),
    ),
  },
  'file: --check changes nothing': {
    files: { '/srv/app.conf': 'old\n' },
    flags: ['--check', '--diff'],
    role: ensures(() => [k.file('/srv/app.conf', { content: 'new\n' }), k.directory('/srv/new')]),
    changesNothing: true,
  },
  'template: includes, markup and a secret': {
    files: {
      '/srv/role/templates/main.ejs':
        "<% for (const n of names) { -%>\n\tname <%= n %>\n<% } -%>\n<%- include('end.ejs') %>",
      '/srv/role/templates/end.ejs': '# café',
      '/srv/role/templates/login.ejs': 'password=<%= password %>\n',
    },
    role: ({ ensure, template, secretTemplate }) =>
      ensure(
        k.file('/srv/main', { content: template('main.ejs', { names: ['<a>', '"&"'] }) }),
        k.file('/srv/login', { content: secretTemplate('login.ejs', { password: k.secret('p&"w') }), mode: 0o600 }),
      ),
  },
  'template: CRLF and a byte order mark': {
    files: { '/srv/role/templates/windows.ejs': '\ufeff#!/bin/sh\r\necho <%= word %>\r\n' },
    role: ({ ensure, template }) => ensure(k.file('/srv/script', { content: template('windows.ejs', { word: 'x' }) })),
  },
  'template: a comment in Latin-1': {
    brokenIn: '2bd74bb0',
    files: { '/srv/role/templates/latin1.ejs': latin1('# Gr\xfc\xdfe\nport <%= port %>\n') },
    role: ({ ensure, template }) => ensure(k.file('/srv/app.conf', { content: template('latin1.ejs', { port: 80 }) })),
  },
  'directory, symlink and absent: over what exists': {
    files: { '/srv/data/kept': '', '/srv/current': 'a file\n', '/srv/old/deep/file': '', '/srv/target/kept': '' },
    setup: 'cd /srv; chmod 3777 data; ln -s missing dangling; ln -s target link; ln -s target moved; mkdir empty',
    role: ensures(() => [
      k.directory('/srv/data', { mode: 0o750, owner: 'app', group: 'app' }),
      k.directory('/srv/a/b/c'),
      k.symlink('/srv/current', 'releases/2'),
      k.symlink('/srv/moved', '/srv/data'),
      k.absent('/srv/old', { recursive: true }),
      ['dangling', 'link', 'empty', 'missing'].map((name) => k.absent(`/srv/${name}`)),
    ]),
  },
  'absent: a directory that is not empty': {
    files: { '/srv/data/kept': '' },
    role: ensures(() => k.absent('/srv/data')),
    failsWith: 'cannot remove directory',
  },
  'attributes: exact, recursive and cleared modes': {
    files: { '/srv/one': '', '/srv/tree/sub/file': '', '/srv/tree/run': '', '/srv/open/file': '' },
    setup: 'cd /srv; chmod 4755 one; chmod 777 tree/run; chmod -R 777 open; ln -s /srv/one tree/link',
    role: ensures(() => [
      k.attributes('/srv/one', { owner: 'app' }),
      k.attributes('/srv/tree', { mode: 0o640, group: 'app', recursive: true }),
      k.attributes('/srv/open', { clearMode: 0o022, recursive: true }),
      k.attributes('/srv/missing', { mode: 0o600, ifExists: true }),
    ]),
  },
  'tree: keeps other files': {
    files: site,
    setup: siteSetup,
    role: ensures(() => k.tree('/srv/www', { from: 'site' })),
  },
  'tree: prunes, excludes and follows links': {
    files: site,
    setup: siteSetup,
    role: ensures(() =>
      k.tree('/srv/www', { from: 'site', prune: true, exclude: ['*.log'], links: 'follow', mode: 0o640, owner: 'app' }),
    ),
  },
  'download and archive: over other versions': {
    files: { '/srv/tool.tgz': 'truncated', '/srv/bin/tool': 'old\n', '/srv/bin/other': 'kept\n' },
    setup: 'chown app:app /srv/tool.tgz',
    role: ensures(() => [
      k.download('/srv/tool.tgz', { ...served('tool.tar.gz'), mode: 0o600 }),
      k.archive('/srv/bin', { name: 'tool', ...served('tool.tar.gz'), strip: 1, members: { 'bin/tool': 'tool' } }),
    ]),
  },
  'download: the right content with another owner and mode': {
    setup: 'install -o app -g app -m 700 /srv/fixtures/tool.zip /srv/tool.zip',
    role: ensures(() => k.download('/srv/tool.zip', served('tool.zip'))),
  },
  'download: another checksum': {
    files: { '/srv/tool.zip': 'old\n' },
    role: ensures(() => k.download('/srv/tool.zip', { ...served('tool.zip'), sha256: 'a'.repeat(64) })),
    failsWith: 'no source provided the expected file',
  },
  'unarchive: tar and zip from each kind of source': {
    files: { '/srv/url/bin/tool': 'old\n', '/srv/url/local.conf': 'kept\n' },
    role: ensures(() => [
      k.unarchive('/srv/url', { ...served('tool.tar.gz'), strip: 1 }),
      k.unarchive('/srv/from', { from: '/srv/fixtures/tool.zip', owner: 'app', group: 'app' }),
      k.unarchive('/srv/on-host', { onHost: '/srv/fixtures/tool.tar.gz', creates: 'tool-1.0/bin/tool' }),
    ]),
  },
  'fetch: into a folder and over a copy': {
    files: { '/srv/report': latin1('\xff\r\n'), '/srv/copy': 'stale\n' },
    role: ({ ensure, host }) =>
      ensure(
        k.fetch('/srv/report', { into: '/srv/fetched', host }),
        k.fetch('/srv/group_vars/all.yaml', { to: '/srv/copy', mode: 0o640 }),
        k.fetch('/srv/missing', { to: '/srv/none', ifExists: true }),
      ),
  },
};
