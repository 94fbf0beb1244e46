import { expect, test } from 'vitest';
import { read } from '../architecture/imports.ts';
import { isTestedSystem, testedSystems, testSources, untestedResources } from '../lab/systems/suite.ts';
import * as resources from '../support/all-resources.ts';

/** The names that a file imports, or reads from its import of the whole library as `k`. */
const usedNames = (source: string): readonly string[] =>
  [...source.matchAll(/^import \{([^}]*)\}|\bk\.(\w+)/gm)].flatMap(
    ([, list = '', member]) => member ?? list.split(',').map((name) => name.trim()),
  );

test.each(Object.keys(testedSystems).filter(isTestedSystem))(
  'each resource has a test that runs on %s, or a reason why not',
  (system) => {
    const used = new Set(testSources(system).map(read).flatMap(usedNames));
    const unused = Object.keys(resources).filter((name) => !used.has(name));
    expect(unused.toSorted()).toEqual(Object.keys(untestedResources(system)).toSorted());
  },
);
