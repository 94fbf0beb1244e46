import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { describeMissing } from '../lab/requirements.ts';

const suitable = { system: 'debian 12', arch: 'x64', isRoot: true, hasMicromamba: true, freeGigabytes: 20 };

test('a suitable machine lacks nothing, and a built lab needs no more disk', () => {
  expect(describeMissing('npm test', suitable)).toBeUndefined();
  expect(describeMissing('npm test', { ...suitable, freeGigabytes: undefined })).toBeUndefined();
});

test('a Mac is told all that it lacks, and is not offered the unit tests', () => {
  const mac = { system: 'darwin', arch: 'arm64', isRoot: false, hasMicromamba: false, freeGigabytes: 2.25 };
  const text = describeMissing('npm test', mac);
  expect(text?.match(/^ {2}- /gm)).toHaveLength(5);
  expect(text).toContain('npm run lint');
  expect(text).not.toContain('test:unit');
});

// A unit test has no micromamba on its PATH.
test.each(['scripts/test.ts', 'test/lab/demo.ts'])('%s stops before it installs anything', (script) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--import', 'tsx', script], { encoding: 'utf8' });
  expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
  expect(stderr).toMatch(/^npm .* This one lacks:\n[^]*- micromamba[^]*npm run test:unit/);
});
