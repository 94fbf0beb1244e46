import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { certificate } from '../../../entries/certificates.ts';
import { type AnyResource, sh } from '../../../lib/index.ts';
import { assertProperty } from '../../fuzz/property.ts';
import { machine } from '../../lib/resources/machine.ts';
import { batchHost } from '../batch-host.ts';

const declare = (name: string, key = name) =>
  certificate(`/srv/tls/${name}.crt`, { key: `/srv/tls/${key}.key`, names: [`${name}.test`] });
const three = ['a', 'b', 'c'].map((name) => declare(name));

async function start() {
  const box = await machine();
  const host = await batchHost(box, '/usr/bin/openssl');
  const reset = () => box.sh(sh`rm -rf /srv/tls`);
  const observe = () => box.sh(sh`stat -c '%n %a %U' /srv/tls/*`);

  /** Expects the events and the files of one `ensure` for each resource. */
  async function compare(resources: readonly AnyResource[]) {
    await reset();
    const single = { log: await host.runOneByOne(resources), files: await observe() };
    await reset();
    const batched = await host.run(resources);
    expect({ log: batched.log, files: await observe() }).toEqual(single);
    return batched;
  }
  return { box, ...host, reset, compare };
}

test('new self-signed certificates share one write, and a second run starts openssl once for each', async () => {
  const { compare, run } = await start();
  expect((await compare(three)).trips).toBe(2);

  const second = await run(three);
  expect(second).toMatchObject({ log: three.map(() => ({ status: 'ok' })), trips: 1 });
  expect(second.starts).toHaveLength(3);
});

test('a key that two certificates share is generated once', async () => {
  const { compare } = await start();
  const { starts } = await compare([declare('a'), declare('b', 'a'), declare('c')]);
  expect(starts.filter((args) => args.startsWith('genpkey'))).toHaveLength(2);
});

test('a certificate that cannot be signed ends the batch, and leaves no file', async () => {
  const { box, compare } = await start();
  await box.stub('openssl', 'case $* in req*/b.key) echo broken >&2; exit 1 ;; esac; exec /usr/bin/openssl "$@"');

  const { log } = await compare(three);
  expect(log.at(-1)).toMatchObject({
    message: 'cannot sign the certificate /srv/tls/b.crt',
    said: expect.stringContaining('broken'),
  });
  expect(await box.sh(sh`ls -A /srv/tls`)).toBe('a.crt\na.key\nb.key');
});

test.each([
  ['holds a private key', sh`cat b.key >>b.crt`],
  ['is not a private key', sh`echo text >b.key`],
  ['is a symlink', sh`ln -sf a.crt b.crt`],
])('among other certificates, a file that %s is refused', async (message, damage) => {
  const { box, run } = await start();
  await run(three);
  await box.sh(sh`cd /srv/tls; ${damage}`);

  const place = { resource: 'certificate /srv/tls/b.crt' };
  expect((await run(three)).log.at(-1)).toMatchObject({ message: expect.stringContaining(message), place });
});

test('among other certificates, a file with unknown content has the result of its own probe', async () => {
  const { box, run, runOneByOne, reset } = await start();
  const prepare = () => box.sh(sh`mkdir /srv/tls; echo text >/srv/tls/a.crt`);
  await prepare();
  const single = await runOneByOne(three);
  await reset();
  await prepare();

  expect((await run(three)).log).toEqual(single);
  expect(JSON.stringify(single)).toMatch(/is no PEM certificate|not written by konverge/);
});

test('after a kill within the batch, the next run converges and loses no handler', async () => {
  const { reset, expectRecovery } = await start();
  await assertProperty(
    [fc.noBias(fc.integer({ min: 1, max: 100 }))],
    async (percent) => {
      await reset();
      await expectRecovery(three, percent / 100);
    },
    34,
  );
});
