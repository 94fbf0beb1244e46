import { X509Certificate } from 'node:crypto';
import { expect, test } from 'vitest';
import { certificate } from '../../../applications/certificates/index.ts';
import { createAuthority } from '../../../applications/certificates/sign.ts';
import { acceptNotes, command, secret, sh, tasks } from '../../../lib/index.ts';
import { machine } from '../../lib/resources/machine.ts';
import { shells } from '../../support/resource-harness.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';

const [path, key] = ['/etc/tls/shop.crt', '/etc/tls/shop.key'];
const ca = await createAuthority('shop');
const tls = (options = {}) => certificate(path, { key, names: ['shop.test'], ...options });
const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];

async function tlsHost() {
  const host = await sandboxHost();
  await host.shell(sh`mkdir /etc/tls`);
  const run = (resources, check = false) =>
    host.hosts.run(
      tasks('web', ({ ensure }) => ensure(resources)),
      'web1',
      { check },
    );
  return { shell: host.shell, run };
}

const byHand = sh`openssl req -x509 ${newKey} -keyout ${key} -out ${path} -subj /CN=shop.test -days 90 \
  -addext basicConstraints=critical,CA:false -addext extendedKeyUsage=serverAuth -addext subjectAltName=DNS:shop.test`;

test.each([
  ['a certificate that was made by hand', byHand],
  ['a certificate in DER', sh`${byHand}; openssl x509 -in ${path} -outform DER -out /etc/der; mv /etc/der ${path}`],
])('%s is replaced only with takeOver, and is copied', async (_, prepare) => {
  const host = await tlsHost();
  await host.shell(prepare);
  const [before, firstKey] = [await host.shell(sh`sha256sum <${path}`), await host.shell(sh`cat ${key}`)];

  for (const check of [true, false]) await expect(host.run(tls(), check)).rejects.toThrow('[foreign-file]');
  const { notes } = await host.run(tls({ takeOver: true }));

  const [, copy = ''] = /is kept as (\S+)/.exec(notes.join(' ')) ?? [];
  expect([await host.shell(sh`sha256sum <${copy}`), await host.shell(sh`cat ${key}`)]).toEqual([before, firstKey]);
  expect((await host.run(tls({ ca }))).notes).toEqual([]);
});

test('an own certificate is known without any record, and a foreign one in its place is still protected', async () => {
  const host = await tlsHost();
  await host.run(tls({ ca }));

  await host.shell(sh`echo damaged >${path}`);
  expect((await host.run(tls({ ca }))).notes).toEqual([expect.stringContaining('is kept as')]);

  await host.shell(sh`rm -r /var/lib/konverge`);
  expect((await host.run(tls())).appliedChanges).toHaveLength(1);

  await host.shell(byHand);
  await expect(host.run(tls())).rejects.toThrow('holds a certificate from CN=shop.test that konverge did not make');
});

test('an owner or a group that a directory keeps from the key fails the host, unless the run opens it', async () => {
  const host = await tlsHost();
  await host.shell(sh`chgrp adm /etc/tls; chmod 710 /etc/tls`);

  await expect(host.run(tls({ owner: 'daemon' }))).rejects.toMatchObject({
    message: expect.stringContaining(`daemon cannot read ${key}, because /etc/tls has the mode 0710 and the group adm`),
    details: { id: 'key-unreadable', fix: expect.stringContaining('add daemon to the group adm') },
  });
  await expect(host.run(tls({ group: 'daemon' }))).rejects.toThrow('the members of daemon cannot read');

  // A container gets the file through a mount.
  await host.run(tls({ owner: '4711' }));

  const join = command('join', { run: sh`usermod -aG adm daemon`, unless: sh`id -Gn daemon | grep -qw adm` });
  await host.run([tls({ owner: 'daemon' }), join]);
  await host.run(tls({ group: 'daemon' }));
  expect(await host.shell(sh`runuser -u daemon -- head -n 1 ${key}`)).toContain('PRIVATE KEY');
});

test('a unit can give its user the group of the directory', async () => {
  const host = await machine();
  await host.sh(sh`install -d -m 710 -g adm /etc/tls`);
  await host.put('/etc/systemd/system/turn.service', '[Service]\nUser=daemon\nSupplementaryGroups=adm\n');
  await host.stub('systemctl', 'cat "/etc/systemd/system/$2"');

  expect(await host.finalFaults(tls({ owner: 'daemon' }))).toEqual([]);
  expect(await host.finalFaults(tls({ owner: 'bin' }))).toHaveLength(1);
});

test.each([
  ['names', 'nameConstraints=permitted;DNS:.corp.test', 'keyUsage=keyCertSign', { names: ['shop.test'] }, 'subtree'],
  ['usages', 'keyUsage=keyCertSign', 'extendedKeyUsage=serverAuth', { client: true }, 'certificate purpose'],
])(
  'a CA that limits %s is refused before a working certificate is replaced',
  async (_, ofRoot, own, change, reason) => {
    const host = await tlsHost();
    await host.shell(sh`cd /etc
openssl req -x509 ${newKey} -keyout root.key -out root.crt -subj /CN=root -addext ${ofRoot}
openssl req -x509 ${newKey} -keyout sub.key -out sub.crt -subj /CN=sub -CA root.crt -CAkey root.key -addext ${own}`);
    const limited = {
      certificate: await host.shell(sh`cat /etc/sub.crt /etc/root.crt`),
      key: secret(await host.shell(sh`cat /etc/sub.key`)),
    };
    const permitted = { ca: limited, names: ['shop.corp.test'] };
    await host.run(tls(permitted));
    const before = await host.shell(sh`cat ${path}`);

    const forbidden = () => tls({ ...permitted, ...change });
    for (const check of [true, false]) await expect(host.run(forbidden(), check)).rejects.toThrow(reason);
    expect(await host.shell(sh`cat ${path}`)).toBe(before);

    await host.run(acceptNotes(forbidden(), 'certificate-rejected'));
    await expect(host.run(forbidden(), true)).rejects.toMatchObject({ code: 'NotInEffect' });
  },
);

test.each(shells)('%s: a full disk is named and leaves no key, and an empty key counts as missing', async (shell) => {
  const host = await machine(shell);
  await host.sh(sh`mkdir /etc/tls; mount -t tmpfs -o size=64k tmpfs /etc/tls; cat /dev/zero >/etc/tls/fill || :`);

  await expect(host.ensure(tls())).rejects.toMatchObject({
    message: `cannot generate the key ${key}`,
    details: { said: expect.stringContaining('No space left'), fix: expect.stringContaining('free space') },
  });
  expect(await host.sh(sh`ls -A /etc/tls; rm /etc/tls/fill; touch ${key}`)).toBe('fill');

  expect(await host.ensure(tls())).toContain(`generate the key ${key}`);
  const { publicKey } = new X509Certificate(await host.sh(sh`cat ${path}`));
  expect(publicKey.asymmetricKeyDetails).toEqual({ namedCurve: 'secp384r1' });
});
