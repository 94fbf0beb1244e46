import { expect, test } from 'vitest';
import {
  type DeclaredTest,
  declaredTests,
  isEndToEndTest,
  isFaultTest,
  nameOf,
  parseDeclaration,
  testFiles,
} from '../../scripts/evidence/declarations.ts';
import { evidencePage } from '../../scripts/evidence/page.ts';
import { affects, installTest, runTests, selectTests } from '../../scripts/evidence/plan.ts';
import { latestResults, type Result, readResults } from '../../scripts/evidence/results.ts';

test.each([
  ['fault', isFaultTest],
  ['end-to-end', isEndToEndTest],
])('every %s test has a declaration', (_, isOfKind) => {
  const declared = declaredTests().map(({ path }) => path);
  expect(declared.filter(isOfKind)).toEqual(testFiles().filter(isOfKind));
});

test.each([
  ['needs: own hosts\nproves: { A: API server }', 'keepsDefaultCluster'],
  ['needs: no lab\nproves: { A: cluster }', 'proves.A'],
  ['needs: no lab\nproves: {}', 'name a feature'],
  ['needs: [', 'YAMLParseError'],
])('the declaration %j is refused', (text, reason) => {
  const parse = () => parseDeclaration('a.test.ts', `/* evidence\n${text}\n*/`);
  expect(parse).toThrow('a.test.ts: invalid declaration');
  expect(parse).toThrow(reason);
});

const fault = (name: string, needs: DeclaredTest['needs'], keepsDefaultCluster = true) => ({
  path: `test/faults/${name}.test.ts`,
  needs,
  keepsDefaultCluster,
  proves: {},
});
const install = fault('0-install', 'own hosts');
const tests = [
  { ...fault('life', 'own hosts', false), path: 'test/e2e/life.test.ts' },
  install,
  fault('vm', 'VM'),
  fault('spare', 'own hosts'),
  fault('wipe', 'own hosts', false),
  fault('production', 'production cluster', false),
  fault('destroy', 'default cluster', false),
  fault('keep-1', 'default cluster'),
  fault('keep-2', 'default cluster'),
  fault('local', 'no lab'),
];

function run(names: readonly string[], { failing = '', cluster = false } = {}) {
  const ran: string[] = [];
  const notPassed = runTests(selectTests(tests, names), install, {
    hasDefaultCluster: () => cluster,
    setDefaultCluster: (usable) => {
      cluster = usable;
    },
    run: ({ path }) => {
      ran.push(nameOf(path));
      return nameOf(path) !== failing;
    },
  });
  return { ran: ran.join(' '), notPassed: notPassed.map(nameOf).join(' '), cluster };
}

test('all fault tests that need no VM run, with one installation', () => {
  expect(run([]).ran).toBe('local 0-install keep-1 keep-2 destroy production spare wipe');
});

test('a test is selected by its name or path, and an unknown one is refused', () => {
  expect(run(['test/faults/vm.test.ts', 'life']).ran).toBe('life vm');
  expect(() => run(['keep'])).toThrow('no test with a declaration is named keep');
});

test('the default cluster is built only if it is needed and missing', () => {
  expect(run(['keep-1'])).toMatchObject({ ran: '0-install keep-1', cluster: true });
  expect(run(['keep-1', 'spare'], { cluster: true })).toMatchObject({ ran: 'keep-1 spare', cluster: true });
  expect(run(['spare'])).toMatchObject({ ran: 'spare', cluster: false });
  expect(run(['wipe'], { cluster: true })).toMatchObject({ ran: 'wipe', cluster: false });
});

test('the test after a failure gets a new cluster', () => {
  expect(run(['keep-1', 'keep-2'], { cluster: true, failing: 'keep-1' })).toMatchObject({
    ran: 'keep-1 0-install keep-2',
    notPassed: 'keep-1',
  });
});

test('a failed installation is not repeated, and the tests that do not need it still run', () => {
  expect(run(['keep-1', 'keep-2', 'wipe'], { failing: '0-install' })).toMatchObject({
    ran: '0-install wipe',
    notPassed: '0-install keep-1 keep-2',
  });
});

test('a result holds until the source, a helper or the test itself changes', () => {
  const own = 'test/faults/a.test.ts';
  const relevant = ['lib/index.ts', 'package-lock.json', 'test/faults/observers.ts', own];
  const others = ['docs/evidence.md', 'test/results.jsonl', 'test/faults/b.test.ts', 'test/e2e/c.test.ts'];
  expect([...relevant, ...others].filter((file) => affects(file, own))).toEqual(relevant);
  expect(affects('test/e2e/c.test.ts', installTest)).toBe(true);
});

test('the latest result wins in any order of lines, and one with stubs does not replace one with real programs', () => {
  const reported: Result = { test: 'a', realPrograms: false, result: 'passed', commit: '11111111' };
  const real = { ...reported, realPrograms: true, finished: '2026-01-01T00:00:00Z' };
  const latest: Result = { ...reported, result: 'failed', finished: '2026-01-02T00:00:00Z' };
  expect(latestResults([latest, real, reported])).toEqual([latest, real]);
  expect(latestResults([reported, real, latest])).toEqual([latest, real]);
});

test('the page raises the level only for real programs, and lists the tests without a pass', () => {
  const proves = { A: 'cluster with stubs' } as const;
  const declared = ['real', 'broken', 'unrun'].map((name) => ({ ...fault(name, 'own hosts'), proves }));
  const finished = { commit: '11111111', finished: '2026-01-01T00:00:00Z', seconds: 5 };
  const empty = ['features', 'open'].map(
    (name) => `<!-- ${name}: generated by npm run generate --><!-- end of ${name} -->`,
  );
  const page = evidencePage(empty.join(''), declared, [
    { ...finished, test: 'test/faults/real.test.ts', realPrograms: true, result: 'passed', skippedCases: 1 },
    { ...finished, test: 'test/faults/broken.test.ts', realPrograms: false, result: 'failed' },
  ]);
  expect(page.replaceAll(/ +/g, ' ').match(/^.*`.*$/gm)).toEqual([
    '| A | cluster with real programs | `real` | 11111111 | passed in 5 s, 1 skipped |',
    '| A | cluster with stubs | `broken` | 11111111 | failed in 5 s |',
    '| A | cluster with stubs | `unrun` | | no recorded result |',
    '| `broken` | own hosts | failed at 11111111 |',
    '| `unrun` | own hosts | no recorded result |',
  ]);
});

test('every result belongs to a test that exists', () => {
  const declared = declaredTests().map(({ path }) => path);
  expect(readResults().filter(({ test: path }) => !declared.includes(path))).toEqual([]);
});
