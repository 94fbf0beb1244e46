import { type Cases, each, folder, type Item, loop, type ResourceCase, readEach, whole } from '../case.ts';

const content = 'text\n';
const withFiles = (text = 'a = 1') => loop(`echo '${text}' >$name`);

/** Edits one existing file for each item. */
const editing = (text: string, declare: Parameters<typeof each>[0]): ResourceCase => ({
  size: 100,
  setup: withFiles(text),
  run: each(declare),
});

const reading = (probe: Parameters<typeof readEach>[0]): ResourceCase => ({
  size: 100,
  setup: withFiles(),
  run: readEach(probe),
  changes: 'never',
});

const block = each((k, { name, path }) => k.block(path, { name, content }));
const sourceTree = `mkdir source; ${loop('echo $i >source/$name')}`;
const listFiles = (items: readonly Item[]) =>
  Object.fromEntries(items.map(({ name }) => [`files/input/${name}`, content]));

const url = 'http://127.0.0.1/source.tar';
const source = (sha256: string) => ({ urls: [url], sha256 });

/** The host serves an archive with a file for each item. */
const served = {
  needs: ['nginx'],
  setup: `${sourceTree}; tar -cf /var/www/html/source.tar source; sha256sum </var/www/html/source.tar | cut -c -64`,
} as const;

export const fileCases: Cases = {
  file: { size: 500, run: each((k, { path }) => k.file(path, { content })), bare: withFiles() },
  directory: { size: 100, run: each((k, { path }) => k.directory(path)), bare: loop('mkdir $name') },
  symlink: {
    size: 100,
    run: each((k, { path }) => k.symlink(path, '/etc/hosts')),
    bare: loop('ln -s /etc/hosts $name'),
  },
  absent: { ...editing('a', (k, { path }) => k.absent(path)), bare: loop('rm $name') },
  attributes: { ...editing('a', (k, { path }) => k.attributes(path, { mode: 0o600 })), bare: loop('chmod 600 $name') },
  line: editing('a', (k, { path }) => k.line(path, { line: 'b' })),
  'line: in one file': {
    size: 100,
    setup: 'echo a >conf',
    run: each((k, { name }) => k.line(`${folder}/conf`, { line: name })),
  },
  block: { size: 100, setup: withFiles(), run: block },
  blockAbsent: { ...editing('a', (k, { name, path }) => k.blockAbsent(path, name)), before: block },
  edit: editing('a', (k, { name, path }) => k.edit(path, { name, each: () => 'b' })),
  envFile: { size: 100, run: each((k, { path }) => k.envFile(path, { A: 'b' }, { reader: 'shell' })) },
  ini: editing('[main]', (k, { path }) => k.ini(path, { section: 'main', values: { a: '1' } })),
  'ini: in one file': {
    size: 100,
    setup: 'echo [main] >conf',
    run: each((k, { name }) => k.ini(`${folder}/conf`, { section: 'main', values: { [name]: '1' } })),
  },
  iniSectionAbsent: editing('[main]', (k, { path }) => k.iniSectionAbsent(path, 'main')),
  jsonKeys: editing('{}', (k, { path }) => k.jsonKeys(path, { values: { b: 1 } })),
  tomlKeys: editing('a = 1', (k, { path }) => k.tomlKeys(path, { values: { b: 1 } })),
  yamlKeys: editing('a: 1', (k, { path }) => k.yamlKeys(path, { values: { b: 1 } })),
  fetch: editing('a', (k, { name, path }) => k.fetch(path, { to: `${process.cwd()}/files/input/${name}` })),
  takeover: {
    size: 100,
    setup: withFiles(),
    run: whole((k, { items }) => {
      const files = items.map(({ path }) => k.file(path, { content }));
      return [k.takeover('bench', { of: files, allow: true }), files];
    }),
  },
  withRollback: {
    size: 100,
    setup: withFiles(),
    run: whole((k, { items }) => k.withRollback(items.map(({ path }) => k.file(path, { content })))),
  },
  'withRollback: for each file': {
    ...editing('a', (k, { path }) => k.withRollback(k.file(path, { content }))),
    size: 20,
  },
  removal: 'it is a shell function for authors of resources',
  tree: { size: 5000, files: listFiles, run: whole((k) => k.tree(`${folder}/tree`, { from: 'input' })) },
  download: {
    ...served,
    size: 20,
    run: each((k, { path }, sha256) => k.download(path, source(sha256))),
    bare: loop(`curl -fsS -o $name ${url}`),
  },
  archive: {
    ...served,
    size: 100,
    run: whole((k, { items, printed }) => {
      const members = Object.fromEntries(items.map(({ name }) => [`source/${name}`, name]));
      return k.archive(`${folder}/bin`, { ...source(printed), name: 'bench', members });
    }),
    bare: `mkdir bin; curl -fsS ${url} | tar -xC bin`,
  },
  unarchive: {
    ...served,
    size: 5000,
    run: whole((k, { printed }) => k.unarchive(`${folder}/unpacked`, source(printed))),
    bare: `mkdir unpacked; curl -fsS ${url} | tar -xC unpacked`,
  },
  git: {
    size: 5000,
    needs: ['git'],
    setup: `${sourceTree}; cd source; git init -q; git add .; git -c user.name=a -c user.email=a@example.org commit -qm first`,
    run: whole((k) => k.git(`${folder}/checkout`, { repo: `file://${folder}/source` })),
    bare: `git clone -q file://${folder}/source checkout`,
  },
  stat: reading((k, { path }) => k.stat(path)),
  fileContent: reading((k, { path }) => k.fileContent(path)),
  secretFileContent: reading((k, { path }) => k.secretFileContent(path)),
  find: { size: 5000, setup: withFiles(), run: (k, { read }) => read(k.find(folder)), changes: 'never' },
};
