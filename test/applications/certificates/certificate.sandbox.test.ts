import { X509Certificate } from 'node:crypto';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { certificate } from '../../../applications/certificates/index.ts';
import { createAuthority } from '../../../applications/certificates/sign.ts';
import { command, isSecret, reveal, secret, service, sh, tasks, withRollback } from '../../../lib/index.ts';
import { machine } from '../../lib/resources/machine.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';

const [path, key] = ['/etc/tls/shop.crt', '/etc/tls/shop.key'];
const [ca, otherCa] = [await createAuthority('shop'), await createAuthority('other')];
const tls = (options = {}) => certificate(path, { key, names: ['shop.test'], ca, ...options });

const readKey = sh`cat ${key}`;
const verify = (...flags) => sh`openssl verify -x509_strict -CAfile /etc/trusted.crt ${flags} ${path}`;

function advanceDays(days) {
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + days * 86_400_000 });
}
afterEach(() => vi.useRealTimers());

describe.each(shells)('%s', (shell) => {
  test.each([
    ['signed by the CA', ca],
    ['self-signed', undefined],
  ])('a certificate that is %s passes strict verification for each name', async (_, signer) => {
    const host = await machine(shell);
    const resource = tls({
      ca: signer,
      names: ['Shop.test', '*.bücher.test', '192.0.2.1', '2001:DB8:0::1', '::ffff:1.2.3.4'],
    });

    const predicted = await host.check(resource);
    expect(await host.ensure(resource)).toEqual(predicted);
    expect(await host.check(resource)).toEqual([]);

    await host.put('/etc/trusted.crt', signer?.certificate ?? (await host.get(path)));
    for (const name of ['shop.test', 'a.xn--bcher-kva.test'])
      await host.sh(verify('-purpose', 'sslserver', '-verify_hostname', name));
    for (const address of ['192.0.2.1', '2001:db8::1', '::ffff:1.2.3.4']) await host.sh(verify('-verify_ip', address));
    await expect(host.sh(verify('-verify_hostname', 'other.test'))).rejects.toThrow('hostname mismatch');
    await expect(host.sh(verify('-purpose', 'sslclient'))).rejects.toThrow('certificate purpose');
    expect(await host.sh(sh`cd /etc/tls && stat -c '%n %a %U' $(ls -A)`)).toBe('shop.crt 644 root\nshop.key 600 root');
  });
});

test('each changed option replaces the certificate, and keeps the key', async () => {
  const host = await machine();
  await host.ensure(tls());
  const firstKey = await host.sh(readKey);

  let options = {};
  for (const [change, reason] of [
    [{ names: ['shop.test', 'www.shop.test'] }, 'it is for shop.test'],
    [{ client: true }, 'its key usage differs'],
    [{ days: 30 }, 'its lifetime is 365 days'],
    [{ ca: otherCa }, 'it is not from this CA'],
    [{ ca: undefined }, 'it is not self-signed'],
    [{ ca }, 'it is not from this CA'],
  ] as const) {
    options = { ...options, ...change };
    expect(await host.ensure(tls(options))).toEqual([`replace the certificate (${reason}) shop.test, www.shop.test`]);
  }

  expect(await host.check(tls({ ...options, names: ['WWW.shop.test', 'shop.test', 'shop.test'] }))).toEqual([]);
  expect(await host.sh(readKey)).toBe(firstKey);
  await host.put('/etc/trusted.crt', ca.certificate);
  await host.sh(verify('-purpose', 'sslclient'));
});

test('it is renewed when a third of its lifetime is left, with a change that stays the same for a plan', async () => {
  const host = await machine();
  await host.ensure(tls({ days: 90 }));

  advanceDays(59);
  expect(await host.check(tls({ days: 90 }))).toEqual([]);
  expect(await host.check(tls({ days: 90, renewBefore: 40 }))).toHaveLength(1);

  advanceDays(2);
  const planned = await host.check(tls({ days: 90 }));
  expect(planned).toEqual([expect.stringMatching(/^replace the certificate \(it is valid until [\d-]{10}\)/)]);

  advanceDays(2);
  expect(await host.ensure(tls({ days: 90 }))).toEqual(planned);
});

test('a lost key, another key and a damaged certificate are repaired', async () => {
  const host = await machine();
  await host.ensure(tls());
  const mismatch = 'replace the certificate (it does not match the key) shop.test';

  await host.sh(sh`rm ${key}`);
  expect(await host.ensure(tls())).toEqual([`generate the key ${key}`, mismatch]);

  await host.sh(sh`openssl genrsa 2048 >${key}`);
  expect(await host.ensure(tls())).toEqual([mismatch]);
  expect(new X509Certificate(await host.get(path)).publicKey.asymmetricKeyType).toBe('rsa');

  await host.sh(sh`sed -i 3d ${path}`);
  expect(await host.ensure(tls())).toEqual(['replace the certificate (it is damaged) shop.test']);
});

test('an owner and a group get the key without a new certificate, also in their own directory', async () => {
  const host = await machine();
  await host.sh(sh`install -d -o daemon /etc/tls`);
  await host.ensure(tls({ owner: 'daemon' }));
  const before = await host.sh(sh`cat ${path} ${key} && chmod 600 ${path}`);

  expect(await host.ensure(tls({ group: 'daemon' }))).toHaveLength(4);

  expect(await host.sh(sh`stat -c '%a %U:%G' ${path} ${key}`)).toBe('644 root:root\n640 root:daemon');
  expect(await host.sh(sh`cat ${path} ${key}`)).toBe(before);
});

test.each([
  ['an encrypted key', sh`openssl genpkey -algorithm ed25519 -aes128 -pass pass:secret >${key}`, 'is never replaced'],
  ['a key in the file of the certificate', sh`openssl genpkey -algorithm ed25519 >${path}`, 'holds a private key'],
  ['a link as the key', sh`ln -s /etc/hostname ${key}`, 'is a symlink'],
  ['a link as the certificate', sh`ln -s /etc/hostname ${path}`, 'is a symlink'],
])('%s is refused, and stays', async (_, prepare, message) => {
  const host = await sandboxHost();
  const list = sh`ls -l --full-time /etc/tls`;
  await host.shell(sh`mkdir /etc/tls && ${prepare}`);
  const before = await host.shell(list);

  await expect(host.run(({ ensure }) => ensure(tls()))).rejects.toThrow(message);

  expect(await host.shell(list)).toBe(before);
});

test('an intermediate CA with an RSA key that openssl has made is served in the chain', async () => {
  const host = await machine();
  await host.sh(sh`cd /etc
openssl req -x509 -newkey rsa:2048 -nodes -keyout root.key -out trusted.crt -subj /CN=root -addext keyUsage=keyCertSign
openssl req -x509 -newkey rsa:2048 -nodes -keyout sub.key -out sub.crt -utf8 -subj '/O=Müller, Inc./CN=sub' \
  -CA trusted.crt -CAkey root.key -addext keyUsage=keyCertSign`);
  const intermediate = {
    certificate: await host.sh(sh`cat /etc/sub.crt /etc/trusted.crt`),
    key: secret(await host.get('/etc/sub.key')),
  };

  await host.ensure(tls({ ca: intermediate }));

  await host.sh(verify('-untrusted', path));
  expect((await host.get(path)).match(/BEGIN/g)).toHaveLength(2);
});

test('a CA that expires before the certificate gives a note, and an expired one is refused', async () => {
  const { hosts } = await sandboxHost();
  const run = () =>
    hosts.run(
      tasks('web', ({ ensure }) => ensure(tls())),
      'web1',
    );
  expect((await run()).notes).toEqual([]);

  advanceDays(3400);
  expect((await run()).notes).toEqual([expect.stringContaining('the CA expires on')]);

  advanceDays(300);
  await expect(run()).rejects.toThrow('the CA expired on');
});

test("the CA's key does not reach the host, and the host's key does not leave it", async () => {
  const host = await machine();
  const traffic = [];
  const run = async (script, { stdin } = {}) => {
    const input = isSecret(stdin) ? reveal(stdin) : stdin;
    const result = await runOn('dash', script, host.environment, input);
    traffic.push(script.text, input, result.stdout, result.stderr);
    return result;
  };

  for (const resource of [tls(), tls({ ca: undefined }), tls()]) {
    const state = resource.probe.parse((await run(resource.probe.script)).stdout);
    await resource.apply({ host: 'web1', run }, state, { changed: () => false });
  }

  expect(traffic.join()).toContain((await host.get(path)).split('\n')[1]);
  for (const pem of [reveal(ca.key), await host.get(key)]) expect(traffic.join()).not.toContain(pem.split('\n')[2]);
});

test('a service reloads for a new certificate, and withRollback restores the previous one', async () => {
  const host = await sandboxHost();
  const deploy = (resource, options = {}) =>
    host.run(({ ensure }) => ensure(withRollback(resource, service('web', { reloadOn: [resource], ...options }))));

  await deploy(tls());
  expect(await deploy(tls())).toEqual([]);
  expect(await host.actions()).toEqual(['reload']);
  const before = await host.shell(sh`cat ${path} ${key}`);

  await expect(deploy(tls({ ca: otherCa }), { validate: sh`false` })).rejects.toThrow(
    /is invalid; the unit was left as it was; rolled back certificate /,
  );

  expect(await host.shell(sh`cat ${path} ${key}`)).toBe(before);
});

test('the next run reloads the service if a run has failed after the issuance', async () => {
  const host = await sandboxHost();
  const failure = command('fail', { run: sh`false`, unless: sh`false` });
  const deploy = (resource, between) =>
    host.run(({ ensure }) => ensure(resource, between, service('web', { reloadOn: [resource] })));
  await deploy(tls());

  await expect(deploy(tls({ days: 30 }), failure)).rejects.toMatchObject({ code: 'CommandFailed' });

  expect(await deploy(tls({ days: 30 }))).toEqual(['service web']);
});

test('both files are leftovers once the resource is removed', async () => {
  const { hosts } = await sandboxHost();
  const run = (resource) =>
    hosts.run(
      tasks('web', ({ ensure }) => ensure(resource)),
      'web1',
      { playbook: 'site' },
    );
  await run(tls());

  const { undeclared } = await run([]);

  expect(undeclared.map(({ removal }) => removal)).toEqual([`absent('${path}')`, `absent('${key}')`]);
});
