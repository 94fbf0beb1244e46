import { expect, it } from 'vitest';
import { read, sources } from '../architecture/imports.ts';
import * as resources from '../support/all-resources.ts';

const pages = [
  'resources',
  'file-resources',
  'package-resources',
  'postgres',
  'firewall',
  'pip',
  'compose',
  'system-resources',
  'helm',
  'mysql',
  'database-data',
  'rollback',
  'tls-certificates',
].map((name) => read(`docs/reference/${name}.md`));
const sourceTexts = sources(['lib/resources', 'kube/helm', 'kube/manifests', 'applications']).map(read);
const exported = Object.keys(resources);

/** The pages that show a call of the export, or have a heading or list item for it. */
const pagesOf = (name: string): readonly string[] =>
  pages.filter((page) => new RegExp(`[\\s\`(]${name}\\(|^#+ .*\\b${name}\\b|^- \`${name}\``, 'm').test(page));

/** The name and parameters of each factory in the first column of a table. */
const signatures = pages
  .flatMap((page) => [...page.matchAll(/^\| (`\w+\(.*?)\s+\| /gm)])
  .flatMap(([, cell = '']) => [...cell.matchAll(/`(\w+)\((.*?)\)`/g)])
  .map(([, name = '', parameters = '']) => ({ name, parameters }));

it('the resource reference describes every exported resource and helper, and no others', () => {
  expect(exported.filter((name) => pagesOf(name).length === 0)).toEqual([]);
  expect(signatures.map(({ name }) => name).filter((name) => !exported.includes(name))).toEqual([]);
});

it('the cheat sheet names every resource and probe', () => {
  const page = read('docs/cheat-sheet.md');
  const applications = Object.values(import.meta.glob<object>('../../applications/*/index.ts', { eager: true }));
  const names = new Set([...exported, ...applications.flatMap(Object.keys)]);
  expect(names).toContain('mariadb');
  // `removal` is a script for the authors of resources.
  expect([...names].filter((name) => !page.includes(`\`${name}\``))).toEqual(['removal']);
});

const declaration =
  /^(?:export )?(?:interface (\w+)(?:<\w+>)?(?: extends ([\w, ]+))?|type (\w+) = (\w+) &) \{\n([^]*?)^\}/gm;

/** Object types by name. A member is written `mode?` for `readonly mode?: number`. */
const objectTypes = new Map(
  sourceTexts
    .flatMap((source) => [...source.matchAll(declaration)])
    .map(([, interfaceName, extended, aliasName, intersected, body = '']) => {
      const members = [...body.matchAll(/^ {2}readonly (\w+\??):/gm)].map(([, member = '']) => member);
      return [interfaceName ?? aliasName, { parents: (extended ?? intersected)?.split(', ') ?? [], members }];
    }),
);

function listMembers(name: string | undefined): readonly string[] {
  const type = objectTypes.get(name);
  return type === undefined ? [] : [...type.members, ...type.parents.flatMap(listMembers)];
}

/** Returns the members of a factory's last parameter, if that is an options object. */
function listOptions(factory: string): readonly string[] {
  const signature = new RegExp(`^export (?:function|const) ${factory}\\b([^]*?)\\): [A-Z]`, 'm');
  const [parameters = ''] = sourceTexts.flatMap((source) => signature.exec(source)?.[1] ?? []);
  return listMembers(/: (\w+Options)(?:<\w+>)?(?: = \{\})?,?\s*$/.exec(parameters)?.[1]);
}

const withOptions = exported.filter((name) => listOptions(name).length > 0);

it.each(withOptions)('every option of %s is documented', (name) => {
  const code = pagesOf(name)
    .flatMap((page) => page.match(/`[^`\n]+`/g) ?? [])
    .join(' ');
  expect(listOptions(name).filter((option) => !new RegExp(`\\b${option.replace('?', '')}\\b`).test(code))).toEqual([]);
});

it.each(signatures.filter(({ name }) => withOptions.includes(name)))(
  'the signature of $name has only real options',
  ({ name, parameters }) => {
    const [, options = ''] = /\{([^{}]*)\}\??$/.exec(parameters) ?? [];
    const documented = options.match(/\w+\??/g) ?? [];
    expect(documented.filter((option) => !listOptions(name).includes(option))).toEqual([]);
  },
);

it('options are read from the source, including inherited ones', () => {
  expect(listOptions('archive')).toEqual(['name', 'members', 'strip?', 'mode?', 'urls', 'sha256']);
  expect(withOptions.length).toBeGreaterThan(25);
});
