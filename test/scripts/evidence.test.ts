import { existsSync, readdirSync, readFileSync } from 'node:fs';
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
import {
  releaseTests,
  runTests,
  type SharedCluster,
  type SharedClusters,
  selectTests,
} from '../../scripts/evidence/plan.ts';
import { latestResults, type Result, readResults, whyOutstanding } from '../../scripts/evidence/results.ts';
import { lastResultsTable, timeTable } from '../../scripts/evidence/summary.ts';

test.each([
  ['fault', isFaultTest],
  ['end-to-end', isEndToEndTest],
])('every %s test has a declaration', (_, isOfKind) => {
  const declared = declaredTests().map(({ path }) => path);
  expect(declared.filter(isOfKind)).toEqual(testFiles().filter(isOfKind));
});

test('no two tests have the same name', () => {
  const names = declaredTests().map(({ path }) => nameOf(path));
  expect(names.filter((name, i) => names.indexOf(name) !== i)).toEqual([]);
});

test('everything that a test covers exists', () => {
  expect(declaredTests().flatMap(({ covers }) => covers.filter((path) => !existsSync(path)))).toEqual([]);
});

test('a test declares release binaries if it skips its suite without them', () => {
  const isSkippedWithout = ({ path }: DeclaredTest): boolean =>
    /^(?=.*(suppliedVersions|hasDefaultPrograms)).*\bdescribe\.(runIf|skipIf)/s.test(readFileSync(path, 'utf8'));
  const faults = declaredTests().filter(({ path }) => isFaultTest(path));
  const declaring = faults.filter(({ releaseBinaries }) => releaseBinaries !== undefined);
  expect(declaring.map(({ path }) => path)).toEqual(faults.filter(isSkippedWithout).map(({ path }) => path));
});

test.each(['roles', 'playbooks', 'commands'])('some test names each entry of %s in `covers`', (folder) => {
  const covered = new Set(declaredTests().flatMap(({ covers }) => covers));
  const helpers = ['README.md', 'node-task.ts', 'on-demand.ts', 'hooks.ts', 'with-hooks.ts'];
  const entries = readdirSync(folder).filter((name) => !helpers.includes(name));
  expect(entries.map((name) => `${folder}/${name}`).filter((path) => !covered.has(path))).toEqual([]);
});

test.each([
  ['needs: own hosts\ncovers: [lib]\nproves: { A: API server }', 'keepsDefaultCluster'],
  ['needs: no lab\ncovers: [lib]\nproves: { A: cluster }', 'proves.A'],
  ['needs: no lab\ncovers: [lib]\nproves: {}', 'name a feature'],
  ['needs: no lab\nproves: { A: API server }', 'covers'],
  ['needs: no lab\ncovers: []\nproves: { A: API server }', 'name a folder or file'],
  ['needs: [', 'YAMLParseError'],
])('the declaration %j is refused', (text, reason) => {
  const parse = () => parseDeclaration('a.test.ts', `/* evidence\n${text}\n*/`);
  expect(parse).toThrow('a.test.ts: invalid declaration');
  expect(parse).toThrow(reason);
});

const fault = (name: string, needs: DeclaredTest['needs'], keepsDefaultCluster = true): DeclaredTest => ({
  path: `test/faults/${name}.lab.test.ts`,
  needs,
  keepsDefaultCluster,
  covers: [],
  proves: {},
});
const tests = [
  { ...fault('life', 'own hosts', false), path: 'test/e2e/life.lab.test.ts' },
  { ...fault('api', 'no lab'), path: 'test/kube/api.servers.test.ts' },
  fault('scenarios/first', 'own hosts'),
  fault('scenarios/second', 'own hosts', false),
  fault('vm', 'VM'),
  fault('spare', 'own hosts'),
  fault('wipe', 'own hosts', false),
  fault('production-1', 'production cluster', false),
  fault('production-2', 'production cluster', false),
  fault('destroy', 'default cluster', false),
  fault('keep-1', 'default cluster'),
  fault('keep-2', 'default cluster'),
  fault('local', 'no lab'),
];

/** `ran` has `+default` or `+production` where that cluster is replaced. */
function run(names: readonly string[], { failing = '', cluster }: { failing?: string; cluster?: SharedCluster } = {}) {
  const ran: string[] = [];
  const step = (name: string): boolean => {
    ran.push(name);
    return name !== failing;
  };
  const clusters: SharedClusters = {
    isUsable: (wanted) => wanted === cluster,
    setUsable: (usable) => {
      cluster = usable;
    },
    replace: (wanted) => step(`+${wanted.split(' ')[0]}`),
  };
  const notPassed = runTests(selectTests(tests, names), clusters, ({ path }) => step(nameOf(path)));
  return { ran: ran.join(' '), notPassed: notPassed.map(nameOf).join(' '), cluster };
}

test('the extended set leaves out the scenarios and the VM, and shares its clusters', () => {
  expect(run([]).ran).toBe('local +default keep-1 keep-2 destroy +production production-1 production-2 spare wipe');
});

test('a test is selected by its name or path, with or without its suffix, and an unknown one is refused', () => {
  expect(run(['test/faults/vm.test.ts', 'life', 'test/faults/wipe.lab.test.ts']).ran).toBe('life wipe vm');
  expect(() => run(['keep'])).toThrow('no test with a declaration is named keep');
});

test('the release set is the scenarios, and each can be run alone', () => {
  const namesOf = (...names: readonly string[]) => releaseTests(tests, names).map(({ path }) => nameOf(path));
  expect([namesOf(), namesOf('second')]).toEqual([['first', 'second'], ['second']]);
  expect(() => namesOf('wipe')).toThrow('is named wipe');
});

test('a shared cluster is replaced only if it is needed and missing', () => {
  const cluster = 'default cluster';
  expect(run(['keep-1'])).toMatchObject({ ran: '+default keep-1', cluster });
  expect(run(['keep-1', 'spare'], { cluster })).toMatchObject({ ran: 'keep-1 spare', cluster });
  expect(run(['spare'])).toMatchObject({ ran: 'spare', cluster: undefined });
  expect(run(['wipe'], { cluster })).toMatchObject({ ran: 'wipe', cluster: undefined });
  expect(run(['destroy'], { cluster })).toMatchObject({ ran: 'destroy', cluster: undefined });
  expect(run(['keep-1'], { cluster: 'production cluster' }).ran).toBe('+default keep-1');
  expect(run(['production-2'], { cluster: 'production cluster' }).ran).toBe('production-2');
});

test.each([
  ['default cluster', 'keep-1 +default keep-2'],
  ['production cluster', 'production-1 +production production-2'],
] as const)('the test after a failure gets a new %s', (cluster, ran) => {
  const [failing = '', , next = ''] = ran.split(' ');
  expect(run([failing, next], { cluster, failing })).toEqual({ ran, notPassed: failing, cluster });
});

test('a cluster that does not start is not tried again, and the tests that do not need it still run', () => {
  expect(run(['keep-1', 'keep-2', 'wipe'], { failing: '+default' })).toMatchObject({
    ran: '+default wipe',
    notPassed: 'keep-1 keep-2',
  });
});

const pass: Result = {
  test: 'test/faults/keep-1.test.ts',
  realPrograms: false,
  result: 'passed',
  commit: '11111111',
};

test.each([
  ['a pass on this commit', pass, '11111111', undefined],
  ['a pass on another commit', pass, '22222222', 'passed at 11111111'],
  ['a pass and an uncommitted change', pass, undefined, 'passed at 11111111'],
  ['a failure', { ...pass, result: 'failed' }, '11111111', 'failed at 11111111'],
  ['no result', undefined, '11111111', 'no recorded result'],
] as const)('whether a test is outstanding after %s', (_, last, commit, reason) => {
  expect(whyOutstanding(last, commit)).toBe(reason);
});

test('the times of a release are listed with their total', () => {
  const table = timeTable([
    { ...pass, seconds: 59 },
    { ...pass, test: 'test/e2e/life.lab.test.ts', result: 'failed', seconds: 3545 },
  ]);
  expect(table.split('\n').map((line) => line.trim())).toEqual([
    '59 s  passed  keep-1',
    '59 min 05 s  failed  life',
    '1 h 00 min 04 s  total',
  ]);
});

test('the list has the version and duration of each last result, oldest first, and what the test needs', () => {
  const resultOf = (name: string, commit: string, day: number, rest: Partial<Result> = {}): Result => ({
    ...pass,
    test: `test/faults/${name}.lab.test.ts`,
    commit,
    finished: `2026-01-0${day}T00:00:00Z`,
    seconds: 60,
    ...rest,
  });
  const versions: Record<string, string> = { aaaaaaaa: '0.9.0', bbbbbbbb: '0.10.0' };
  const table = lastResultsTable(
    [
      { ...fault('calico', 'own hosts'), releaseBinaries: ['calico', 'crictl'] },
      fault('broken', 'no lab'),
      fault('vm', 'VM'),
      fault('shallow', 'no lab'),
      fault('unrun', 'default cluster'),
    ],
    [
      resultOf('calico', 'bbbbbbbb', 3, { realPrograms: true, seconds: 1445 }),
      resultOf('calico', 'aaaaaaaa', 1),
      resultOf('broken', 'bbbbbbbb', 2, { result: 'failed' }),
      resultOf('vm', 'aaaaaaaa', 4),
      resultOf('shallow', 'cccccccc', 5),
    ],
    (commit) => versions[commit],
  );
  expect(table.replaceAll(/ +/g, ' ').split('\n')).toEqual([
    'Test Version Result Duration Needs',
    'unrun none default cluster',
    'shallow cccccccc passed 1 min 00 s no lab',
    'vm 0.9.0 passed 1 min 00 s VM',
    'broken 0.10.0 failed 1 min 00 s no lab',
    'calico 0.10.0 passed 24 min 05 s own hosts; release binaries of calico, crictl',
    'Total 27 min 05 s',
  ]);
});

test('the latest result wins in any order of lines, and one with stubs does not replace one with real programs', () => {
  const reported: Result = { test: 'a', realPrograms: false, result: 'passed', commit: '11111111' };
  const real = { ...reported, realPrograms: true, finished: '2026-01-01T00:00:00Z' };
  const latest: Result = { ...reported, result: 'failed', finished: '2026-01-02T00:00:00Z' };
  expect(latestResults([latest, real, reported])).toEqual([latest, real]);
  expect(latestResults([reported, real, latest])).toEqual([latest, real]);
});

test('the page has a row for each result of a scenario, and none for other tests', () => {
  const proves = { A: 'cluster with stubs' } as const;
  const declared = ['scenarios/real', 'scenarios/broken', 'scenarios/unrun', 'extended'].map((name) => ({
    ...fault(name, 'own hosts'),
    proves,
  }));
  const finished = { commit: '11111111', finished: '2026-01-01T00:00:00Z', seconds: 290 };
  const page = evidencePage('<!-- scenarios: generated by npm run generate --><!-- end of scenarios -->', declared, [
    {
      ...finished,
      test: 'test/faults/scenarios/real.test.ts',
      realPrograms: true,
      result: 'passed',
      version: '0.20.1',
    },
    { ...finished, test: 'test/faults/scenarios/broken.test.ts', realPrograms: false, result: 'failed' },
  ]);
  expect(page.replaceAll(/ +/g, ' ').match(/^.*`.*$/gm)).toEqual([
    '| `real` | A | 0.20.1 | passed in 5 min, with release binaries |',
    '| `broken` | A | | failed in 5 min, with stubs |',
    '| `unrun` | A | | no recorded result |',
  ]);
});

test('every result belongs to a test that exists', () => {
  const declared = declaredTests().map(({ path }) => nameOf(path));
  expect(readResults().filter(({ test: path }) => !declared.includes(nameOf(path)))).toEqual([]);
});
