import { generateKeyPairSync } from 'node:crypto';
import { chmodSync } from 'node:fs';
import { expect, it } from 'vitest';
import * as k from '../../../../lib/index.ts';
import { makeTree } from '../../../support/file-trees.ts';
import { tempDir } from '../../../support/resource-harness.ts';
import { sandboxHost } from '../../../support/sandbox-host.ts';

const key = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
const exposed = { details: { id: 'secret-in-public-file' } };
const path = '/etc/demo/a';

type Create = (from: string, options?: object) => k.AnyResource;

it.each<[string, Create]>([
  ['a key in from', (from, options) => k.file(path, { from: `${from}/a`, ...options })],
  ['a key in a tree', (from, options) => k.tree('/etc/demo', { from, ...options })],
  ['a key in JSON', (_, options) => k.file(path, { content: JSON.stringify({ key }), ...options })],
  [
    'a revealed secret',
    (_, options) => k.file(path, { content: `pw=${k.reveal(k.secret('hunter2-long'))}\n`, ...options }),
  ],
])('%s needs a mode, or a private place', async (_, create) => {
  const web = await sandboxHost();
  const from = makeTree(await tempDir(), { a: key });
  const run = (options = {}, check = false) => web.run(({ ensure }) => ensure(create(from, options)), check);

  for (const check of [true, false]) await expect(run({}, check)).rejects.toMatchObject(exposed);
  expect(await web.box.get(path)).toBeUndefined();

  const inPrivate = k.tasks('test', ({ ensure }) => ensure(k.directory('/etc/demo', { mode: 0o750 }), create(from)));
  for (const check of [true, false]) expect(await web.run(inPrivate, check)).toHaveLength(2);

  await web.shell(k.sh`chmod 755 /etc/demo`);
  await expect(run()).rejects.toMatchObject({ code: 'NotInEffect', ...exposed });
  expect(await run({ mode: 0o644 })).toEqual([]);

  await web.box.put(path, 'old', 0o600);
  expect(await run()).toHaveLength(1);
});

it('spares text that only mentions a key, has a part of a secret, or has one that is also a name', async () => {
  const web = await sandboxHost();
  const run = web.run(({ ensure }) => {
    for (const value of ['postgres', 'abc123', key]) k.secret(value);
    return ensure(k.file(path, { content: "grep -- '-----BEGIN PRIVATE KEY-----' postgres 0abc1234\n" }));
  });
  expect(await run).toHaveLength(1);
});

it('spares a source with mode 0600 that has no secret', async () => {
  const web = await sandboxHost();
  const from = makeTree(await tempDir(), { a: 'port 80\n' });
  chmodSync(`${from}/a`, 0o600);
  await web.run(({ ensure }) => ensure(k.file('/etc/a', { from: `${from}/a` }), k.tree('/etc/demo', { from })));
  expect(await web.shell(k.sh`stat -c %a /etc/a ${path}`)).toBe('644\n644\n');
});
