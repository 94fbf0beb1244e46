import { onTestFinished, vi } from 'vitest';
import { ansiblePlaybook, ansibleRole } from '../../../entries/ansible.ts';
import { tasks } from '../../../lib/index.ts';
import { type FaultCases, validate } from './case.ts';

const repository = {
  'hosts.ts': `import { fromAnsible, groupVars, z } from 'konverge';
const vars = groupVars('group_vars', z.strictObject({ limit: z.union([z.string(), z.number()]).optional() }));
export const inventory = fromAnsible('inventory', { repository: import.meta.dirname, groups: {}, vars });`,
  inventory: 'here ansible_host=127.0.0.1 ansible_connection=local\n',
  'site.yml': '- { hosts: all, roles: [{ role: web, tags: config }] }',
  'roles/web/tasks/main.yml': '- debug: { msg: web }',
};

export const cases: FaultCases = {
  'ini-literal': (folder) =>
    validate(folder, { files: { ...repository, inventory: `${repository.inventory}[all:vars]\nlimit=1_000\n` } }),
  'ansible-vars-plugin'(folder) {
    vi.stubEnv('PATH', '/nonexistent');
    onTestFinished(() => void vi.unstubAllEnvs());
    return validate(folder, { files: { ...repository, 'vars_plugins/store.py': '' } });
  },
  'ported-tag': (folder) =>
    validate(folder, {
      files: repository,
      steps: [tasks('web', async () => undefined), ansiblePlaybook('site.yml', { without: ['web'] })],
      args: ['--tags', 'config'],
    }),
  'false-as-text': (folder) =>
    validate(folder, { files: repository, steps: [ansibleRole('web')], args: ['-e', 'wipe=false'] }),
};
