import { expect, test } from 'vitest';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { asKonvergeError } from '../../../lib/core/errors.ts';
import { takeMistakes } from '../../../lib/core/mistakes.ts';
import { currentRun } from '../../../lib/core/run.ts';
import { acceptNotes, type Ensurable, file, ini, jsonKeys, secret, tasks, unit } from '../../../lib/index.ts';
import { formatFailure } from '../../../lib/report/failure.ts';
import { toRunError } from '../../../lib/report/json.ts';
import { pathScript } from '../../../lib/resources/files/path-script.ts';
import { probeText } from '../../../lib/resources/handlers/former-probes.ts';
import { captureWarnings } from '../core/warnings.ts';

test.each(['c4n4ry-0123456789-abcdefghij', '{"user": "ada",\n"password": c4n4ry-0123456789-abcdefghij}'])(
  'the error of JSON.parse quotes no part of the secret %j',
  (value) => {
    secret(value);
    const errors = [];
    try {
      JSON.parse(value);
    } catch (thrown) {
      errors.push(asKonvergeError(thrown));
    }
    const shown = errors.map((error) => formatFailure(error, { verbose: true }) + JSON.stringify(toRunError(error)));
    expect(shown.join()).toContain('••••• is not valid JSON');
    expect(shown.join()).not.toContain('c4n4');
  },
);

test('below strict level 3, a secret in a file or a unit without a mode is reported with its line', () => {
  captureWarnings();
  currentRun().settings = { strictLevel: 2, accepted: [] };
  const content = secret('correct-horse');
  file('/etc/named', { content, mode: 0o644 });
  file('/etc/default', { content });
  unit('shop.service', { content: content as never });
  expect(takeMistakes()).toMatchObject([
    { message: expect.stringContaining('/etc/default'), at: expect.stringContaining('exposure.test.ts') },
    { id: 'secret-in-public-file', fix: expect.stringContaining('EnvironmentFile=') },
  ]);
});

test.each([ini, jsonKeys])('below strict level 3, %o notes a secret in a public file without a mode', async (keys) => {
  captureWarnings();
  currentRun().settings = { strictLevel: 2, accepted: [] };
  const values = { password: secret('correct-horse') };
  async function notesOf(resource: Ensurable) {
    const hosts = fakeHosts({ hosts: [host('web1', '192.0.2.11')], state: { files: { '/etc/shop': '' } } });
    await hosts.run(
      tasks('test', ({ ensure }) => ensure(resource)),
      'web1',
    );
    return hosts.notes;
  }
  expect(await notesOf(keys('/etc/shop', { values }))).toEqual([expect.stringContaining('every user can read it')]);
  expect(await notesOf(keys('/etc/shop', { values, mode: 0o644 }))).toEqual([]);
  expect(await notesOf(acceptNotes(keys('/etc/shop', { values }), 'secret-in-public-file'))).toEqual([]);
});

test("reading the directories above a file does not change the key of a resource with that file's probe", () => {
  const { probe, evidence } = file('/srv/shop/config', { content: 'text' });
  const former = pathScript({ path: '/srv/shop/config', checksum: true, expected: evidence?.digest });
  expect(probe.script.text).not.toBe(former.text);
  expect(probeText(probe)).toBe(former.text);
});
