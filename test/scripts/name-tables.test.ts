import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nameTable } from '../../kube/kubeadm/name-table.ts';
import { newestMinor } from '../../kube/kubeadm/upstream-names.ts';
import { knownMinors } from '../../kube/releases/catalogue.ts';
import { parseFields, parseFlags, parseGates } from '../../scripts/name-tables/parse.ts';
import { findChanges, withChanges } from '../../scripts/name-tables/update.ts';

test('the tables cover every Kubernetes version in the catalogue', () => {
  const uncovered = knownMinors().filter(([version]) => Number(version.split('.')[1]) > newestMinor);
  expect(uncovered.map(([version]) => `${version}: run scripts/name-tables.ts`)).toEqual([]);
});

test('a release adds and ends names, and keeps those that its source does not list', () => {
  const list = { boolean: 'gone hidden kept old<30' };
  const present = new Map(Object.entries({ kept: 'boolean', added: 'integer' }));
  const changes = findChanges(nameTable(list)(), present, 38, (name) => name !== 'hidden');
  expect(withChanges(list, changes)).toEqual({ boolean: 'gone<38 hidden kept old<30', integer: 'added>=38' });
});

test('any flag is read from its row, and not from a description', async () => {
  const types = { '': 'boolean', ' int32': 'integer', ' duration': 'duration', ' int32Slice': 'text' };
  const row = fc.tuple(fc.stringMatching(/^x[a-z-]{0,20}$/), fc.constantFrom(...Object.entries(types)), fc.boolean());
  await fc.assert(
    fc.property(row, ([name, [declared, type], hasLetter]) => {
      const help = `${hasLetter ? '  -x, ' : '      '}--${name}${declared}    See\n                --other too.\n`;
      expect([...parseFlags(help)]).toEqual([[name, type]]);
    }),
    { seed: 1 },
  );
});

test('gates have their names, not their identifiers, and their last lock', () => {
  const specs = (...locks: readonly boolean[]) => locks.map((lockToDefault) => ({ default: false, lockToDefault }));
  const list = [
    { name: 'FirstAPI', versionedSpecs: specs(false, true) },
    { name: 'Second', versionedSpecs: specs(true, false) },
  ];
  const clientGo = `var gates = map[Feature]VersionedSpecs{
\tThird: {
\t\t{Version: v("1.33"), Default: false, PreRelease: Beta},
\t\t{Version: v("1.36"), Default: true, PreRelease: GA, LockToDefault: true},
\t},
}`;
  const { gates, locked } = parseGates(JSON.stringify(list), '\tFirstAPI featuregate.Feature = "FirstApi"', clientGo);
  expect([...gates.keys()]).toEqual(['AllAlpha', 'AllBeta', 'FirstApi', 'Second', 'Third']);
  expect(Object.fromEntries(locked)).toEqual({ FirstApi: 'false', Third: 'true' });
});

test('fields are read with their sections', () => {
  const source = `
type Mode string
type Inner struct {
\tLimit *int32 \`json:"limit,omitempty"\`
}
type Outer struct {
\tmetav1.TypeMeta \`json:",inline"\`
\tMode  Mode \`json:"mode"\`
\tInner *Inner \`json:"inner"\`
\tLogs  logs.Config \`json:"logs"\`
}`;
  const expected = { mode: 'text', inner: 'section', 'inner.limit': 'integer', logs: 'other' };
  expect(Object.fromEntries(parseFields(source, 'Outer'))).toEqual(expected);
});
