import { join } from 'node:path';
import { assert, describe, expect, it } from 'vitest';
import { ansiblePlaybook } from '../../../../entries/ansible.ts';
import { command, sh, tasks } from '../../../../lib/index.ts';
import { ansibleVersions } from '../../../support/ansible.ts';
import { encryptVault } from '../../../support/ansible-repository.ts';
import { password, users } from '../../../support/sshd.ts';
import { log, useRepositories } from './repository.ts';

const createRepository = useRepositories();
const config = `[defaults]\nremote_user = ${users.asking}\nvault_password_file = password`;
const logUsers = `tasks: [${log('$(id -un)')}, ${log('$(id -un) {{ word }}', 'become: true')}]`;

describe.each(ansibleVersions)('ansible-core %s', (version) => {
  it("a step uses the become password of a play's vars_files", async () => {
    const { run, takeLog } = createRepository(version, {
      'ansible.cfg': config,
      password: 'sesame',
      'host_vars/h1': 'ansible_become_password: "{{ sudo_pw }}"',
      'vault.yml': encryptVault(JSON.stringify({ sudo_pw: password, word: 'x' })),
      'site.yml': `- { hosts: h1, vars_files: [vault.yml], ${logUsers} }`,
    });
    const { errors, stdout, stderr } = await run([ansiblePlaybook('site.yml')]);
    expect([errors, takeLog()]).toEqual([{}, [`h1 ${users.asking}`, 'h1 root x']]);
    expect(stdout + stderr).not.toContain('right-Horse');
  });

  it('a step and a role use the machine, login and password of a vault in -e', async () => {
    const { run, takeLog, servers, folder, out, write } = createRepository(version, {
      'ansible.cfg': config,
      password: 'sesame',
      'site.yml': `- { hosts: h1, ${logUsers} }`,
    });
    const { port, key, knownHosts } = servers[1] ?? assert.fail();
    const extra = {
      ansible_port: port,
      ansible_private_key_file: key,
      ansible_ssh_common_args: `-o UserKnownHostsFile=${knownHosts}`,
      ansible_become_password: password,
      word: '{{ ansible_port }}',
    };
    write('vault.yml', encryptVault(JSON.stringify(extra)));
    const logUser = command('log', {
      unless: sh`grep -q role ${join(out, 'log')}`,
      run: sh`echo "h1 role $(id -un)" >>${join(out, 'log')}`,
    });
    const role = tasks('role', async ({ ensure }) => {
      await ensure(logUser);
    });
    const { errors } = await run(
      [ansiblePlaybook('site.yml'), role],
      ['--limit', 'h1', '-e', `@${join(folder, 'vault.yml')}`],
    );
    expect([errors, takeLog()]).toEqual([{}, [`h1 ${users.asking}`, `h1 root ${port}`, 'h1 role root']]);
  });
});
