import { expect, test } from 'vitest';
import * as certificates from '../../applications/certificates/index.ts';
import * as mysql from '../../applications/mysql/index.ts';
import * as postgres from '../../applications/postgres/index.ts';
import { subcommandHelp } from '../../commands/secrets/help.ts';
import { subjectOf } from '../bench/resources/case.ts';
import { cases } from '../bench/resources/cases/index.ts';
import * as resources from '../support/all-resources.ts';
import { read } from './imports.ts';

const subjects = new Set(Object.keys(cases).map(subjectOf));
const isCommand = (subject: string): boolean => subject.startsWith('konverge ');

test('bench:resources has a case for every resource and probe, or a reason, and for no other name', () => {
  const exported = new Set(Object.keys({ ...resources, ...certificates, ...mysql, ...postgres }));
  expect([...subjects.symmetricDifference(exported)].filter((name) => !isCommand(name))).toEqual([]);
});

test('bench:resources has a case for every command of a project without a cluster', () => {
  const [sentence = ''] = /^A project without a cluster can use .*/m.exec(read('docs/reference/cli.md')) ?? [];
  const commands = (sentence.match(/(?<=`)[\w-]+(?=`)/g) ?? []).flatMap((name) =>
    name === 'secrets' ? Object.keys(subcommandHelp).map((subcommand) => `${name} ${subcommand}`) : name,
  );
  expect(commands).toContain('secrets show');
  expect(commands.filter((command) => !subjects.has(`konverge ${command}`))).toEqual([]);
});

test('a tenth of each large input is a whole number of items', () => {
  const sizes = Object.values(cases).flatMap((each) => (typeof each === 'string' ? [] : each.size));
  expect(sizes.filter((size) => typeof size === 'number' && size % 10 !== 0)).toEqual([]);
});
