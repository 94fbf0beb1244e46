/* evidence
needs: no lab
covers: [lib/resources/files]
proves:
  File resources, compared with Ansible's modules: hosts without a cluster
*/

import { execFileSync, execSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { AnyResource } from '../../lib/resources/contract.ts';
import { ini, iniSectionAbsent, line, tree, unarchive } from '../../lib/resources/files/index.ts';
import { installAnsibleWithCollections } from '../support/ansible.ts';
import { type Layout, makeTree, modeAndOwner, readTree } from '../support/file-trees.ts';
import { converge } from '../support/resource-harness.ts';
import { sandbox } from '../support/sandbox.ts';

// Runs the same cases through Ansible's modules and ours, and compares the files.
// Each difference is listed in docs/reference/file-resources.md.

const ansibleFolder = installAnsibleWithCollections();
const work = mkdtempSync(join(tmpdir(), 'konverge-test-'));
const source = `${work}/source`;
const app: Layout = { 'bin/app': '#!/bin/sh', 'share/a b': 'text', '.hidden': '', empty: '/' };

interface Case {
  readonly title: string;
  readonly before: Layout;
  /** The module and its arguments for the directory `dest`. */
  readonly task: (dest: string) => Readonly<Record<string, object>>;
  readonly resource: (dest: string) => AnyResource;
  /** The paths that differ, with Ansible's result and ours. */
  readonly differences?: Readonly<Record<string, readonly [string | undefined, string | undefined]>>;
}

const copy = (src: string, args: object) => (dest: string) => ({ copy: { src: `${source}/${src}/`, dest, ...args } });
const unpack =
  (src: string, args: object = {}) =>
  (dest: string) => ({ unarchive: { src: `${source}/${src}`, dest, ...args } });
const iniFile = (args: object) => (dest: string) => ({
  'community.general.ini_file': { path: `${dest}/f`, section: 's', ...args },
});
const setKey = iniFile({ option: 'k', value: '1' });
const setKeyOurs = (dest: string): AnyResource => ini(`${dest}/f`, { section: 's', values: { k: 1 }, create: true });
const rootFile = (content: string): string => `644 0:0 ${content}`;

const cases: readonly Case[] = [
  ...(['first', 'last'] as const).map(
    (replace): Case => ({
      title: `line: the ${replace} of several matches`,
      before: { f: 'ssl = off\nssl_key_file = a\n#ssl_ciphers = b\nport = 1\n' },
      task: (dest) => ({
        lineinfile: { path: `${dest}/f`, regexp: '^#?ssl.+$', line: 'ssl = on', firstmatch: replace === 'first' },
      }),
      resource: (dest) => line(`${dest}/f`, { match: /^#?ssl.+$/, line: 'ssl = on', replace }),
    }),
  ),
  {
    title: 'tree: new, changed and foreign files',
    before: { 'share/a b': 'old', foreign: 'stays' },
    task: copy('app', { mode: 'preserve' }),
    resource: (dest) => tree(dest, { from: `${source}/app` }),
  },
  {
    title: 'tree: owner and modes',
    before: {},
    task: copy('plain', { owner: 'daemon', group: 'daemon', mode: '0640', directory_mode: '0750' }),
    resource: (dest) => tree(dest, { from: `${source}/plain`, owner: 'daemon', group: 'daemon', mode: 0o640 }),
  },
  {
    title: 'tree: symlinks that are followed',
    before: {},
    task: copy('links', { local_follow: true }),
    resource: (dest) => tree(dest, { from: `${source}/links`, links: 'follow' }),
  },
  {
    title: 'tree: by default, symlinks are kept',
    before: {},
    task: copy('links', {}),
    resource: (dest) => tree(dest, { from: `${source}/links` }),
    differences: { link: [rootFile('x'), '777 0:0 -> f'] },
  },
  ...['app.tar.gz', 'app.tar.xz', 'app.zip'].map(
    (name): Case => ({
      title: `unarchive: ${name} over other files`,
      before: { 'app/bin/app': 'old', 'app/foreign': 'stays' },
      task: unpack(name),
      resource: (dest) => unarchive(dest, { from: `${source}/${name}` }),
    }),
  ),
  {
    title: 'unarchive: from the host, with strip and an owner',
    before: {},
    task: unpack('app.tar.gz', {
      remote_src: true,
      extra_opts: ['--strip-components=1'],
      owner: 'daemon',
      group: 'daemon',
    }),
    resource: (dest) => unarchive(dest, { onHost: `${source}/app.tar.gz`, strip: 1, owner: 'daemon', group: 'daemon' }),
  },
  {
    title: "unarchive: the archive's owners and setuid bits are ignored",
    before: {},
    task: unpack('setuid.tar'),
    resource: (dest) => unarchive(dest, { from: `${source}/setuid.tar` }),
    differences: { f: ['4777 77:77 x', '755 0:0 x'] },
  },
  ...['[s]\nk = 0\nz = 0\n', '[s]\nz = 0\n\n# o\n[o]\nk = 0\n', '[s]\nk = 0\nk = 2\n', '[s]\nk = 1\n'].map(
    (f): Case => ({
      title: `ini: a key in ${JSON.stringify(f)}`,
      before: { f },
      task: setKey,
      resource: setKeyOurs,
    }),
  ),
  {
    title: 'ini: several values',
    before: { f: '[s]\nk = a\n' },
    task: iniFile({ option: 'k', values: ['a', 'b'] }),
    resource: (dest) => ini(`${dest}/f`, { section: 's', values: { k: ['a', 'b'] } }),
  },
  {
    title: 'ini: removing a key',
    before: { f: '[s]\nk = 0\nz = 0\n' },
    task: iniFile({ option: 'k', state: 'absent' }),
    resource: (dest) => ini(`${dest}/f`, { section: 's', values: { k: null } }),
  },
  {
    title: 'ini: removing a section',
    before: { f: '[s]\nk = 0\n[o]\nk = 0\n' },
    task: iniFile({ state: 'absent' }),
    resource: (dest) => iniSectionAbsent(`${dest}/f`, 's'),
  },
  ...[
    ['[s]\n#k = 0\n', '[s]\nk = 1\n', '[s]\nk = 1\n#k = 0\n'],
    ['[s]\nk=0\n', '[s]\nk = 1\n', '[s]\nk=1\n'],
    ['[o]\n', '[o]\n[s]\nk = 1\n', '[o]\n\n[s]\nk = 1\n'],
  ].map(
    ([f = '', theirs = '', ours = '']): Case => ({
      title: `ini: comments and spacing in ${JSON.stringify(f)}`,
      before: { f },
      task: setKey,
      resource: setKeyOurs,
      differences: { f: [rootFile(theirs), rootFile(ours)] },
    }),
  ),
];

/** Returns the mode, owner and content of everything in `dir`. */
function describeFiles(dir: string): Readonly<Record<string, string>> {
  const contents = readTree(dir);
  const paths = readdirSync(dir, { recursive: true, encoding: 'utf8' });
  return Object.fromEntries(paths.map((path) => [path, `${modeAndOwner(dir, path)} ${contents[path] ?? '/'}`]));
}

afterAll(() => rmSync(work, { recursive: true }));

describe('compared with Ansible', () => {
  beforeAll(() => {
    makeTree(`${source}/app`, app);
    makeTree(source, { 'plain/d/f': 'x', 'links/f': 'x', 'links/link': '-> f', f: 'x' });
    chmodSync(`${source}/f`, 0o4777);
    execSync(
      'tar -czf app.tar.gz app; tar -cJf app.tar.xz app; zip -qr app.zip app; tar --owner=77 --group=77 -cf setuid.tar f',
      { cwd: source },
    );
    const tasks = cases.map(({ before, task }, i) => task(makeTree(`${work}/ansible/${i}`, before)));
    const vars = { ansible_python_interpreter: '{{ ansible_playbook_python }}' };
    writeFileSync(
      `${work}/play.json`,
      JSON.stringify([{ hosts: 'localhost', connection: 'local', gather_facts: false, vars, tasks }]),
    );
    const env = {
      ...process.env,
      HOME: work,
      ANSIBLE_REMOTE_TMP: `${work}/tmp`,
      ANSIBLE_PIPELINING: '1',
      LC_ALL: 'C.UTF-8',
    };
    execFileSync(join(ansibleFolder, 'ansible-playbook'), ['-i', 'localhost,', `${work}/play.json`], {
      env,
      stdio: ['ignore', 'inherit', 'inherit'],
    });
  });

  test.each(cases.map((item, i) => ({ ...item, i })))('$title', async ({ i, before, resource, differences = {} }) => {
    const dest = makeTree(`${work}/konverge/${i}`, before);
    await converge('dash', resource(dest), (await sandbox()).environment);
    const [theirs, ours] = [describeFiles(`${work}/ansible/${i}`), describeFiles(dest)];
    const differing = Object.keys({ ...theirs, ...ours }).filter((path) => theirs[path] !== ours[path]);
    expect(Object.fromEntries(differing.map((path) => [path, [theirs[path], ours[path]]]))).toEqual(differences);
  });
});
