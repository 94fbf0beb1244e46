import { expect, test } from 'vitest';
import * as k from '../../../entries/konverge.ts';
import { fakeHosts, host } from '../../../entries/testing.ts';

const hosts = [host('a', '192.0.2.1')];
const url = 'http://localhost/health';
const files = { '/srv/current': { symlink: 'v1' } };

const deploy = k.tasks('deploy', async ({ ensure }) => {
  const next = k.symlink('/srv/current', 'v2');
  const restart = k.service('shop', { running: true, restartOn: [next] });
  const notify = k.onChange('notify', { of: [next], run: k.sh`notify` });
  const other = k.service('other', { restartOn: [k.file('/srv/v2/app', { content: 'x' })] });
  try {
    await ensure(k.file('/srv/v2/app', { content: 'x' }), next, restart, notify, k.httpCheck(url));
  } catch (error) {
    await ensure(k.symlink('/srv/current', 'v1'), restart, notify, other, k.absent('/srv/v2', { recursive: true }));
    await ensure(k.absent('/srv/v2/app'));
    throw error;
  }
});

const hostsWith = (checks: Record<string, boolean>) =>
  fakeHosts({ hosts, state: { files, checks, units: { shop: { running: true }, other: { running: true } } } });

const forward = ['file /srv/v2/app', 'symlink /srv/current', 'service shop', 'onChange notify'];

test('a wait whose check does not pass times out, and the rollback is listed with its handlers', async () => {
  const fake = hostsWith({ [url]: false });
  await expect(fake.run(deploy, 'a')).rejects.toMatchObject({ code: 'TimedOut' });
  expect(fake.appliedChanges.map(({ name }) => name)).toEqual([
    ...forward,
    `gate ${url}`,
    ...forward.slice(1),
    'absent /srv/v2',
  ]);
  expect(fake.appliedChanges[4]?.status).toBe('failed');
  expect(fake.appliedChanges[5]?.changes).toEqual([{ path: 'target', from: 'v2', to: 'v1' }]);
});

test('a wait passes by default', async () => {
  expect((await hostsWith({}).run(deploy, 'a')).appliedChanges.map(({ name }) => name)).toEqual(forward);
});
