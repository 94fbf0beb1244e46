import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { selectRecord } from '../../../lib/engine/undeclared/playbook-record.ts';
import { parseRecord } from '../../../lib/resources/records/store.ts';
import { presenceProbe, removalCode } from '../../../lib/resources/subjects/removal.ts';
import { fixture } from './fixtures.ts';

test("a playbook's record of 0.17.0 is found by its name, and each entry can be probed", () => {
  const name = 'site-7e3ebe23757918f6';
  const records = new Map([[name, parseRecord(name, readFileSync(fixture(`0.17.0/${name}.json`), 'utf8'))]]);
  const owner = { project: 'shop', playbook: 'site', file: 'site.ts', inventory: 'hosts.ts', host: 'xn05' };
  const { status, entries } = selectRecord(records, owner, () => false);
  expect([status, entries.length]).toEqual(['valid', 22]);
  expect(entries.filter((entry) => presenceProbe(entry) === undefined)).toEqual([]);
  expect(entries.filter(({ origin }) => origin !== undefined)).toEqual([]);
  expect(entries.slice(0, 2).map((each) => removalCode(each, []))).toEqual([
    "userAbsent('ada')",
    "membershipAbsent('ada', 'sudo')",
  ]);
});

test("a playbook's record of 0.19.0 has the origin of each entry", () => {
  const name = 'admin-ddd027bb924ac803';
  const records = new Map([[name, parseRecord(name, readFileSync(fixture(`0.19.0/${name}.json`), 'utf8'))]]);
  const owner = { project: 'shop', playbook: 'admin', file: 'admin.ts', inventory: 'hosts.ts', host: 'en30' };
  const { status, entries } = selectRecord(records, owner, () => false);
  expect([status, entries.length]).toEqual(['valid', 10]);
  expect(entries.filter(({ origin }) => origin !== 'created')).toMatchObject([
    { name: 'ssh.service', origin: 'found' },
  ]);
});

test("a playbook's record of 0.19.0 marks the entries that follow a command's output", () => {
  const name = 'token-6a6a4174d04be75d';
  const records = new Map([[name, parseRecord(name, readFileSync(fixture(`371570b9/${name}.json`), 'utf8'))]]);
  const owner = { project: 'shop', playbook: 'token', file: 'token.ts', inventory: 'hosts.ts', host: 'here' };
  const { status, entries } = selectRecord(records, owner, () => false);
  expect([status, entries.length]).toEqual(['valid', 2]);
  expect(entries.filter(({ followsOutput }) => followsOutput)).toMatchObject([{ name: '/srv/token' }]);
});

test("a playbook's record of 0.22.1 has checksums, and marks a group that was there before its user", () => {
  const name = 'site-34a8d92ba7ba4a6e';
  const records = new Map([[name, parseRecord(name, readFileSync(fixture(`962a6bba/${name}.json`), 'utf8'))]]);
  const owner = { project: 'shop', playbook: 'site', file: 'playbooks/site.ts', inventory: 'hosts.ts', host: 'here' };
  expect(selectRecord(records, owner, () => false)).toMatchObject({
    status: 'valid',
    entries: [{ checksum: '01ea' }, { checksum: 'secret' }, { name: 'ada', foundGroup: true }],
  });
});

test("a role's record of 0.19.0 names the playbook that made each entry", () => {
  expect(parseRecord('demo', readFileSync(fixture('371570b9/role-record.json'), 'utf8'))).toMatchObject({
    status: 'valid',
    entries: [{ type: 'sysctl', name: 'vm.swappiness', earlier: '60', playbook: 'token' }],
  });
});
