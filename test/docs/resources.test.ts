import { expect, it } from 'vitest';
import { read, sources } from '../architecture/imports.ts';
import { page } from './pages.ts';

const text = page('resources.md');
const code = sources(['lib/resources']).map(read);

/** Questions and words that roles of the house share; no resources. */
const shared = new Set([
  'aptRivals',
  'dnfRivals',
  'rivalry',
  'oldestRelease',
  'otherVersion',
  'sameSysctl',
  'sysctlKey',
]);

/** What lib/index.ts exports from the resources, types left out. */
const exported = [...read('lib/index.ts').matchAll(/^export \{([^}]*)\} from '\.\/resources\//gm)]
  .flatMap(([, names = '']) => names.split(',').flatMap((name) => name.trim() || []))
  .filter((name) => !shared.has(name));

/** The calls in the first column of the table, and what is listed below it. */
const calls = [...text.matchAll(/^\| (`\w+\(.*?)\s+\| /gm)].flatMap(([, cell = '']) => [
  ...cell.matchAll(/`(\w+)\((.*?)\)`/g),
]);
const helpers = [...text.matchAll(/^- `(\w+)/gm)].map(([, name = '']) => name);

it('names what is exported, and nothing else', () => {
  expect([...calls.map(([, name = '']) => name), ...helpers].toSorted()).toEqual(exported.toSorted());
  expect(exported.length).toBeGreaterThan(20);
});

interface Shape {
  readonly parent: string | undefined;
  readonly members: readonly string[];
}

/** Interfaces by name: `mode?` for `readonly mode?: number`. */
const shapes: ReadonlyMap<string, Shape> = new Map(
  code
    .flatMap((source) => [...source.matchAll(/^export interface (\w+)(?:<\w+>)?(?: extends (\w+))? \{\n([^]*?)^\}/gm)])
    .map(([, name = '', parent, body = '']) => {
      const members = [...body.matchAll(/^ {2}readonly (\w+\??):/gm)].map(([, member = '']) => member);
      return [name, { parent, members }];
    }),
);

const membersOf = (name: string | undefined): readonly string[] => {
  const shape = shapes.get(name ?? '');
  return shape === undefined ? [] : [...shape.members, ...membersOf(shape.parent)];
};

/** The members of the last parameter, when that is an object with named options. */
function optionsOf(factory: string): readonly string[] {
  const signature = new RegExp(`^export (?:function|const) ${factory}\\b([^]*?)\\): Resource`, 'm');
  const [given = ''] = code.flatMap((source) => signature.exec(source)?.[1] ?? []);
  return membersOf(/: (\w+(?:Options|Wish))(?:<\w+>)?(?: = \{\})?,?\s*$/.exec(given)?.[1]);
}

const withOptions = calls.filter(([, name]) => name !== 'sysctls');

it.each(withOptions.map(([, name = '', given = '']) => [name, given]))(
  '%s: every option, and no other',
  (name, given) => {
    const [, options = ''] = /\{(.*)\}/.exec(given) ?? [];
    const listed = options.split(',').flatMap((each) => each.trim().replace(/:.*$/, '') || []);
    expect(listed.toSorted()).toEqual(optionsOf(name).toSorted());
  },
);

it('finds the options of those that have some', () => {
  expect(optionsOf('archive')).toEqual(['name', 'members', 'strip?', 'mode?', 'urls', 'sha256']);
  expect(withOptions.filter(([, name = '']) => optionsOf(name).length > 0).length).toBeGreaterThan(15);
});
