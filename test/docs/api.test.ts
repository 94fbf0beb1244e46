import { expect, it } from 'vitest';
import * as ansible from '../../entries/ansible.ts';
import * as certificates from '../../entries/certificates.ts';
import * as cluster from '../../entries/cluster.ts';
import * as konverge from '../../entries/konverge.ts';
import * as kubernetes from '../../entries/kubernetes.ts';
import * as mysql from '../../entries/mysql.ts';
import * as postgres from '../../entries/postgres.ts';
import * as testing from '../../entries/testing.ts';
import { read } from '../architecture/imports.ts';

const sections = read('docs/reference/api.md').split('\n## ');

it.each([
  ['konverge', konverge],
  ['konverge/ansible', ansible],
  ['konverge/cluster', cluster],
  ['konverge/kubernetes', kubernetes],
  ['konverge/postgres', postgres],
  ['konverge/mysql', mysql],
  ['konverge/certificates', certificates],
  ['konverge/testing', testing],
])('the API reference mentions every value of %s', (entryPoint, exported) => {
  const section = sections.find((text) => text.startsWith(`${entryPoint}\n`)) ?? '';
  const names = Object.keys(exported);
  expect(names).not.toEqual([]);
  expect(names.filter((name) => !section.includes(`\`${name}\``))).toEqual([]);
});
