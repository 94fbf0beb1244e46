import { expect, it } from 'vitest';
import { read, sources } from '../architecture/imports.ts';

const reference = read('docs/reference/resources.md');
const sourceTexts = sources(['lib/resources']).map(read);

/** The values that lib/index.ts exports from lib/resources. */
const exported = [...read('lib/index.ts').matchAll(/^export \{([^}]*)\} from '\.\/resources\//gm)]
  .flatMap(([, names = '']) => names.split(',').flatMap((name) => name.trim() || []))
  .filter((name) => !name.startsWith('type '));

/** The name and parameters of each factory in the first column of the tables. */
const factories = [...reference.matchAll(/^\| (`\w+\(.*?)\s+\| /gm)]
  .flatMap(([, cell = '']) => [...cell.matchAll(/`(\w+)\((.*?)\)`/g)])
  .map(([, name = '', parameters = '']) => ({ name, parameters }));
const helpers = [...reference.matchAll(/^- `(\w+)/gm)].map(([, name = '']) => name);

it('the resource reference lists exactly the exported resources and helpers', () => {
  expect([...factories.map(({ name }) => name), ...helpers].toSorted()).toEqual(exported.toSorted());
  expect(exported.length).toBeGreaterThan(20);
});

const declaration = /^export (?:interface (\w+)(?:<\w+>)?(?: extends (\w+))?|type (\w+) = (\w+) &) \{\n([^]*?)^\}/gm;

/** Object types by name. A member is written `mode?` for `readonly mode?: number`. */
const objectTypes = new Map(
  sourceTexts
    .flatMap((source) => [...source.matchAll(declaration)])
    .map(([, interfaceName, extended, aliasName, intersected, body = '']) => {
      const members = [...body.matchAll(/^ {2}readonly (\w+\??):/gm)].map(([, member = '']) => member);
      return [interfaceName ?? aliasName, { parent: extended ?? intersected, members }];
    }),
);

function listMembers(name: string | undefined): readonly string[] {
  if (name === 'RequiredFix') return ['fix'];
  const type = objectTypes.get(name);
  return type === undefined ? [] : [...type.members, ...listMembers(type.parent)];
}

/** Returns the members of a factory's last parameter, if that is an options object. */
function listOptions(factory: string): readonly string[] {
  const signature = new RegExp(`^export (?:function|const) ${factory}\\b([^]*?)\\): Resource`, 'm');
  const [parameters = ''] = sourceTexts.flatMap((source) => signature.exec(source)?.[1] ?? []);
  return listMembers(/: (\w+Options)(?:<\w+>)?(?: = \{\})?,?\s*$/.exec(parameters)?.[1]);
}

it.each(factories)('the documented options of $name match its type', ({ name, parameters }) => {
  const [, options = ''] = /\{(.*)\}/.exec(parameters) ?? [];
  const documented = options.split(',').flatMap((option) => option.trim() || []);
  expect(documented.toSorted()).toEqual(listOptions(name).toSorted());
});

it('options are read from the source, including inherited ones', () => {
  expect(listOptions('archive')).toEqual(['name', 'members', 'strip?', 'mode?', 'urls', 'sha256']);
  expect(factories.filter(({ name }) => listOptions(name).length > 0).length).toBeGreaterThan(15);
});
