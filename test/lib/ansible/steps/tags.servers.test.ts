import { describe, expect, it } from 'vitest';
import { ansiblePlaybook } from '../../../../entries/ansible.ts';
import { sh, tasks } from '../../../../lib/index.ts';
import { ansibleVersions } from '../../../support/ansible.ts';
import { log, useRepositories } from './repository.ts';

const createRepository = useRepositories();

describe.each(ansibleVersions)('ansible-core %s', (version) => {
  it('refuses only a tag that no playbook and no step has', async () => {
    const { run } = createRepository(version, {
      'site.yml': `
- { hosts: missing, tags: play, roles: [{ role: web, tags: entry }] }
- hosts: web
  tasks: [{ debug: {}, when: false, tags: skipped }, { include_tasks: more.yml, tags: always }]`,
      'more.yml': '- { debug: {}, tags: included }',
      'roles/web/tasks/main.yml': '- { debug: {}, tags: inner }',
      'other.yml': '- { hosts: web, tasks: [{ debug: {}, tags: second }] }',
    });
    const steps = [ansiblePlaybook('other.yml'), ansiblePlaybook('site.yml'), tasks('own', async () => undefined)];
    const { code, stderr } = await run(steps, [
      '--validate',
      '--tags=play,entry,inner,skipped,included,second,own,innr',
    ]);
    expect([code, stderr.match(/--tags \w+ selects nothing/g)]).toEqual([3, ['--tags innr selects nothing']]);
  });
});

it('--resume repeats a completed playbook, and the steps after it', async () => {
  const { run, takeLog, write } = createRepository(ansibleVersions[0], {
    'site.yml': `- { hosts: h1, tasks: [${log('old')}] }`,
  });
  const failing = tasks('last', async ({ read }) => read({ script: sh`false`, parse: () => undefined }));
  const steps = [ansiblePlaybook('site.yml'), tasks('done', async () => undefined), failing];
  await run(steps, ['--limit=h1']);
  write('site.yml', `- { hosts: h1, tasks: [${log('new')}] }`);
  const { of } = await run(steps, ['--resume']);
  expect(takeLog()).toEqual(['h1 old', 'h1 new']);
  expect(of('role-start').map(({ role }) => role)).toEqual(['site.yml', 'done', 'last']);
});
