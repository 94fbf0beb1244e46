// Edits of files that other programs also write.

import * as k from 'konverge';
import { sh } from 'konverge';
import { ensures, latin1, type Program, type Programs } from '../program.ts';

/** Untidy forms of a text with LF line ends, by file name. */
const formsOf = (text: string) => ({
  plain: text,
  crlf: text.replaceAll('\n', '\r\n'),
  'mixed-ends': text.replace('\n', '\r\n'),
  'no-final-newline': text.trimEnd(),
  'blank-lines': `\n${text.replaceAll('\n', '\n\n')}`,
  'trailing-spaces': text.replaceAll('\n', ' \t\n'),
  indented: text.replaceAll(/^(?=.)/gm, '\t'),
  twice: text + text,
  commented: text.replaceAll(/^(?=.)/gm, '#'),
  'byte-order-mark': `\ufeff${text}`,
  latin1: latin1(`# caf\xe9\n${text}`),
  empty: '',
});

/** Edits each form of the text, in a file with an odd mode and owner. A form that is refused does not stop the others. */
function inEveryForm(text: string, edit: (path: string) => k.Ensurable): Program {
  const files = Object.fromEntries(Object.entries(formsOf(text)).map(([name, form]) => [`/srv/forms/${name}`, form]));
  return {
    files,
    setup: 'chown app:app /srv/forms/*; chmod 2604 /srv/forms/*',
    async role({ ensure }) {
      for (const path of Object.keys(files))
        await ensure(edit(path)).catch(() => ensure(k.file(`${path}.refused`, { content: '' })));
    },
  };
}

const inFile = (content: string | Buffer, edit: (path: string) => k.Ensurable): Program => ({
  files: { '/srv/app.conf': content },
  role: ensures(() => edit('/srv/app.conf')),
});

const sshd = 'Port 22\nUseDNS yes\nMatch User app\n  UseDNS yes\n';
const withBlock = 'first\n# BEGIN hosts (konverge)\nold\n# END hosts (konverge)\nlast\n';
const sections = '; comment\ntop = 1\n[main]\nport=80\nuser = old ; why\n[other]\nport = 81\n';

export const edits: Programs = {
  'jsonKeys, yamlKeys and tomlKeys: set, add and remove keys': {
    since: 'c7a1e1a1',
    files: {
      '/srv/app.json': '{\n  // port\n  "port": 1,\n  "old": true,\n  "log": { "level": "info" }\n}\n',
      '/srv/app.yaml': '# port\nport: 1\nold: true\nlog:\n  level: info\n',
      '/srv/app.toml': '# port\nport = 1\nold = true\n\n[log]\nlevel = "info"\n',
    },
    role: ensures(() => {
      const values = { port: 80, old: null, log: { size: 10 } };
      return [
        k.jsonKeys('/srv/app.json', { values }),
        k.yamlKeys('/srv/app.yaml', { values }),
        k.tomlKeys('/srv/app.toml', { values }),
      ];
    }),
  },
  'line: replaces a match in every form': inEveryForm(sshd, (path) =>
    k.line(path, { line: 'UseDNS no', match: /^\s*UseDNS\b/, before: /^\s*Match / }),
  ),
  'line: appends in every form': inEveryForm(sshd, (path) => k.line(path, { line: 'Port 22' })),
  'line: after a match, with special characters': inFile('[a]\nx\n[a]\ny\n', (path) =>
    k.line(path, { line: String.raw`$& \1 'é' $HOME`, after: /^\[a\]/, validate: (file) => sh`test -s ${file}` }),
  ),
  'line: a missing file': { role: ensures(() => k.line('/srv/missing', { line: 'x' })), failsWith: 'does not exist' },
  'line: a symlink': {
    files: { '/srv/real': 'a\n' },
    setup: 'ln -s real /srv/link',
    role: ensures(() => k.line('/srv/link', { line: 'x' })),
    failsWith: 'is a symlink',
  },
  'line: a file with a NUL byte and a form feed': inFile('a\0b\n\f\nlast\rline\n', (path) =>
    k.line(path, { line: 'x' }),
  ),
  'line: a file in UTF-16': inFile(Buffer.from('\ufeffa\r\n', 'utf16le'), (path) => k.line(path, { line: 'x' })),
  'block: replaces its text in every form': inEveryForm(withBlock, (path) =>
    k.block(path, { name: 'hosts', content: 'one\n\ntwo' }),
  ),
  'block: above a line, and in a new file': inFile(sshd, (path) => [
    k.block(path, { name: 'keys', content: 'X11Forwarding no\n', above: (line) => line.startsWith('Match') }),
    k.block('/srv/new.conf', { name: 'new', content: 'x\n', create: true, mode: 0o600 }),
  ]),
  "block: beside a block of Ansible's": inFile(
    '# BEGIN ANSIBLE MANAGED BLOCK\na\n# END ANSIBLE MANAGED BLOCK\n',
    (path) => k.block(path, { name: 'hosts', content: 'b\n' }),
  ),
  'block: without its end marker': {
    ...inFile('# BEGIN hosts (konverge)\nold\nlast\n', (path) => k.block(path, { name: 'hosts', content: 'new\n' })),
    failsWith: 'unpaired block marker',
  },
  'block: with other markers': {
    ...inFile('// BEGIN x\nold\n// END x\n', (path) =>
      k.block(path, { name: 'x', content: 'new', marker: '// {mark} x' }),
    ),
    since: '2bd74bb0',
  },
  'blockAbsent: in every form': inEveryForm(withBlock, (path) => k.blockAbsent(path, 'hosts')),
  'edit: in every form': inEveryForm(sshd, (path) =>
    k.edit(path, { name: 'no DNS', each: (line) => (line.includes('Port') ? undefined : line.replace(/yes$/, 'no')) }),
  ),
  'ini: sets, adds and removes keys in every form': inEveryForm(sections, (path) =>
    k.ini(path, { section: 'main', values: { port: 8080, user: null, debug: true, allow: ['a', 'b'] } }),
  ),
  'ini: keys above the first section, a new section and a new file': inFile(sections, (path) => [
    k.ini(path, { values: { top: 2, added: 'a b' }, separator: '=' }),
    k.ini(path, { section: 'remote "origin"', values: { url: '' } }),
    k.ini('/srv/new.ini', { section: 'client', values: { password: k.secret('ini-secret') }, create: true }),
  ]),
  'ini: indented keys with brackets, as in a PHP-FPM pool': {
    ...inFile('[www]\npm = dynamic\n  php_admin_value[memory_limit] = 32M\n  env[TMP] = /tmp\n', (path) =>
      k.ini(path, { section: 'www', values: { pm: 'static' } }),
    ),
    brokenIn: '2bd74bb0',
  },
  'ini: indented keys with spaces, as in smb.conf': inFile(
    '[global]\nworkgroup = OLD\n   server string = files\n   idmap config * : backend = tdb\n',
    (path) => k.ini(path, { section: 'global', values: { workgroup: 'NEW' } }),
  ),
  'ini: indented keys without a value, as in my.cnf': {
    ...inFile(
      '[mysqld]\nport = 3306\n  skip-name-resolve\n  # why\n  user = mysql\n!includedir /etc/mysql/conf.d\n',
      (path) => k.ini(path, { section: 'mysqld', values: { port: 3307 } }),
    ),
    brokenIn: '2bd74bb0',
  },
  'ini: a value that continues after a backslash': inFile(
    '[Service]\nExecStart=/bin/a \\\n  --flag\nUser=app\n',
    (path) => k.ini(path, { section: 'Service', values: { ExecStart: '/bin/b' } }),
  ),
  'ini: a value that continues on indented lines': inFile(
    '[base]\nbaseurl=file:///one\n        file:///two\nenabled=1\n',
    (path) => k.ini(path, { section: 'base', values: { baseurl: 'file:///three' } }),
  ),
  'iniSectionAbsent: in every form': inEveryForm(sections, (path) => k.iniSectionAbsent(path, 'main')),
};
