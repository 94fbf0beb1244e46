import { BlockList } from 'node:net';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { covers, findMismatch } from '../../../applications/mysql/hosts.ts';
import { cachingSha2Password } from '../../../applications/mysql/password.ts';
import { assertProperty, hostileText } from '../../fuzz/property.ts';

const mariadb = { isMariadb: true, resolvesNames: true };
const mysql = { isMariadb: false, resolvesNames: true };

test.each(['localhost', '%', 'web1.example.com', '10.0.%', '10.0.0._', '10.0.0.0/255.0.0.0', '::1', '2001:db8:%'])(
  'a client can match %s',
  (host) => expect([findMismatch(host, mariadb), findMismatch(host, mysql)]).toEqual([undefined, undefined]),
);

test.each([
  ['10.0.0.5/24', "'10.0.0.0/255.255.255.0'"],
  ['0.0.0.0/0', "'%'"],
  ['0.0.0.0', "'%'"],
  ['10.0.0', 'an address'],
  ['2001:db8::/32', 'a pattern'],
  ['2001:db8:0:0:0:0:0:1', "'2001:db8::1'"],
  ['::ffff:192.0.2.5', "'192.0.2.5'"],
  ['web1:3306', 'without a port'],
])('no client can match %s', (host, fix) => {
  expect(findMismatch(host, mysql)?.fix).toContain(fix);
});

test("MariaDB's spelling of a network has the same addresses", async () => {
  const address = fc.tuple(fc.nat(255), fc.nat(255), fc.nat(255), fc.nat(255)).map((parts) => parts.join('.'));
  await assertProperty([address, fc.integer({ min: 1, max: 32 }), address], (base, prefix, other) => {
    const [, spelling = ''] = findMismatch(`${base}/${prefix}`, mariadb)?.fix.split("'") ?? [];
    const network = new BlockList();
    network.addSubnet(base, prefix);

    expect(findMismatch(spelling, mariadb)).toBeUndefined();
    expect([covers(spelling, base), covers(spelling, other)]).toEqual([true, network.check(other)]);
  });
});

test('% covers any text that a server stores as a host', async () => {
  await assertProperty([hostileText(6)], (host) => {
    expect([covers('%', host), covers(`${host}x`, `${host}y`)]).toEqual([true, false]);
  });
});

test('a hash has the format and the rounds of the server, and one in another format counts unless that is enforced', () => {
  const scheme = (settings: Record<string, string>) =>
    cachingSha2Password(
      new Map(Object.entries(settings).map(([name, value]) => [`caching_sha2_password_${name}`, value])),
    );
  const pbkdf2 = scheme({ storage_format: 'PBKDF2_SHA512', digest_rounds: '10000' }).hash('word');
  expect(pbkdf2).toMatch(/^\$B\$00A\$.{20}[\w+/]{86}==$/);

  const stored = Buffer.from(pbkdf2);
  expect([scheme({}).matches('word', stored), scheme({}).matches('other', stored)]).toEqual([true, false]);
  expect(scheme({ enforce_storage_format: 'ON' }).matches('word', stored)).toBe(false);
});
