import { describe, expect, it, vi } from 'vitest';
import { ansiblePlaybook, ansibleRole } from '../../../../entries/ansible.ts';
import { ansibleVersions } from '../../../support/ansible.ts';
import { log, useRepositories } from './repository.ts';

const createRepository = useRepositories();

/** A stub of another version of Ansible: a vars plugin, which Ansible loads before the callbacks, removes a name. */
const removing = (statements: string): string => `from ansible.plugins.vars import BaseVarsPlugin
${statements}
class VarsModule(BaseVarsPlugin):
    def get_vars(self, loader, path, entities):
        return {}`;

const removeVarsCache = `from ansible.vars.manager import VariableManager
def init(self, *args, original=VariableManager.__init__, **kwargs):
    original(self, *args, **kwargs)
    del self._vars_cache
VariableManager.__init__ = init`;

describe.each(ansibleVersions)('ansible-core %s', (version) => {
  it.each([
    ['Display.prompt', 'from ansible.utils.display import Display; del Display().__class__.prompt', {}],
    ['Task.evaluate_tags', 'from ansible.playbook.taggable import Taggable; del Taggable.evaluate_tags', {}],
    ['VariableManager._vars_cache', removeVarsCache, { serial: 1 }],
  ])('runs no task without %s, and says so', async (name, statements, options) => {
    const { run, folder, takeLog } = createRepository(version, {
      'site.yml': `[{ hosts: web, tasks: [${log('first')}] }, { hosts: web, roles: [app] }]`,
      'roles/app/tasks/main.yml': `- ${log('app')}`,
      'package.json': JSON.stringify({ type: 'module', konverge: { accept: ['ansible-vars-plugin'] } }),
      'stub/other_version.py': removing(statements),
    });
    vi.stubEnv('ANSIBLE_VARS_PLUGINS', `${folder}/stub`);
    const when = (host: { name: string }) => host.name !== 'off';
    const step =
      'serial' in options ? ansibleRole('app', { when }) : ansiblePlaybook('site.yml', { when, without: ['app'] });
    const { errors } = await run([step], [], options);
    expect(errors['h1']).toContain(`with ansible-core ${version}, which has no ${name}. No task has run.`);
    expect(takeLog()).toEqual([]);
  });
});
