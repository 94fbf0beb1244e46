import { vi } from 'vitest';
import { ansiblePlaybook, ansibleRole } from '../../../entries/ansible.ts';
import { tasks } from '../../../lib/index.ts';
import { ansibleEnvironment } from '../../support/ansible.ts';
import { type FaultCases, validate } from './case.ts';

const repository = {
  'hosts.ts': `import { fromAnsible, groupVars, z } from 'konverge';
const vars = groupVars('group_vars', z.strictObject({ limit: z.union([z.string(), z.number()]).optional() }));
export const inventory = fromAnsible('inventory', { repository: import.meta.dirname, groups: {}, vars });`,
  inventory: 'here ansible_host=127.0.0.1 ansible_connection=local\n',
  'site.yml': '- { hosts: all, roles: [{ role: web, tags: config }] }',
  'roles/web/tasks/main.yml': '- debug: { msg: web }',
};

const withAnsible: typeof validate = (...args) => {
  for (const [name, value] of Object.entries(ansibleEnvironment())) vi.stubEnv(name, value);
  return validate(...args);
};

export const cases: FaultCases = {
  'ini-literal': (folder) =>
    validate(folder, { files: { ...repository, inventory: `${repository.inventory}[all:vars]\nlimit=1_000\n` } }),
  'several-extra-vars': (folder) => validate(folder, { files: repository, args: ['-e', 'limit=x other=y'] }),
  'ansible-vars-plugin'(folder) {
    vi.stubEnv('PATH', '/nonexistent');
    return validate(folder, { files: { ...repository, 'vars_plugins/store.py': '' } });
  },
  'ported-tag': (folder) =>
    withAnsible(folder, {
      files: repository,
      steps: [tasks('web', async () => undefined), ansiblePlaybook('site.yml', { without: ['web'] })],
      args: ['--tags', 'config'],
    }),
  'false-as-text': (folder) =>
    withAnsible(folder, { files: repository, steps: [ansibleRole('web')], args: ['-e', 'wipe=false'] }),
};
