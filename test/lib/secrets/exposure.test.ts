import { expect, test } from 'vitest';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { asKonvergeError } from '../../../lib/core/errors.ts';
import { acceptNotes, type Ensurable, file, ini, jsonKeys, secret, tasks, unit } from '../../../lib/index.ts';
import { formatFailure } from '../../../lib/report/failure.ts';
import { toRunError } from '../../../lib/report/json.ts';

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

const ensuring = (resource: Ensurable) =>
  fakeHosts({ hosts: [host('web1', '192.0.2.11')], state: { files: { '/etc/shop': '' } } }).run(
    tasks('test', ({ ensure }) => ensure(resource)),
    'web1',
  );

test('a secret in a file or a unit without a mode is refused with its line', async () => {
  const content = secret('correct-horse');
  await expect(ensuring(file('/etc/default', { content }))).rejects.toMatchObject({
    message: expect.stringContaining('/etc/default'),
    details: { place: { at: expect.stringContaining('exposure.test.ts') } },
  });
  await expect(ensuring(unit('shop.service', { content: content as never }))).rejects.toMatchObject({
    details: { id: 'secret-in-public-file', fix: expect.stringContaining('EnvironmentFile=') },
  });

  const accepting = acceptNotes(file('/etc/accepted', { content }), 'secret-in-public-file');
  const { appliedChanges } = await ensuring([file('/etc/named', { content, mode: 0o644 }), accepting]);
  expect(appliedChanges).toHaveLength(2);
});

test('a custom resource that calls the functions of such a file is refused too', async () => {
  const inner = () => file('/etc/wrapped', { content: secret('correct-horse') });
  const wrap = (wrapped: ReturnType<typeof inner>): typeof wrapped => ({
    kind: 'wrapper',
    id: 'a',
    probe: wrapped.probe,
    diff: (...args) => wrapped.diff(...args),
    apply: (...args) => wrapped.apply(...args),
  });
  const exposed = { details: { id: 'secret-in-public-file' } };

  await expect(ensuring(wrap(inner()))).rejects.toMatchObject(exposed);
  expect(inner().refuse?.({ type: 'absent' })).toMatchObject(exposed);
  expect(acceptNotes(inner(), 'secret-in-public-file').refuse?.({ type: 'absent' })).toBeUndefined();
});

test.each([ini, jsonKeys])('%o refuses a secret in a public file without a mode', async (keys) => {
  const values = { password: secret('correct-horse') };
  await expect(ensuring(keys('/etc/shop', { values }))).rejects.toThrow('every user can read it');
  expect((await ensuring(keys('/etc/shop', { values, mode: 0o644 }))).notes).toEqual([]);
  expect((await ensuring(acceptNotes(keys('/etc/shop', { values }), 'secret-in-public-file'))).notes).toEqual([]);
});
