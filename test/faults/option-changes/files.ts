import * as k from '../../../lib/index.ts';
import { checksumOf, downloadUrl, fixture } from './fixtures.ts';
import { type Difference, documented, isIdentity, type Walks, withoutEffect } from './walk.ts';

const { sh } = k;
const path = '/srv/app.conf';
const dir = '/srv/app';
const write = (text: string) => sh`printf %s ${text} >${path}`;

const ownership = { mode: { to: 0o750 }, owner: { to: 'daemon' }, group: { to: 'daemon' } };
const validate = withoutEffect((candidate) => sh`test -e ${candidate}`);
const unnamedStays = documented(/: \d+ \d+:\d+$/, 'a mode or an owner that is not named stays as it is');
/** For a resource whose base names none of them. */
const keptOwnership = {
  mode: { to: 0o750, back: unnamedStays },
  owner: { to: 'daemon', back: unnamedStays },
  group: { to: 'daemon', back: unnamedStays },
};
const otherLinesStay = documented(/app\.conf/, 'an edit preserves all lines that it does not name');
const editOptions = { create: withoutEffect(true), mode: { to: 0o600, back: unnamedStays }, validate };

/** `sha256` is the name of the fixture that has the checksum. */
const withSource = ({ urls, sha256, ...options }) => ({
  ...options,
  ...(urls && { urls: urls.map(downloadUrl), sha256: sha256 && checksumOf(sha256) }),
});
const firstVersion = { urls: ['v1.tar'], sha256: 'v1.tar' };
const newVersion = { to: 'v2.tar', and: { urls: ['v2.tar'] } };
const urls = [
  withoutEffect(['mirror.tar']),
  { to: ['v2.tar'], failsNewHost: /no source provided/, forward: { error: /no source provided/ } },
];

const unprunedStays = documented(
  /^\+ \/srv\/app\//,
  'only `prune` removes what the source lacks, and not what is excluded',
);

const keys = (resource, text: string, afterMap?: Difference) => ({
  prepare: write(text),
  base: { values: { a: 1 } },
  declare: (options) => resource(path, options),
  options: {
    ...editOptions,
    values: [
      { to: { a: 'text' } },
      { to: { a: { b: [1] } }, forward: { error: /cannot be set/ }, back: afterMap },
      { to: { a: null } },
      { to: { a: 1, b: 2 }, back: otherLinesStay },
    ],
  },
});

export const fileWalks: Walks = {
  absent: {
    prepare: sh`mkdir ${dir}`,
    declare: (options) => k.absent(dir, options),
    options: { recursive: withoutEffect(true) },
  },
  archive: {
    base: { ...firstVersion, name: 'tool', strip: 1, members: { tool: 'tool' } },
    declare: (options) => k.archive(dir, withSource(options)),
    options: {
      members: [
        { to: { 'bin/other': 'tool' } },
        { to: { tool: 'renamed' }, both: { note: /undeclared.*\/srv\/app\// } },
      ],
      mode: { to: 0o700 },
      name: withoutEffect('other'),
      sha256: newVersion,
      strip: { to: 2 },
      urls,
    },
  },
  attributes: {
    prepare: sh`mkdir -p ${dir}/sub; touch ${dir}/file`,
    base: { mode: 0o750, owner: 'bin', group: 'bin' },
    declare: (options) => k.attributes(dir, options),
    options: {
      ...ownership,
      mode: { to: 0o700 },
      clearMode: { with: { mode: undefined, clearMode: 0o001 }, to: 0o005, back: unnamedStays },
      directoryMode: { with: { recursive: true }, to: 0o700 },
      ifExists: withoutEffect(true),
      recursive: { to: true, back: unnamedStays },
    },
  },
  block: {
    prepare: write('first\nlast\n'),
    base: { name: 'demo', content: 'one' },
    declare: (options) => k.block(path, options),
    options: {
      ...editOptions,
      above: { to: (line) => line === 'last', back: otherLinesStay },
      content: { to: 'two\nthree' },
      marker: { to: '; {mark} demo', back: { note: /undeclared/ } },
      name: { to: 'other', both: { note: /undeclared/ } },
    },
  },
  blockAbsent: {
    prepare: write('# BEGIN demo (konverge)\none\n# END demo (konverge)\n; BEGIN\ntwo\n; END\n'),
    declare: (options) => k.blockAbsent(path, 'demo', options),
    options: {
      '(1)': isIdentity,
      marker: { to: '; {mark}', back: documented(/app\.conf/, 'a removal is not undone') },
      validate,
    },
  },
  directory: { declare: (options) => k.directory(dir, options), options: keptOwnership },
  download: {
    base: firstVersion,
    declare: (options) => k.download(path, withSource(options)),
    options: {
      ...keptOwnership,
      headers: withoutEffect({ Token: 'a' }),
      sha256: [newVersion, withoutEffect(false)],
      urls: [...urls, { with: { sha256: false }, to: ['v2.tar'] }],
    },
  },
  edit: {
    prepare: write('port 1\n'),
    base: { name: 'port', each: (line) => line.replace(/\d+/, '2') },
    declare: (options) => k.edit(path, options),
    options: { each: { to: (line) => line.replace(/\d+/, '3') }, name: withoutEffect('other'), validate },
  },
  envFile: {
    base: { reader: 'systemd', '(1)': { A: 'a b', B: 1 } },
    declare: ({ '(1)': variables, ...options }) => k.envFile(path, variables, options),
    options: {
      ...keptOwnership,
      // It loses the bits that the private default lacks.
      mode: { to: 0o640 },
      '(1)': [{ to: { A: 'c' } }, { to: { A: k.secret('a secret') } }],
      reader: { to: 'shell' },
    },
  },
  file: {
    base: { content: 'one\n' },
    declare: (options) => k.file(path, options),
    options: {
      ...keptOwnership,
      backup: withoutEffect(true),
      content: [{ to: 'two\n' }, { with: { mode: 0o600 }, to: k.secret('a secret text') }],
      from: { to: fixture('v1/tool'), and: { content: undefined } },
      replace: withoutEffect(false),
      validate,
    },
  },
  ini: {
    prepare: write('a = 0\n\n[main]\na = 0\n'),
    base: { section: 'main', values: { a: 1 } },
    declare: (options) => k.ini(path, options),
    options: {
      ...editOptions,
      bareKeys: { to: ['flag'], back: otherLinesStay },
      continuation: withoutEffect('indent'),
      section: isIdentity,
      separator: {
        with: { values: { b: 1 } },
        to: '=',
        both: documented(/app\.conf/, 'an existing line keeps its spacing'),
      },
      values: [
        { to: { a: 2 } },
        { to: { a: [1, 2] }, back: { error: /ini-repeated-key/ } },
        { with: { values: { a: [1] } }, to: { a: [1, 2] } },
        { to: { a: null } },
        { to: { a: 1, b: 2 }, back: otherLinesStay },
      ],
    },
  },
  iniSectionAbsent: {
    prepare: write('[main]\na = 0\n'),
    declare: (options) => k.iniSectionAbsent(path, 'main', options),
    options: { '(1)': isIdentity, continuation: withoutEffect('indent'), validate },
  },
  jsonKeys: keys(k.jsonKeys, '{\n  "z": 0\n}\n'),
  line: {
    prepare: write('first\nport 0\nlast\n'),
    base: { line: 'port 1', match: /^port / },
    declare: (options) => k.line(path, options),
    options: {
      ...editOptions,
      after: {
        with: { line: 'new', match: undefined },
        to: /^first/,
        both: documented(/app\.conf: \w{64}/, '`after` places only a new line'),
      },
      before: { with: { line: 'new', match: undefined }, to: /^last/, both: otherLinesStay },
      line: [{ to: 'port 2' }, { with: { match: undefined }, to: 'port 2', both: otherLinesStay }],
      match: { to: undefined, forward: otherLinesStay },
      replace: { prepare: write('port 0\nport 9\n'), with: { replace: 'last' }, to: 'all', back: otherLinesStay },
    },
  },
  symlink: {
    base: { '(1)': 'one' },
    declare: (options) => k.symlink(path, options['(1)']),
    options: { '(1)': [{ to: 'two' }, { to: '/srv' }] },
  },
  takeover: {
    declare: ({ of = [], ...options }) => [k.takeover('app', { ...options, of }), k.file(path, { content: 'one\n' })],
    options: {
      allow: withoutEffect(true),
      isOwn: withoutEffect(sh`true`),
      of: withoutEffect([k.file(path, { content: 'one\n' })]),
      supersedes: withoutEffect(sh`/srv/*.old`),
    },
  },
  tomlKeys: keys(k.tomlKeys, 'z = 0\n', documented(/: \w{64}$/, 'the blank line above a removed table stays')),
  tree: {
    base: { from: fixture('v1') },
    declare: (options) => k.tree(dir, options),
    options: {
      directoryMode: { to: 0o700, back: unnamedStays },
      exclude: { to: ['bin'], forward: unprunedStays },
      from: [
        { to: fixture('v2'), both: unprunedStays },
        { with: { prune: true }, to: fixture('v2') },
      ],
      group: { to: 'daemon', back: unnamedStays },
      links: { to: 'follow' },
      mode: { to: 0o600, both: unnamedStays },
      owner: { to: 'daemon', back: unnamedStays },
      prune: {
        prepare: sh`mkdir ${dir}; touch ${dir}/old`,
        to: true,
        back: documented(/old/, 'a removal is not undone'),
      },
    },
  },
  unarchive: {
    base: firstVersion,
    declare: (options) => k.unarchive(dir, withSource(options)),
    options: {
      creates: withoutEffect('app/tool'),
      externalLinks: withoutEffect(true),
      from: { to: fixture('v2.tar'), and: { urls: undefined } },
      group: { to: 'daemon' },
      name: withoutEffect('app'),
      onHost: { to: fixture('v2.tar'), and: { urls: undefined } },
      owner: { to: 'daemon' },
      sha256: newVersion,
      strip: { to: 1 },
      urls,
    },
  },
  yamlKeys: keys(k.yamlKeys, 'z: 0\n'),
};
