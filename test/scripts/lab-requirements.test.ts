import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { portableCheck } from '../../scripts/test-stages.ts';
import { describeFullDisk, describeMissing } from '../lab/requirements.ts';

const suitable = { system: 'debian 12', arch: 'x64', isRoot: true, hasMicromamba: true, freeGigabytes: 20 };

test('a suitable machine lacks nothing, and a built lab needs no more disk', () => {
  expect(describeMissing('npm test', suitable)).toBeUndefined();
  expect(describeMissing('npm test', { ...suitable, freeGigabytes: undefined })).toBeUndefined();
});

test('Debian 13 is suitable too, but Debian 11 is not', () => {
  expect(describeMissing('npm test', { ...suitable, system: 'debian 13' })).toBeUndefined();
  expect(describeMissing('npm test', { ...suitable, system: 'debian 11' })).toContain('this is debian 11');
});

test("a disk needs room for a cluster above the kubelet's eviction threshold", () => {
  const warningFor = (free: number, size: number) =>
    describeFullDisk('/var', { bavail: free, blocks: size, bsize: 1e9 });
  expect(warningFor(100, 1000)).toContain('free 57 GB on the disk of /var');
  expect(warningFor(21, 100)).toContain('free 1 GB');
  expect(warningFor(22, 100)).toBeUndefined();
});

test('a Mac is told all that it lacks, and is not offered the unit tests', () => {
  const mac = { system: 'darwin', arch: 'arm64', isRoot: false, hasMicromamba: false, freeGigabytes: 2.25 };
  const text = describeMissing('npm test', mac);
  expect(text?.match(/^ {2}- /gm)).toHaveLength(5);
  expect(text).toContain('npm run lint');
  expect(text).not.toContain('test:unit');
});

// A unit test has no micromamba on its PATH.
test.each(['scripts/test.ts', 'test/lab/demo.ts'])('in CI, %s stops before it installs anything', (script) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [script], {
    env: { ...process.env, KONVERGE_ALL_TESTS: '1' },
    encoding: 'utf8',
  });
  expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
  expect(stderr).toMatch(/^npm .* This one lacks:\n[^]*- micromamba[^]*npm run test:unit/);
});

test.each([
  ['ubuntu 24.04', true],
  ['darwin', false],
])('npm test on %s runs what it can, and ends with what it has left out', async (system, hasUnitTests) => {
  const stages = portableCheck({ ...suitable, system, isRoot: false })
    .flat()
    .filter((stage) => 'run' in stage);
  expect(stages.map(({ title }) => title)).toEqual([
    'format:check',
    'lint',
    'cycles',
    'types',
    ...(hasUnitTests ? ['unit tests'] : []),
    'left out',
  ]);
  expect(await stages.at(-1)?.run(() => undefined)).toMatchObject({
    failed: 0,
    skipped: expect.arrayContaining(['  - root', `  - Debian 12 or 13; this is ${system}`]),
  });
});
