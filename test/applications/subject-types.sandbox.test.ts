import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

// It needs a process of its own, because other tests load the applications.
test('a leftover loads its application, and no other', () => {
  const program = `
import { kubernetesHooks } from './commands/hooks.ts';
import { findSubjectType } from './lib/resources/subjects/custom-types.ts';

const types = ['postgresUser', 'mysqlUser'];
for (const type of ['file', ...types]) {
  await kubernetesHooks.loadSubjectTypes([type]);
  console.log(type + ':', ...types.filter((each) => findSubjectType(each)?.exists !== undefined));
}`;
  const args = ['--import', 'tsx', '--input-type=module', '--eval', program];

  expect(execFileSync(process.execPath, args, { encoding: 'utf8' })).toBe(
    'file:\npostgresUser: postgresUser\nmysqlUser: postgresUser mysqlUser\n',
  );
});
