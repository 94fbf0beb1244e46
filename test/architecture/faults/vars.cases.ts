import { join } from 'node:path';
import { vi } from 'vitest';
import { ansiblePlaybook, jinja } from '../../../entries/ansible.ts';
import { file, secret, tasks } from '../../../lib/index.ts';
import { encrypt } from '../../../lib/secrets/age.ts';
import { createTestIdentity } from '../../support/age-identities.ts';
import { ansibleEnvironment } from '../../support/ansible.ts';
import { type FaultCases, validate } from './case.ts';

export const cases: FaultCases = {
  'nothing-ensured'(folder) {
    vi.stubEnv('KONVERGE_TYPE_CHECK', undefined);
    return validate(folder, { files: { 'site.ts': "import { pkg } from 'konverge';\npkg('htop');" } });
  },
  'unread-vars-file': (folder) => validate(folder, { files: { 'group_vars/webs/main.yaml': 'motd: hello\n' } }),
  async 'secret-readers'(folder) {
    const [listed, revoked] = [await createTestIdentity(), await createTestIdentity()];
    vi.stubEnv('KONVERGE_AGE_IDENTITY', listed.key);
    const encrypted = await encrypt(secret('motd: hello\n'), [listed.recipient, revoked.recipient]);
    return validate(folder, { files: { '.age-recipients': listed.recipient, 'host_vars/here.yaml.age': encrypted } });
  },
  'template-var-not-passed': (folder) =>
    validate(folder, {
      files: { 'group_vars/all.yaml': 'motd: hello\n', 'motd.j2': '{{ motd | default("") }}' },
      steps: [
        tasks(
          'motd',
          ({ ensure, template }) =>
            ensure(file('/etc/motd', { content: template(join(folder, 'motd.j2'), jinja({})) })),
          { dir: folder },
        ),
      ],
    }),
  'unknown-tag'(folder) {
    for (const [name, value] of Object.entries(ansibleEnvironment())) vi.stubEnv(name, value);
    return validate(folder, {
      files: { 'site.yml': '- { hosts: all, tasks: [{ debug: {}, tags: config }] }' },
      steps: [ansiblePlaybook('site.yml')],
      args: ['--tags', 'confg'],
    });
  },
};
