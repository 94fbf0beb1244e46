import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { ansiblePlaybook } from '../../../../entries/ansible.ts';
import { ansibleVersions } from '../../../support/ansible.ts';
import { log, useRepositories } from './repository.ts';

const createRepository = useRepositories();

it('runs the callbacks of ansible.cfg, and names the role of a change and a misspelled group', async () => {
  const { run, runOriginal, takeLog, folder } = createRepository(`${ansibleVersions.at(-1)}`, {
    'plugins/role_tags.py': `from ansible.plugins.callback import CallbackBase
class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    def v2_playbook_on_start(self, playbook):
        for role in playbook.get_plays()[0].get_roles(): role.tags = [role.get_name()]`,
    'site.yml': '[{ hosts: web, roles: [a, b] }, { hosts: wbe }, { hosts: other }]',
    'roles/a/tasks/main.yml': `- ${log('a')}`,
    'roles/b/tasks/main.yml': `- ${log('b')}`,
  });
  const config = `${folder}/ansible.cfg`;
  writeFileSync(config, readFileSync(config, 'utf8').replace('\n', '\ncallback_plugins = plugins\n'));
  const args = ['--limit=h1', '--skip-tags=a'];
  const { of, notes } = await run([ansiblePlaybook('site.yml')], args);
  expect([takeLog(), await runOriginal('site.yml', ...args)]).toEqual([['h1 b'], ['h1 b']]);
  expect(of('resource')[0]?.changes).toEqual([{ path: 'run task of role b' }]);
  expect(notes('').filter((text) => text.includes('skipped the play'))).toEqual([
    expect.stringContaining("no group or host 'wbe'"),
  ]);
});
