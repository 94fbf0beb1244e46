import { BlockList, isIPv4 } from 'node:net';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  type EarlierRule,
  findHidingRules,
  findOverruledRule,
} from '../../../applications/postgres/role/earlier-rules.ts';
import { contains, parseNetwork } from '../../../applications/postgres/role/networks.ts';
import { listEntries } from '../../../applications/postgres/role/rules.ts';
import { displayName } from '../../../applications/postgres/sql.ts';
import { parseSubjectName, withPort } from '../../../applications/postgres/subjects.ts';
import { assertProperty, hostileText } from '../../fuzz/property.ts';

test("a network contains the addresses that Node's BlockList says", async () => {
  const pairs = fc.oneof(fc.tuple(fc.ipV4(), fc.ipV4()), fc.tuple(fc.ipV6(), fc.ipV6()));
  await assertProperty([pairs, fc.nat(6)], ([network, address], length) => {
    const family = isIPv4(network) ? 'ipv4' : 'ipv6';
    const list = new BlockList();
    list.addSubnet(network, length, family);
    expect(contains(parseNetwork(`${network}/${length}`), parseNetwork(address))).toBe(list.check(address, family));
  });
});

test('the names and the port of a subject are read back', async () => {
  const name = hostileText(6).filter((text) => text !== '');
  await assertProperty([name, name, name, fc.option(fc.nat(), { nil: undefined })], (user, database, schema, port) => {
    const id = withPort(`${displayName(user)} on ${displayName(database)}.${displayName(schema)}`, port);
    expect(parseSubjectName(id)).toEqual({ names: [user, database, schema], port });
  });
});

function toContext(lines: readonly string[]) {
  const rules = lines.map((place): EarlierRule => {
    const [type, database, user, network, method] = place.split(' ');
    const [address, netmask = null] = network.split('/');
    return { place, type, databases: [database], users: [user], address, netmask, method, needsCertificate: false };
  });
  return { rules, hasTls: true, addresses: ['192.0.2.11/24'] };
}

const [entry] = listEntries([{ database: 'shop', user: 'shop', from: ['192.0.2.0/24'], tls: false }]);

test.each([
  [['host all all all reject'], 1],
  [['host sameuser /^sh samenet ldap'], 1],
  [['host all all 192.0.2.0/255.255.255.128 reject', 'host all all 192.0.2.128/255.255.255.128 trust'], 2],
  [['hostssl all all all cert', 'hostnossl all all all reject'], 2],
  [['hostnossl all all all trust'], 1],
  [['hostnossl all all all reject'], 0],
  [['host all all all md5', 'host all all all reject'], 0],
  [['host all all 192.0.2.7/255.255.255.255 reject'], 0],
  [['host all other all reject', 'host replication all all trust', 'host all all db.example.com reject'], 0],
])('of %j, %i rules hide a declared one', (lines, count) => {
  expect(findHidingRules(entry, toContext(lines))).toHaveLength(count);
});

test('an exception to tls must not lift an earlier restriction', () => {
  const rejection = 'host all all 192.0.2.7/255.255.255.255 reject';
  expect(findOverruledRule(entry, toContext([rejection]))?.place).toBe(rejection);
  expect(findOverruledRule(entry, toContext(['host all all all md5', rejection]))).toBeUndefined();
});
